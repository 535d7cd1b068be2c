/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.persistence.zookeeper.ZooKeeperClients;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

/** Opens short-lived ZooKeeper connections for blocking callers. */
final class ZooKeeperConnector {
    private static final int PASSWORD_BYTES = 16;

    private ZooKeeperConnector() {}

    /** Opens a new session. Returns empty if no server responds within the session timeout. */
    static Optional<ZooKeeper> connect(String servers, int sessionMillis) throws IOException, InterruptedException {
        return resume(servers, sessionMillis, 0, new byte[PASSWORD_BYTES]);
    }

    /** Attaches to a session. Returns empty if it has expired, or no server responds within the session timeout. */
    static Optional<ZooKeeper> resume(String servers, int sessionMillis, long id, byte[] password)
            throws IOException, InterruptedException {
        BlockingQueue<KeeperState> outcome = new ArrayBlockingQueue<>(1);
        Watcher watcher = event -> {
            if (event.getState() == KeeperState.SyncConnected || event.getState() == KeeperState.Expired) {
                outcome.offer(event.getState());
            }
        };
        ZooKeeper client = ZooKeeperClients.resume(servers, sessionMillis, watcher, id, password);
        if (outcome.poll(sessionMillis, TimeUnit.MILLISECONDS) == KeeperState.SyncConnected) {
            return Optional.of(client);
        }
        client.close();
        return Optional.empty();
    }
}
