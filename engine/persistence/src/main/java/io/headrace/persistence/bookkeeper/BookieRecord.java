/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * The state that a bookie keeps in ZooKeeper, where it survives damage to the bookie's disk. Only that bookie writes it.
 *
 * @param address the advertised {@code host:port}
 * @param isFinal whether the bookie has shut down cleanly, so that it has acknowledged nothing beyond {@code lastEntries}
 * @param lastEntries by ledger id, the highest entry id known to be synced; closed ledgers may be omitted
 * @param incomplete ledgers of which the bookie lacks entries that it could not copy from other bookies
 * @param unconfirmed open ledgers whose end the bookie cannot confirm, because other bookies do not respond
 * @param isVerified whether the bookie has verified or repaired all its ledgers since it started
 */
public record BookieRecord(
        String address,
        boolean isFinal,
        Map<Long, Long> lastEntries,
        Set<Long> incomplete,
        Set<Long> unconfirmed,
        boolean isVerified) {
    /** The parent of all records, which are named by bookie id. */
    public static final String ROOT = "/headrace/bookies";

    private static final int VERSION = 1;

    public BookieRecord {
        lastEntries = Map.copyOf(lastEntries);
        incomplete = Set.copyOf(incomplete);
        unconfirmed = Set.copyOf(unconfirmed);
    }

    /** Reads the record of a bookie; empty if it has none. Blocks. */
    public static Optional<BookieRecord> read(ZooKeeper zooKeeper, String bookie)
            throws IOException, KeeperException, InterruptedException {
        try {
            return Optional.of(decode(zooKeeper.getData(ROOT + "/" + bookie, false, null)));
        } catch (KeeperException.NoNodeException e) {
            return Optional.empty();
        }
    }

    /** Returns the stored form: a version byte, then the components in order, collections sorted and preceded by their size. */
    public byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeByte(VERSION);
        out.writeUTF(address);
        out.writeBoolean(isFinal);
        out.writeInt(lastEntries.size());
        for (Map.Entry<Long, Long> last : new TreeMap<>(lastEntries).entrySet()) {
            out.writeLong(last.getKey());
            out.writeLong(last.getValue());
        }
        for (Set<Long> ledgers : List.of(incomplete, unconfirmed)) {
            out.writeInt(ledgers.size());
            for (long ledger : new TreeSet<>(ledgers)) {
                out.writeLong(ledger);
            }
        }
        out.writeBoolean(isVerified);
        return bytes.toByteArray();
    }

    static BookieRecord decode(byte[] bytes) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new IOException(
                    "a record under " + ROOT + " has the unknown format " + version + ": upgrade Headrace");
        }
        String address = in.readUTF();
        boolean isFinal = in.readBoolean();
        Map<Long, Long> lastEntries = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            lastEntries.put(in.readLong(), in.readLong());
        }
        return new BookieRecord(address, isFinal, lastEntries, readIds(in), readIds(in), in.readBoolean());
    }

    private static Set<Long> readIds(DataInputStream in) throws IOException {
        Set<Long> ids = new HashSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            ids.add(in.readLong());
        }
        return ids;
    }
}
