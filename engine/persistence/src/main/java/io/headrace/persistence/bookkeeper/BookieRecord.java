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
 * Bookie state that is stored in ZooKeeper so that it survives disk corruption or loss. Each bookie writes only its own
 * record.
 *
 * @param address the advertised {@code host:port}
 * @param isFinal whether the bookie shut down cleanly, in which case it acknowledged nothing beyond {@code lastEntries}
 * @param lastEntries the highest entry ID known to be synced, keyed by ledger ID; closed ledgers may be omitted
 * @param incomplete ledgers with missing entries that could not be copied from other bookies
 * @param unconfirmed open ledgers whose last entry cannot be confirmed because other bookies are not responding
 * @param isVerified whether the bookie has verified or repaired all its ledgers since startup
 */
public record BookieRecord(
        String address,
        boolean isFinal,
        Map<Long, Long> lastEntries,
        Set<Long> incomplete,
        Set<Long> unconfirmed,
        boolean isVerified) {
    /** The parent znode of all records. Each child is named after a bookie ID. */
    public static final String ROOT = "/headrace/bookies";

    private static final int VERSION = 1;

    public BookieRecord {
        lastEntries = Map.copyOf(lastEntries);
        incomplete = Set.copyOf(incomplete);
        unconfirmed = Set.copyOf(unconfirmed);
    }

    /** Reads a bookie's record, or returns empty if it does not exist. This method blocks. */
    public static Optional<BookieRecord> read(ZooKeeper zooKeeper, String bookie)
            throws IOException, KeeperException, InterruptedException {
        try {
            return Optional.of(decode(zooKeeper.getData(ROOT + "/" + bookie, false, null)));
        } catch (KeeperException.NoNodeException e) {
            return Optional.empty();
        }
    }

    /**
     * Serializes this record as a version byte followed by the components in order. Collections are sorted and prefixed
     * with their size.
     */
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
            throw new IOException("bookie record under " + ROOT + " has unsupported format version " + version
                    + "; upgrade Headrace");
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
