/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.meta.zk.ZKMetadataClientDriver;
import org.apache.bookkeeper.util.ZkUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Provides blocking access to ledger and bookie metadata. Calls wait while ZooKeeper is unavailable. Thread-safe. */
public final class BookKeeperMetadata implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookKeeperMetadata.class);

    /** The parent of the bookies' leases. Each lease is the only child of a znode that is named after its bookie. */
    public static final String LEASES = "/headrace/bookie-leases";

    /** The number of renewals that span half of a bookie's lease. */
    private static final int SILENCE_RENEWALS = 5;

    private static final String WRITABLE = "/ledgers/available";
    private static final String READ_ONLY = WRITABLE + "/readonly";
    private static final String COOKIES = "/ledgers/cookies";

    private final BookKeeper client;
    private final ZooKeeper zooKeeper;

    BookKeeperMetadata(BookKeeper client) {
        this.client = client;
        this.zooKeeper = ((ZKMetadataClientDriver) client.getMetadataClientDriver()).getZk();
    }

    /** Creates an instance with a dedicated BookKeeper client, which is closed by {@link #close}. */
    public static BookKeeperMetadata connect(LogOptions options)
            throws IOException, InterruptedException, BKException, KeeperException {
        return new BookKeeperMetadata(
                BookKeeperClientFactory.connect(BookKeeperLogStore.configuration(options), options.zooKeeper()));
    }

    public BookKeeper client() {
        return client;
    }

    public ZooKeeper zooKeeper() {
        return zooKeeper;
    }

    /** Ensures that subsequent reads see all writes that ZooKeeper has committed so far. */
    public void sync() throws KeeperException, InterruptedException {
        BlockingQueue<Integer> result = new LinkedBlockingQueue<>();
        zooKeeper.sync("/", (rc, path, context) -> result.add(rc), null);
        KeeperException.Code code = KeeperException.Code.get(result.take());
        if (code != KeeperException.Code.OK) {
            throw KeeperException.create(code);
        }
    }

    /** Returns the next ledger ID without allocating it. The result is at most 2^31 - 1. */
    public long nextLedgerId() throws KeeperException, InterruptedException {
        // Ledger IDs are the sequence numbers of child znodes. The child version counts both creations and deletions.
        Stat stat = zooKeeper.exists("/ledgers/idgen", false);
        return stat == null ? 0 : Integer.toUnsignedLong(stat.getCversion() + stat.getNumChildren()) / 2;
    }

    /** Returns the metadata of a ledger, or empty if the ledger does not exist. */
    public Optional<LedgerMetadata> ledger(long id) throws IOException, InterruptedException {
        try {
            return Optional.of(
                    client.getLedgerManager().readLedgerMetadata(id).get().getValue());
        } catch (ExecutionException e) {
            if (BKException.getExceptionCode(e) == BKException.Code.NoSuchLedgerExistsOnMetadataServerException) {
                return Optional.empty();
            }
            throw new IOException("failed to read metadata for ledger " + id, e);
        }
    }

    /** Returns the metadata of all ledgers. */
    public List<LedgerMetadata> ledgers() throws IOException, InterruptedException {
        List<LedgerMetadata> all = new ArrayList<>();
        var ranges = client.getLedgerManager().getLedgerRanges(0);
        while (ranges.hasNext()) {
            for (long id : ranges.next().getLedgers()) {
                ledger(id).ifPresent(all::add);
            }
        }
        return all;
    }

    /**
     * Returns the IDs of the registered bookies, including read-only ones, except those that have not returned from a power
     * failure. ZooKeeper restarts all session timeouts when it starts, so their registrations outlast the restart of the others.
     */
    public Set<String> runningBookies() throws KeeperException, InterruptedException {
        Set<String> running = children(WRITABLE);
        running.remove("readonly");
        running.addAll(readOnlyBookies());
        running.removeAll(silentBookies(running));
        return running;
    }

    /**
     * Returns the bookies that have not renewed their lease since another one started, half a lease ago or more. This compares
     * transaction IDs, because the clocks of successive ZooKeeper leaders may differ.
     */
    private Set<String> silentBookies(Set<String> bookies) throws KeeperException, InterruptedException {
        Map<String, Long> renewals = new HashMap<>();
        long latestStart = 0;
        for (String bookie : bookies) {
            for (String holder : children(LEASES + "/" + bookie)) {
                Stat lease = zooKeeper.exists(LEASES + "/" + bookie + "/" + holder, false);
                if (lease != null) {
                    renewals.put(bookie, lease.getMzxid());
                    if (lease.getVersion() >= SILENCE_RENEWALS) {
                        latestStart = Math.max(latestStart, lease.getCzxid());
                    }
                }
            }
        }
        long threshold = latestStart;
        renewals.values().removeIf(renewal -> renewal > threshold);
        return renewals.keySet();
    }

    Set<String> readOnlyBookies() throws KeeperException, InterruptedException {
        return children(READ_ONLY);
    }

    /**
     * Returns the IDs of all bookies that have ever started and have not been {@linkplain #declareLost declared lost}.
     */
    public Set<String> expectedBookies() throws KeeperException, InterruptedException {
        return children(COOKIES);
    }

    /**
     * Declares a bookie lost, so that clients and other bookies stop waiting for it. The bookie can still rejoin if it
     * is restarted with its disk.
     */
    public void declareLost(String bookie) throws KeeperException, InterruptedException {
        for (String parent : List.of(WRITABLE, READ_ONLY, COOKIES)) {
            try {
                zooKeeper.delete(parent + "/" + bookie, -1);
            } catch (KeeperException.NoNodeException e) {
                LOG.debug("{} is not listed under {}", bookie, parent);
            }
        }
    }

    /**
     * Sets the data of a znode, creating it and its parents if necessary, and returns the new version.
     *
     * @param conditions checks that must pass for existing data to be replaced
     */
    public int put(String path, byte[] data, Op... conditions) throws KeeperException, InterruptedException {
        if (zooKeeper.exists(path, false) == null) {
            try {
                ZkUtils.createFullPathOptimistic(
                        zooKeeper, path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            } catch (KeeperException.NodeExistsException e) {
                LOG.debug("{} was created concurrently", path);
            }
        }
        List<Op> transaction = new ArrayList<>(List.of(conditions));
        transaction.add(Op.setData(path, data, -1));
        return ((OpResult.SetDataResult) zooKeeper.multi(transaction).get(conditions.length))
                .getStat()
                .getVersion();
    }

    Set<String> children(String path) throws KeeperException, InterruptedException {
        try {
            return new TreeSet<>(zooKeeper.getChildren(path, false));
        } catch (KeeperException.NoNodeException e) {
            return new TreeSet<>();
        }
    }

    @Override
    public void close() {
        try {
            client.close();
        } catch (BKException e) {
            LOG.warn("Failed to close the BookKeeper client", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
