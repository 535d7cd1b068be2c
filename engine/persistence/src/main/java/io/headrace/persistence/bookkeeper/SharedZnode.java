/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.bookkeeper.util.ZkUtils;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/** A znode that any process may replace, and that each follows with a watch. Thread-safe; all methods block. */
public final class SharedZnode implements AutoCloseable {
    /** ZooKeeper closes the connection of a client whose request exceeds 1 MiB. */
    public static final int MAX_BYTES = 1_000_000;

    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int RETRY_MILLIS = 100;

    /** Computes the next content. Called again if another process has written in between. */
    @FunctionalInterface
    public interface Update {
        /** Returns the new content, or empty to leave the znode as it is. */
        Optional<byte[]> apply(Optional<byte[]> current) throws IOException;
    }

    /** Thrown if ZooKeeper does not respond. */
    public static final class NoResponseException extends IOException {
        private static final long serialVersionUID = 1L;

        NoResponseException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    private final String path;
    private final ZooKeeperSession session;
    private final AtomicBoolean isStale = new AtomicBoolean(true);
    private final Watcher watcher = event -> isStale.set(true);

    /** @param session is closed by {@link #close} */
    public SharedZnode(ZooKeeperSession session, String path) {
        this.path = path;
        this.session = session;
    }

    /** Returns the content if it may have changed since the previous call, and can be read now. Otherwise sends nothing. */
    public Optional<byte[]> poll() throws InterruptedException {
        // The watcher also learns of a lost connection or session.
        if (!session.isConnected() || !isStale.getAndSet(false)) {
            return Optional.empty();
        }
        try {
            return Optional.of(session.client().getData(path, watcher, null));
        } catch (KeeperException e) {
            isStale.set(true);
            return Optional.empty();
        }
    }

    /**
     * Reads the latest content, and replaces it atomically.
     *
     * @return the resulting content
     * @throws NoResponseException if ZooKeeper is unavailable; the message says whether the update may have been applied
     */
    public Optional<byte[]> update(Update update) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        while (true) {
            Stat stat = new Stat();
            Optional<byte[]> current;
            try {
                current = read(stat);
            } catch (KeeperException e) {
                if (System.nanoTime() - deadline > 0) {
                    throw new NoResponseException(describe(e) + "; nothing was changed", e);
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                continue;
            }
            Optional<byte[]> next = update.apply(current);
            if (next.isEmpty()) {
                return current;
            }
            if (write(next.get(), current.isPresent() ? OptionalInt.of(stat.getVersion()) : OptionalInt.empty())) {
                return next;
            }
        }
    }

    private Optional<byte[]> read(Stat stat) throws KeeperException, InterruptedException {
        ZooKeeper client = session.client();
        client.sync(path);
        try {
            return Optional.of(client.getData(path, false, stat));
        } catch (KeeperException.NoNodeException e) {
            return Optional.empty();
        }
    }

    /** Returns false if another process has written first. */
    private boolean write(byte[] content, OptionalInt version) throws IOException, InterruptedException {
        try {
            if (version.isPresent()) {
                session.client().setData(path, content, version.getAsInt());
            } else {
                ZkUtils.createFullPathOptimistic(
                        session.client(), path, content, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
            return true;
        } catch (KeeperException.BadVersionException | KeeperException.NodeExistsException e) {
            return false;
        } catch (KeeperException e) {
            throw new NoResponseException(describe(e) + "; the change may or may not have been applied", e);
        }
    }

    private String describe(KeeperException cause) {
        return "ZooKeeper at " + session.servers() + " is unavailable (" + cause.code() + ")";
    }

    @Override
    public void close() {
        session.close();
    }
}
