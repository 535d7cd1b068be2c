/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.claim.ClaimToken;
import io.headrace.tiering.claim.SharedTokenIssuer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Issues storage claim tokens for a cluster. The latest issued and confirmed generations are stored as big-endian i64s
 * in znodes next to the log descriptors. Changing a third znode requests a renewal.
 *
 * <p>Thread-safe; all methods block.
 */
public final class ZooKeeperTokenIssuer implements SharedTokenIssuer, AutoCloseable {
    private static final String ISSUED = "/headrace/storage-generation";
    private static final String CONFIRMED = "/headrace/storage-confirmed";
    private static final String REQUESTS = "/headrace/storage-renewal-requests";
    private static final long RETRY_MILLIS = 100;

    private final String cluster;
    private final long timeoutNanos;
    private final ZooKeeperSession session;

    /** Reused, because the client would otherwise accumulate one watcher per renewal. */
    private final Watcher requestWatcher = this::onWatchEvent;

    private volatile Runnable requestHandler = () -> {};
    private volatile boolean isClosed;

    /**
     * Creates an issuer and starts connecting to ZooKeeper.
     *
     * @param cluster the cluster ID
     */
    public ZooKeeperTokenIssuer(LogOptions options, String cluster) throws IOException {
        this(new ZooKeeperSession(options.zooKeeper(), options.sessionMillis()), options, cluster);
    }

    /** Creates an issuer with a session that {@link #close} closes. */
    public ZooKeeperTokenIssuer(ZooKeeperSession session, LogOptions options, String cluster) {
        this.cluster = cluster;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(options.metadataMillis());
        this.session = session;
    }

    @Override
    public String owner() {
        return cluster;
    }

    @Override
    public long confirmedGeneration() {
        return update(CONFIRMED, LongUnaryOperator.identity());
    }

    @Override
    public void confirm(ClaimToken token) {
        update(CONFIRMED, generation -> Math.max(generation, token.generation()));
    }

    @Override
    public long requestRenewal() {
        long issued = update(ISSUED, LongUnaryOperator.identity());
        update(REQUESTS, count -> count + 1);
        return issued;
    }

    @Override
    public void onRenewalRequest(Runnable handler) {
        requestHandler = handler;
    }

    private void onWatchEvent(WatchedEvent event) {
        if (event.getType() != Watcher.Event.EventType.None) {
            requestHandler.run();
        }
    }

    @Override
    public boolean hasIssued(ClaimToken token) {
        return update(ISSUED, LongUnaryOperator.identity()) >= token.generation();
    }

    @Override
    public ClaimToken issue(boolean isFinal) {
        // The watch is set before the token is issued, so each request either triggers it or precedes the token.
        session.client().exists(REQUESTS, requestWatcher, (rc, path, context, stat) -> {}, null);
        return ClaimToken.create(update(ISSUED, generation -> generation + 1));
    }

    /**
     * Claims the storage, superseding every other copy of the metadata. Use only when rebuilding the metadata from the
     * storage.
     *
     * @param storedGeneration the generation of the newest token in the storage, or 0 if no token exists
     */
    public void takeOver(long storedGeneration) {
        update(ISSUED, generation -> Math.max(generation, storedGeneration) + TAKEOVER_GAP);
    }

    @Override
    public String describeConflict(ClaimToken token) {
        return "ZooKeeper's data is older than long-term storage, which is at generation " + token.generation()
                + ", so it was probably restored from a backup. Using it would delete newer events. Restore the"
                + " current ZooKeeper data, or see headrace cluster rebuild --help";
    }

    /** Returns the new value. Even an unchanged value is confirmed by the quorum, because a plain read may be stale. */
    private long update(String path, LongUnaryOperator change) {
        long start = System.nanoTime();
        try {
            while (true) {
                try {
                    return tryUpdate(session.client(), path, change);
                } catch (KeeperException e) {
                    if (isClosed || System.nanoTime() - start > timeoutNanos) {
                        throw new StorageException(
                                StorageException.Kind.UNAVAILABLE,
                                "cannot verify ownership of long-term storage: ZooKeeper returned " + e.code(),
                                e);
                    }
                    if (e.code() != KeeperException.Code.BADVERSION) {
                        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StorageException(StorageException.Kind.UNAVAILABLE, "interrupted while waiting for ZooKeeper", e);
        }
    }

    private static long tryUpdate(ZooKeeper client, String path, LongUnaryOperator change)
            throws KeeperException, InterruptedException {
        Stat stat = new Stat();
        long current;
        try {
            current = ByteBuffer.wrap(client.getData(path, false, stat)).getLong();
        } catch (KeeperException.NoNodeException e) {
            long first = change.applyAsLong(0);
            client.create(path, encode(first), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            return first;
        }
        long next = change.applyAsLong(current);
        client.multi(List.of(
                next == current
                        ? Op.check(path, stat.getVersion())
                        : Op.setData(path, encode(next), stat.getVersion())));
        return next;
    }

    private static byte[] encode(long generation) {
        return ByteBuffer.allocate(Long.BYTES).putLong(generation).array();
    }

    @Override
    public void close() {
        isClosed = true;
        session.close();
    }
}
