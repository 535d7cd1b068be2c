/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/** Serializes {@link WrittenStream} for savepoints. All released format versions must remain readable. */
public final class WrittenStreamSerializer implements SimpleVersionedSerializer<WrittenStream> {
    /** Starts at 2. The first connector version had no writer state and would misread version 1 as a transaction. */
    private static final int VERSION = 2;

    @Override
    public int getVersion() {
        return VERSION;
    }

    @Override
    public byte[] serialize(WrittenStream written) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeUTF(written.stream());
            out.writeUTF(written.writer());
        }
        return bytes.toByteArray();
    }

    @Override
    public WrittenStream deserialize(int version, byte[] serialized) throws IOException {
        if (version != VERSION) {
            throw new IOException("savepoint was written by a newer version of the connector (writer state format "
                    + version + ", supported " + VERSION + "); upgrade the connector");
        }
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(serialized))) {
            return new WrittenStream(in.readUTF(), in.readUTF());
        }
    }
}
