/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.ClusterRegistry.ClaimCallback;
import io.headrace.verticles.cluster.NodeInfo;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims and releases partitions for this node within one session. If the connection is lost before a response arrives,
 * the outcome is determined by reading from ZooKeeper. Confined to the registry thread.
 */
final class PartitionClaimer {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionClaimer.class);

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;
    private final ViewReader view;

    PartitionClaimer(ZooKeeperRegistry registry, RegistrySession session, ZooKeeper client, ViewReader view) {
        this.registry = registry;
        this.session = session;
        this.client = client;
        this.view = view;
    }

    /** Claims a partition if it has no owner. */
    void claim(String partition, ClaimCallback callback) {
        NodeInfo localNode = registry.localNode();
        if (localNode == null || session.isClosed()) {
            callback.onComplete(false);
            return;
        }
        Op create = Op.create(
                RegistryPaths.owner(partition),
                localNode.id().getBytes(StandardCharsets.UTF_8),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL);
        session.marker().write(create, code -> {
            if (code == Code.OK) {
                callback.onComplete(!session.isClosed());
            } else if (code == Code.NODEEXISTS) {
                resolve(partition, callback);
            } else {
                retryUnlessExpired(code, () -> claim(partition, callback), () -> callback.onComplete(false));
            }
        });
    }

    /** Reads the current owner, so that the view is up to date before the claim fails. */
    private void resolve(String partition, ClaimCallback callback) {
        view.read(
                RegistryPaths.owner(partition),
                stat -> callback.onComplete(!session.isClosed() && session.owns(stat)),
                code -> retryUnlessExpired(code, () -> claim(partition, callback), () -> callback.onComplete(false)));
    }

    /** Releases a partition owned by this node. */
    void release(String partition, Runnable released) {
        if (session.isClosed()) {
            released.run();
            return;
        }
        String path = RegistryPaths.owner(partition);
        session.marker().write(Op.delete(path, -1), code -> {
            if (code == Code.OK || code == Code.NONODE) {
                view.remove(path);
                view.publish();
                released.run();
            } else {
                retryUnlessExpired(code, () -> releaseIfOwned(partition, released), released);
            }
        });
    }

    /**
     * Retries a release whose outcome is unknown. The first attempt may have succeeded, and another node may now own
     * the partition.
     */
    private void releaseIfOwned(String partition, Runnable released) {
        Consumer<Stat> found = stat -> {
            if (session.owns(stat)) {
                release(partition, released);
            } else {
                released.run();
            }
        };
        Consumer<Code> failed = code -> {
            if (code == Code.NONODE) {
                released.run();
            } else {
                retryUnlessExpired(code, () -> releaseIfOwned(partition, released), released);
            }
        };
        client.sync(
                RegistryPaths.owner(partition),
                (rc, path, context) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.OK) {
                        view.read(path, found, failed);
                    } else {
                        failed.accept(Code.get(rc));
                    }
                }),
                null);
    }

    private void retryUnlessExpired(Code code, Runnable retry, Runnable onExpired) {
        if (session.isClosed() || code == Code.SESSIONEXPIRED) {
            onExpired.run();
        } else {
            LOG.debug("Retrying after ZooKeeper error {}", code);
            registry.schedule(code == Code.NONODE ? 1 : ZooKeeperRegistry.RETRY_BACKOFF_MILLIS, retry);
        }
    }
}
