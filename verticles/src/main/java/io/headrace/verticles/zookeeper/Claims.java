/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.Registry.Claimed;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims and releases partitions for this node within one session. If the connection is lost before a response arrives,
 * the outcome is determined by reading from ZooKeeper. Confined to the registry thread.
 */
final class Claims {
    private static final Logger LOG = LoggerFactory.getLogger(Claims.class);

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;
    private final ViewReader view;

    Claims(ZooKeeperRegistry registry, RegistrySession session, ZooKeeper client, ViewReader view) {
        this.registry = registry;
        this.session = session;
        this.client = client;
        this.view = view;
    }

    /** Claims a partition if it has no owner. */
    void claim(String partition, Claimed claimed) {
        NodeInfo me = registry.me();
        if (me == null || session.isOver()) {
            claimed.done(false);
            return;
        }
        client.create(
                Paths.owner(partition),
                me.id().getBytes(StandardCharsets.UTF_8),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL,
                (rc, path, context, name) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK) {
                        claimed.done(!session.isOver());
                    } else if (code == Code.NODEEXISTS) {
                        resolve(partition, claimed);
                    } else {
                        again(code, () -> claim(partition, claimed), () -> claimed.done(false));
                    }
                }),
                null);
    }

    /** Reads the current owner, so that the view is up to date before the claim fails. */
    private void resolve(String partition, Claimed claimed) {
        view.read(
                Paths.owner(partition),
                stat -> claimed.done(!session.isOver() && session.isOurs(stat)),
                code -> again(code, () -> claim(partition, claimed), () -> claimed.done(false)));
    }

    /** Releases a partition owned by this node. */
    void release(String partition, Runnable released) {
        if (session.isOver()) {
            released.run();
            return;
        }
        client.delete(
                Paths.owner(partition),
                -1,
                (rc, path, context) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK || code == Code.NONODE) {
                        view.forget(path);
                        view.publish();
                        released.run();
                    } else {
                        again(code, () -> releaseIfOurs(partition, released), released);
                    }
                }),
                null);
    }

    /**
     * Retries a release whose outcome is unknown. The first attempt may have succeeded, and another node may now own
     * the partition.
     */
    private void releaseIfOurs(String partition, Runnable released) {
        Consumer<Stat> found = stat -> {
            if (session.isOurs(stat)) {
                release(partition, released);
            } else {
                released.run();
            }
        };
        Consumer<Code> failed = code -> {
            if (code == Code.NONODE) {
                released.run();
            } else {
                again(code, () -> releaseIfOurs(partition, released), released);
            }
        };
        client.sync(
                Paths.owner(partition),
                (rc, path, context) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.OK) {
                        view.read(path, found, failed);
                    } else {
                        failed.accept(Code.get(rc));
                    }
                }),
                null);
    }

    private void again(Code code, Runnable retry, Runnable giveUp) {
        if (session.isOver() || code == Code.SESSIONEXPIRED) {
            giveUp.run();
        } else {
            LOG.debug("Retrying after ZooKeeper error {}", code);
            registry.later(code == Code.NONODE ? 1 : ZooKeeperRegistry.RETRY_MILLIS, retry);
        }
    }
}
