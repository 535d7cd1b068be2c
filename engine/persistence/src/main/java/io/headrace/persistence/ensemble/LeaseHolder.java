/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * The content of a {@link BookieLease} znode: a version byte, followed by the components in {@link DataOutputStream}
 * encoding.
 *
 * @param address the holder's advertised {@code host:port}
 * @param lock the identity of the holder's directory lock; empty while its predecessor's lease may still be valid
 * @param leaseMillis how long the holder may respond after a renewal
 */
record LeaseHolder(String address, String lock, long leaseMillis) {
    private static final int VERSION = 1;

    byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeByte(VERSION);
        out.writeUTF(address);
        out.writeUTF(lock);
        out.writeLong(leaseMillis);
        return bytes.toByteArray();
    }

    static LeaseHolder decode(byte[] bytes) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new EnsembleException(
                    "the bookie's lease in ZooKeeper has unsupported format version " + version + "; upgrade Headrace");
        }
        return new LeaseHolder(in.readUTF(), in.readUTF(), in.readLong());
    }
}
