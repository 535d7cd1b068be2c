/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;

/** Forces a ZooKeeper session to expire. */
final class ZooKeeperSessionExpirer {
    private ZooKeeperSessionExpirer() {}

    /**
     * Expires the session by closing a second client that shares it. The second client must connect first, or closing
     * it has no effect.
     */
    static void expire(ZooKeeper client, String connectString) throws Exception {
        CompletableFuture<Void> connected = new CompletableFuture<>();
        ZooKeeper second = new ZooKeeper(
                connectString,
                30_000,
                event -> {
                    if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                        connected.complete(null);
                    }
                },
                client.getSessionId(),
                client.getSessionPasswd());
        connected.get(HANG_SECONDS, TimeUnit.SECONDS);
        second.close();
    }
}
