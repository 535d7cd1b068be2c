/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.bookkeeper.patch.BookieDisconnector;
import io.headrace.persistence.zookeeper.ZooKeeperClients;
import java.io.IOException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/** Creates BookKeeper clients with Headrace's ZooKeeper client. */
final class BookKeeperClientFactory {
    private BookKeeperClientFactory() {}

    /** Creates a client, blocking until it is connected. */
    @SuppressWarnings("try") // BookKeeper.close() throws InterruptedException
    static BookKeeper connect(ClientConfiguration conf, String servers)
            throws IOException, InterruptedException, BKException, KeeperException {
        ZooKeeper zooKeeper = ZooKeeperClients.connectWithRetries(servers, conf.getZkTimeout());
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
