/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes log descriptors in ZooKeeper. Reads see the latest write, and writes use compare-and-set. If a
 * response is lost or ambiguous, the outcome is determined by reading the znode back and comparing the attempt ID.
 *
 * <p>Thread-safe. Callbacks run on a ZooKeeper client thread or on the timer thread.
 */
final class LogDescriptorStore {
    static final String ROOT = "/headrace/logs";
    /** The expected version for a znode that does not exist. */
    static final int ABSENT = -1;

    private static final Logger LOG = LoggerFactory.getLogger(LogDescriptorStore.class);
    private static final long RETRY_BACKOFF_MILLIS = 100;

    private final ZooKeeperSession session;
    private final ScheduledExecutorService timer;
    private final long timeoutMillis;

    /**
     * A descriptor and its znode version. A missing znode is represented by an empty descriptor and {@link #ABSENT}.
     */
    record VersionedDescriptor(LogDescriptor descriptor, int version) {}

    /**
     * The result of a write.
     *
     * @param applied whether the write took effect
     * @param stored the current znode content: either the written descriptor or a conflicting one
     */
    record WriteResult(boolean applied, VersionedDescriptor stored) {}

    LogDescriptorStore(ZooKeeperSession session, ScheduledExecutorService timer, long timeoutMillis) {
        this.session = session;
        this.timer = timer;
        this.timeoutMillis = timeoutMillis;
    }

    /** Returns false if reads and writes would have to wait for a connection. */
    boolean isConnected() {
        return session.isConnected();
    }

    /**
     * Reads the latest descriptor. Fails with CORRUPT or UNSUPPORTED_FORMAT if it cannot be decoded, and with
     * UNAVAILABLE on any other error.
     */
    void read(String partition, Callback<VersionedDescriptor> callback) {
        read(partition, null, callback);
    }

    /** Also sets a watch if the descriptor exists. A successful callback runs on the thread that notifies the watcher. */
    void read(String partition, @Nullable Watcher watcher, Callback<VersionedDescriptor> callback) {
        new ReadOperation(partition, watcher, callback, System.nanoTime()).attempt();
    }

    /**
     * Replaces the descriptor if the znode is still at {@code version}. After an UNAVAILABLE failure, the outcome is
     * unknown.
     */
    void write(String partition, int version, LogDescriptor descriptor, Callback<WriteResult> callback) {
        new WriteOperation(partition, version, descriptor, callback, System.nanoTime()).attempt();
    }

    static String path(String partition) {
        return ROOT + "/" + partition;
    }

    private static boolean isTransient(Code code) {
        return switch (code) {
            case CONNECTIONLOSS, SESSIONEXPIRED, SESSIONMOVED, OPERATIONTIMEOUT, SESSIONCLOSEDREQUIRESASLAUTH -> true;
            default -> false;
        };
    }

