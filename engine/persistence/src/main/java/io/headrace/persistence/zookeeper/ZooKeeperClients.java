/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.zookeeper;

import java.io.IOException;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.zookeeper.BoundExponentialBackoffRetryPolicy;
import org.apache.bookkeeper.zookeeper.RetryPolicy;
import org.apache.bookkeeper.zookeeper.ZooKeeperClient;
import org.apache.bookkeeper.zookeeper.ZooKeeperWatcherBase;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;

/** Creates ZooKeeper clients. Connect strings have the form {@code host:port,host:port}, and timeouts are in milliseconds. */
public final class ZooKeeperClients {
    private static final long RETRY_BACKOFF_MILLIS = 100;

    private ZooKeeperClients() {}

    /** Creates a client with a new session. It connects in the background. */
    public static ZooKeeper connect(String servers, int sessionMillis, Watcher watcher) throws IOException {
        return new ZooKeeper(servers, sessionMillis, watcher, false, new FailoverHostProvider(servers));
    }

    /** Creates a client that attaches to an existing session in the background. */
    public static ZooKeeper resume(String servers, int sessionMillis, Watcher watcher, long id, byte[] password)
            throws IOException {
        return new ZooKeeper(servers, sessionMillis, watcher, id, password, false, new FailoverHostProvider(servers));
    }

    /**
     * Creates a client for BookKeeper, which replaces expired sessions and retries requests promptly. BookKeeper's own
     * backoff is a full session timeout and is not configurable. During that time, a ledger that needs an ensemble change
     * cannot acknowledge appends. See {@code findings/bookkeeper-metadata-retry.sh}. Blocks until it is connected.
     *
     * @throws KeeperException if no server responds within the session timeout
     */
    public static ZooKeeper connectWithRetries(String servers, int sessionMillis)
            throws IOException, KeeperException, InterruptedException {
        ZooKeeperWatcherBase watcher = new ZooKeeperWatcherBase(sessionMillis, false);
        RetryPolicy retries =
                new BoundExponentialBackoffRetryPolicy(RETRY_BACKOFF_MILLIS, RETRY_BACKOFF_MILLIS, Integer.MAX_VALUE);
        @SuppressWarnings("try") // close() throws InterruptedException
        ZooKeeperClient client =
                new ZooKeeperClient(
                        servers, sessionMillis, watcher, retries, retries, NullStatsLogger.INSTANCE, 1, 0, false) {
                    @Override
                    protected ZooKeeper createZooKeeper() throws IOException {
                        return connect(servers, sessionMillis, watcher);
                    }
                };
        try {
            client.waitForConnection();
            new FailoverHostProvider(servers).installIn(client);
            return client;
        } catch (KeeperException | InterruptedException | RuntimeException e) {
            client.close();
            throw e;
        }
    }
}
