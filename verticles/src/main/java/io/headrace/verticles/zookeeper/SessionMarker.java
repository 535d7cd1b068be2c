/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import java.util.List;
import java.util.function.Consumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * Maintains an ephemeral znode that is named after this node's session. ZooKeeper offers no way to end another client's
 * session, so a {@link NodeEvictor} deletes this marker instead.
 *
 * <p>Every claim and release updates the marker in the same transaction. An evicted node therefore cannot change any
 * claim, and an eviction fails if the claims have changed since they were listed. Confined to the registry thread.
 */
final class SessionMarker {
    private static final byte[] NO_DATA = {};

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;

    /** Reused, because the client would otherwise accumulate one watcher per reconnect. */
    private final Watcher watcher = this::onWatchEvent;

    private boolean created;

    SessionMarker(ZooKeeperRegistry registry, RegistrySession session, ZooKeeper client) {
        this.registry = registry;
        this.session = session;
        this.client = client;
    }

    /** Creates the marker on the first connect, and checks that it still exists after each reconnect. */
    void verify(Runnable onVerified) {
        if (created) {
            watch(onVerified);
            return;
        }
        client.create(
                path(),
                NO_DATA,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL,
                (rc, path, context, name) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK || code == Code.NODEEXISTS) {
                        created = true;
                        watch(onVerified);
                    } else {
                        session.abandonUnlessDisconnected("create " + path, code);
                    }
                }),
                null);
    }

    /** Uses a child watch, which reports the deletion of the marker but not its updates. */
    private void watch(Runnable onVerified) {
        client.getChildren(
                path(),
                watcher,
                (rc, path, context, children) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK) {
                        onVerified.run();
                    } else if (code == Code.NONODE) {
                        session.onEvicted();
                    } else {
                        session.abandonUnlessDisconnected("watch " + path, code);
                    }
                }),
                null);
    }

    private void onWatchEvent(WatchedEvent event) {
        if (event.getType() == EventType.NodeDeleted) {
            registry.execute(session::onEvicted);
        }
    }

    /** Performs a write. If this node has been evicted, the result is {@link Code#NONODE} and nothing changes. */
    void write(Op operation, Consumer<Code> onResult) {
        client.multi(
                List.of(Op.setData(path(), NO_DATA, -1), operation),
                (rc, path, context, results) -> registry.execute(() -> onResult.accept(Code.get(rc))),
                null);
    }

    private String path() {
        return RegistryPaths.session(client.getSessionId());
    }
}
