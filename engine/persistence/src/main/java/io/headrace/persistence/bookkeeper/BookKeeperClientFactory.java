/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.bookkeeper.patch.BookieDisconnector;
import java.io.IOException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.zookeeper.BoundExponentialBackoffRetryPolicy;
import org.apache.bookkeeper.zookeeper.ZooKeeperClient;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Creates BookKeeper clients that retry ZooKeeper requests promptly after a connection loss. The default backoff is a
 * full session timeout and is not configurable. During that time, a ledger that needs an ensemble change cannot
 * acknowledge appends, and logs cannot be opened. See {@code findings/bookkeeper-metadata-retry.sh}.
 */
final class BookKeeperClientFactory {
    private static final long RETRY_BACKOFF_MILLIS = 100;

    private BookKeeperClientFactory() {}

    /** Creates a client, blocking until it is connected. */
    @SuppressWarnings("try") // BookKeeper.close() throws InterruptedException
    static BookKeeper connect(ClientConfiguration conf, String servers)
            throws IOException, InterruptedException, BKException, KeeperException {
        ZooKeeper zooKeeper = ZooKeeperClient.newBuilder()
                .connectString(servers)
                .sessionTimeoutMs(conf.getZkTimeout())
                .operationRetryPolicy(new BoundExponentialBackoffRetryPolicy(
                        RETRY_BACKOFF_MILLIS, RETRY_BACKOFF_MILLIS, Integer.MAX_VALUE))
                .build();
        try {
            BookKeeper client = new BookKeeper(conf, zooKeeper) {
                @Override
                public void close() throws BKException, InterruptedException {
                    try {
                        super.close();
                    } finally {
                        zooKeeper.close();
                    }
                }
            };
            BookieDisconnector.install(client);
            return client;
        } catch (IOException | InterruptedException | BKException | RuntimeException e) {
            zooKeeper.close();
            throw e;
        }
    }
}