    /** Schedules {@code retry} after a backoff, or runs {@code onTimeout} if the timeout has expired. */
    private void scheduleRetry(long startNanos, Runnable retry, Runnable onTimeout) {
        if (System.nanoTime() - startNanos > TimeUnit.MILLISECONDS.toNanos(timeoutMillis)) {
            onTimeout.run();
            return;
        }
        try {
            var unused = timer.schedule(retry, RETRY_BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            onTimeout.run(); // the store is closing
        }
    }

    static LogException unavailable(String partition, String operation, Code code) {
        return new LogException(
                LogException.Kind.UNAVAILABLE,
                operation + " the descriptor of log " + partition + " failed: ZooKeeper returned " + code,
                KeeperException.create(code));
    }

    private final class ReadOperation {
        private final String partition;
        private final @Nullable Watcher watcher;
        private final Callback<VersionedDescriptor> callback;
        private final long startNanos;

        ReadOperation(
                String partition, @Nullable Watcher watcher, Callback<VersionedDescriptor> callback, long startNanos) {
            this.watcher = watcher;
            this.partition = partition;
            this.callback = callback;
            this.startNanos = startNanos;
        }

        void attempt() {
            // The ZooKeeper server may be lagging. A preceding sync on the same session forces it to catch up.
            var client = session.client();
            client.sync(path(partition), (rc, path, context) -> {}, null);
            client.getData(
                    path(partition), watcher, (rc, path, context, data, stat) -> onResponse(rc, data, stat), null);
        }

        private void onResponse(int rc, byte @Nullable [] data, @Nullable Stat stat) {
            Code code = Code.get(rc);
            if (code == Code.OK && data != null && stat != null) {
                decode(data, stat.getVersion());
            } else if (code == Code.NONODE) {
                callback.done(new VersionedDescriptor(LogDescriptor.empty(), ABSENT));
            } else if (isTransient(code)) {
                scheduleRetry(
                        startNanos, this::attempt, () -> callback.failed(unavailable(partition, "reading", code)));
            } else {
                callback.failed(unavailable(partition, "reading", code));
            }
        }

        private void decode(byte[] data, int version) {
            LogDescriptor descriptor;
            try {
                descriptor = LogDescriptor.decode(data);
            } catch (LogException e) {
                callback.failed(e);
                return;
            } catch (IllegalArgumentException e) {
                callback.failed(new LogException(
                        LogException.Kind.CORRUPT,
                        "descriptor of log " + partition + " is corrupt: " + e.getMessage(),
                        e));
                return;
            }
            callback.done(new VersionedDescriptor(descriptor, version));
        }
    }

    private final class WriteOperation {
        private final String partition;
        private final int expected;
        private final LogDescriptor descriptor;
        private final byte[] bytes;
        private final Callback<WriteResult> callback;
        private final long startNanos;

        WriteOperation(
                String partition,
                int expected,
                LogDescriptor descriptor,
                Callback<WriteResult> callback,
                long startNanos) {
            this.partition = partition;
            this.expected = expected;
            this.descriptor = descriptor;
            this.bytes = descriptor.encode();
            this.callback = callback;
            this.startNanos = startNanos;
        }

        void attempt() {
            if (expected == ABSENT) {
                session.client()
                        .create(
                                path(partition),
                                bytes,
                                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                                CreateMode.PERSISTENT,
                                (rc, path, context, name) -> onResponse(rc, 0),
                                null);
            } else {
                session.client()
                        .setData(
                                path(partition),
                                bytes,
                                expected,
                                (rc, path, context, stat) -> onResponse(rc, stat == null ? 0 : stat.getVersion()),
                                null);
            }
        }

        private void onResponse(int rc, int version) {
            Code code = Code.get(rc);
            if (code == Code.OK) {
                callback.done(new WriteResult(true, new VersionedDescriptor(descriptor, version)));
            } else if (code == Code.BADVERSION || code == Code.NODEEXISTS || code == Code.NONODE) {
                // A retried write also gets these codes if the first attempt was applied but its response was lost.
                resolveOutcome(code);
            } else if (isTransient(code)) {
                LOG.info("No response received for descriptor write of log {}: {}", partition, code);
                scheduleRetry(
                        startNanos,
                        () -> resolveOutcome(code),
                        () -> callback.failed(unavailable(partition, "writing", code)));
            } else {
                callback.failed(unavailable(partition, "writing", code));
            }
        }

        private void resolveOutcome(Code code) {
            read(partition, Callback.of(stored -> onReadBack(stored, code), callback::failed));
        }

        private void onReadBack(VersionedDescriptor stored, Code code) {
            if (stored.descriptor().attempt().equals(descriptor.attempt())) {
                callback.done(new WriteResult(true, stored));
            } else if (stored.version() == expected) {
                scheduleRetry(
                        startNanos, this::attempt, () -> callback.failed(unavailable(partition, "writing", code)));
            } else {
                callback.done(new WriteResult(false, stored));
            }
        }
    }
}
