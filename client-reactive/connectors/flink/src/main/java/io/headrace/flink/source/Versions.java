/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** Helpers for versioned savepoint serialization. */
final class Versions {
    private Versions() {}

    /** Writes a value to a data stream. */
    interface Writing {
        void to(DataOutputStream out) throws IOException;
    }

    /** Reads a value from a data stream. */
    interface Reading<T> {
        T from(DataInputStream in) throws IOException;
    }

    static byte[] write(Writing writing) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            writing.to(out);
        }
        return bytes.toByteArray();
    }

    static <T> T read(byte[] bytes, Reading<T> reading) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            return reading.from(in);
        }
    }

    /**
     * Checks that a format version is supported.
     *
     * @throws IOException if the savepoint was written by a newer connector
     */
    static void check(int version, int newest) throws IOException {
        if (version > newest) {
            throw new IOException("savepoint was written by a newer connector (format version " + version
                    + ", supported up to " + newest + "); upgrade the connector");
        }
    }
}
