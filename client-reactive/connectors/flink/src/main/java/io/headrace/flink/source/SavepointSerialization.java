/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** Helpers for versioned savepoint serialization. */
final class SavepointSerialization {
    private SavepointSerialization() {}

    /** Writes a value to a data stream. */
    interface Encoder {
        void encode(DataOutputStream out) throws IOException;
    }

    /** Reads a value from a data stream. */
    interface Decoder<T> {
        T decode(DataInputStream in) throws IOException;
    }

    static byte[] write(Encoder encoder) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            encoder.encode(out);
        }
        return bytes.toByteArray();
    }

    static <T> T read(byte[] bytes, Decoder<T> decoder) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            return decoder.decode(in);
        }
    }

    /**
     * Checks that a format version is supported.
     *
     * @throws IOException if the savepoint was written by a newer connector
     */
    static void checkVersion(int version, int maxVersion) throws IOException {
        if (version > maxVersion) {
            throw new IOException("savepoint was written by a newer connector (format version " + version
                    + ", supported up to " + maxVersion + "); upgrade the connector");
        }
    }
}
