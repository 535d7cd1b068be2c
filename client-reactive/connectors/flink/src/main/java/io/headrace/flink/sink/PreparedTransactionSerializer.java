/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.UUID;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/** Serializes {@link PreparedTransaction} for savepoints. All released format versions must remain readable. */
public final class PreparedTransactionSerializer implements SimpleVersionedSerializer<PreparedTransaction> {
    private static final int VERSION = 1;
    private static final long NO_TIME = Long.MIN_VALUE;

    @Override
    public int getVersion() {
        return VERSION;
    }

    @Override
    public byte[] serialize(PreparedTransaction transaction) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeUTF(transaction.stream());
            out.writeLong(transaction.id().getMostSignificantBits());
            out.writeLong(transaction.id().getLeastSignificantBits());
            out.writeUTF(transaction.owner());
            out.writeLong(transaction.number());
            Instant time = transaction.time();
            out.writeLong(time == null ? NO_TIME : time.toEpochMilli());
        }
        return bytes.toByteArray();
    }

    @Override
    public PreparedTransaction deserialize(int version, byte[] serialized) throws IOException {
        if (version != VERSION) {
            throw new IOException("savepoint was written by a newer version of the connector (transaction format "
                    + version + ", supported " + VERSION + "); upgrade the connector");
        }
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(serialized))) {
            String stream = in.readUTF();
            UUID id = new UUID(in.readLong(), in.readLong());
            String owner = in.readUTF();
            long number = in.readLong();
            long time = in.readLong();
            return new PreparedTransaction(
                    stream, id, owner, number, time == NO_TIME ? null : Instant.ofEpochMilli(time));
        }
    }
}
