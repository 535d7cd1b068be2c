/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.ZooKeeperSession;
import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.bookkeeper.util.ZkUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exclusive right to respond under a bookie ID. If two processes shared an ID, one could deny an entry that the
 * other had acknowledged, and ledger recovery would discard it.
 *
 * <p>The znode {@code /headrace/bookie-leases/ID} has at most one child, named after the holder's incarnation. The
 * holder renews by rewriting the child, and may respond for the lease duration from the <em>start</em> of that write. A
 * successor replaces the child only if it is unchanged, which fails all later renewals, and serves only a full duration
 * after it first read the child. The two periods therefore cannot overlap (Gray and Cheriton, "Leases", 1989). The lease
 * is independent of ZooKeeper sessions.
 *
 * <p>Thread-safe. Renewals run on a dedicated thread, so that a slow disk does not delay them.
 */
final class BookieLease implements ResponseGate.Lease, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookieLease.class);
    private static final int MIN_LEASE_MILLIS = 5_000;
    private static final int RENEWALS_PER_LEASE = 8;
    private static final long RETRY_MILLIS = 100;
    private static final long CONNECT_TIMEOUT_MILLIS = 30_000;

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("bookie-lease"));
    private final AtomicReference<@Nullable CompletableFuture<Void>> queuedRenewal = new AtomicReference<>();
    private final String incarnation = UUID.randomUUID().toString();
    private final BookieOptions options;
    private final String bookie;
    private final String parent;
    private final String path;
    private final LeaseHolder self;
    private final Consumer<String> onLoss;
    private final ZooKeeperSession session;

    /** The version of the parent znode, which each acquisition increments. */
    private volatile int epoch;

    private volatile boolean isHeld;
    private volatile long expiresAt = System.nanoTime();
    private volatile long predecessorExpiresAt;

    /**
     * Starts connecting to ZooKeeper.
     *
     * @param lock the identity of the directory lock that this process holds
     * @param onLoss receives the reason if the lease is revoked, which is permanent
     */
    BookieLease(BookieOptions options, String bookie, String lock, Consumer<String> onLoss) throws IOException {
        int millis = (int) Math.max(MIN_LEASE_MILLIS, options.timeout().toMillis() / 2);
        this.options = options;
        this.bookie = bookie;
        this.parent = BookKeeperMetadata.LEASES + "/" + bookie;
        this.path = parent + "/" + incarnation;
        this.self = new LeaseHolder(options.advertised() + ":" + options.port(), lock, millis);
        this.onLoss = onLoss;
        // With a short session, the client leaves a silent ZooKeeper server before the lease expires.
        this.session = new ZooKeeperSession(options.zooKeeper(), Math.max(MIN_LEASE_MILLIS, millis / 3));
    }

    /**
     * Revokes the lease of the previous incarnation, and removes its registration. That incarnation may still respond until
     * {@link #awaitPredecessor} returns.
     *
     * @return whether the caller has to call that method
     * @throws EnsembleException if another incarnation is running, or ZooKeeper is unavailable
     */
    boolean acquire() throws IOException, InterruptedException {
        Acquisition acquisition = new Acquisition();
        long lastResponse = System.nanoTime();
        while (true) {
            try {
                if (acquisition.advance(session.client())) {
                    break;
                }
                lastResponse = System.nanoTime();
            } catch (KeeperException e) {
                if (millisSince(lastResponse) > CONNECT_TIMEOUT_MILLIS) {
                    throw new EnsembleException(
                            "failed to connect to ZooKeeper at " + options.zooKeeper() + " within "
                                    + CONNECT_TIMEOUT_MILLIS + " ms (" + e.code()
                                    + "); check that it is running and that the address is correct",
                            e);
                }
            }
            TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        }
        predecessorExpiresAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(acquisition.remainingMillis);
        if (acquisition.remainingMillis == 0) {
            hold();
        }
        return !isHeld;
    }

    /** Blocks until the revoked lease has expired. */
    void awaitPredecessor() throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(predecessorExpiresAt - System.nanoTime());
        hold();
    }

    private void hold() {
        isHeld = true;
        var unused = executor.scheduleWithFixedDelay(
                this::renewWithRetries, 0, self.leaseMillis() / RENEWALS_PER_LEASE, TimeUnit.MILLISECONDS);
    }

    /** Returns the client of the current session. */
    ZooKeeper zooKeeper() {
        return session.client();
    }

    /** Returns an operation that fails its transaction if the lease has been revoked. */
    Op check() {
        return Op.check(path, -1);
    }

    @Override
    public boolean isValid() {
        return isHeld && System.nanoTime() - expiresAt < 0;
    }

    @Override
    public CompletionStage<Void> renew() {
        CompletableFuture<Void> renewal = new CompletableFuture<>();
        CompletableFuture<Void> queued = queuedRenewal.compareAndExchange(null, renewal);
        if (queued != null) {
            return queued;
        }
        executor.execute(() -> {
            queuedRenewal.set(null);
            if (renewWithRetries()) {
                renewal.complete(null);
            } else {
                renewal.cancel(false);
            }
        });
        return renewal;
    }

    /** Returns false if the lease has been revoked or closed. */
    private boolean renewWithRetries() {
        try {
            while (isHeld) {
                try {
                    renewOnce(session.client());
                    return isHeld;
                } catch (KeeperException | IOException e) {
                    LOG.debug("Failed to renew the lease of {}, will retry", bookie, e);
                    TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private void renewOnce(ZooKeeper client) throws IOException, KeeperException, InterruptedException {
        long start = System.nanoTime();
        try {
            client.setData(path, self.encode(), -1);
            expiresAt = start + TimeUnit.MILLISECONDS.toNanos(self.leaseMillis());
        } catch (KeeperException.NoNodeException e) {
            expiresAt = start;
            String reason = describeLoss(client);
            if (isHeld) {
                isHeld = false;
                onLoss.accept(reason);
            }
        }
    }

    private String describeLoss(ZooKeeper client) throws KeeperException, InterruptedException {
        Stat stat = client.exists(parent, false);
        if (stat == null || stat.getVersion() <= epoch) {
            return MetadataRollbackCheck.describe(options.directory(), path + " is missing");
        }
        return bookie + " was replaced by a process at "
                + new String(client.getData(parent, false, null), StandardCharsets.UTF_8) + " that uses a copy of "
                + options.directory() + "; to run both, start this one with an empty directory";
    }

    /** Releases the lease. If ZooKeeper is unavailable, the lease expires instead. */
    @Override
    public void close() {
        if (isHeld) {
            isHeld = false;
            // Closing the session waits for this request.
            session.client().delete(path, -1, (rc, deleted, context) -> {}, null);
        }
        executor.shutdownNow();
        session.close();
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    /** The state of {@link #acquire}. Each step can be repeated after a lost response. */
    private final class Acquisition {
        private long waitingSince;

        /** The transaction ID of the predecessor's last renewal, or 0 before it has been read. */
        private long lastRenewal;

        /** The part of the predecessor's lease that follows the revocation. Clients disconnect during this time. */
        private long remainingMillis;

        /** Returns whether this incarnation is the holder. */
        boolean advance(ZooKeeper client) throws IOException, KeeperException, InterruptedException {
            if (client.exists(parent, false) == null) {
                rejectIfKnownWithoutLease(client);
                ZkUtils.createFullPathOptimistic(
                        client, parent, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
            Stat stat = new Stat();
            List<String> holders = client.getChildren(parent, false, stat);
            if (holders.contains(incarnation)) {
                return true;
            }
            List<Op> changes = readRegistrations(client);
            LeaseHolder next = self;
            if (!holders.isEmpty()) {
                String previous = parent + "/" + holders.get(0);
                Stat renewal = new Stat();
                LeaseHolder holder = LeaseHolder.decode(client.getData(previous, false, renewal));
                if (!holder.lock().equals(self.lock())) {
                    if (!isSilent(holder, renewal.getMzxid())) {
                        return false;
                    }
                    // If this process crashes during the remaining wait, its restart must wait too.
                    next = new LeaseHolder(self.address(), "", holder.leaseMillis());
                }
                changes.add(Op.delete(previous, renewal.getVersion()));
            }
            changes.add(Op.setData(parent, self.address().getBytes(StandardCharsets.UTF_8), stat.getVersion()));
            changes.add(Op.create(path, next.encode(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
            epoch = stat.getVersion() + 1;
            client.multi(changes);
            return true;
        }

        /** Older bookies take no lease, so this directory could be a copy of one that is running. */
        private void rejectIfKnownWithoutLease(ZooKeeper client) throws KeeperException, InterruptedException {
            if (client.exists(BookieSettings.LEDGERS_PATH + "/cookies/" + bookie, false) != null) {
                throw new EnsembleException(
                        "the bookie in " + options.directory()
                                + " must be upgraded to version 0.4.0 first, like the rest of its cluster; no data was modified");
            }
        }

        /** Returns whether the holder has not renewed for two thirds of its lease. */
        private boolean isSilent(LeaseHolder holder, long renewal) {
            if (lastRenewal == 0) {
                lastRenewal = renewal;
                waitingSince = System.nanoTime();
                remainingMillis = holder.leaseMillis() / 3;
                LOG.info(
                        "Waiting {} ms for the lease of {} to expire, because the process at {} may still be running",
                        holder.leaseMillis(),
                        bookie,
                        holder.address());
            } else if (renewal != lastRenewal) {
                throw alreadyRunning(holder.address());
            }
            return millisSince(waitingSince) >= holder.leaseMillis() - remainingMillis;
        }

        /** Reads the bookie's registrations, and returns the operations that would remove them. */
        private List<Op> readRegistrations(ZooKeeper client) throws KeeperException, InterruptedException {
            List<Op> deletions = new ArrayList<>();
            for (String list : List.of("/available/", "/available/readonly/")) {
                String registration = BookieSettings.LEDGERS_PATH + list + bookie;
                if (client.exists(registration, false) != null) {
                    deletions.add(Op.delete(registration, -1));
                }
            }
            return deletions;
        }

        private EnsembleException alreadyRunning(String address) {
            return new EnsembleException(bookie + " is already running at " + address + ", and " + options.directory()
                    + " is a copy of its directory; to add a bookie, start this one with an empty directory");
        }
    }
}
