/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import java.util.ArrayList;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the ephemeral znodes of another session in one transaction, as the session's expiry would. The
 * transaction is conditional on the version of the {@link SessionMarker}, so it never deletes a successor's znodes.
 * Stateless; its callbacks run on the ZooKeeper client's thread.
 */
final class NodeEvictor {
    private static final Logger LOG = LoggerFactory.getLogger(NodeEvictor.class);

    private final ZooKeeper client;

    NodeEvictor(ZooKeeper client) {
        this.client = client;
    }

    /** Makes one attempt to evict a node. */
    void evict(String node, long sessionId, Runnable onEvicted) {
        client.exists(
                RegistryPaths.session(sessionId),
                false,
                (rc, path, context, marker) -> {
                    if (succeeded(node, rc)) {
                        listZnodes(node, sessionId, Op.delete(path, marker.getVersion()), onEvicted);
                    }
                },
                null);
    }

    private void listZnodes(String node, long sessionId, Op deleteMarker, Runnable onEvicted) {
        client.getChildren(
                RegistryPaths.OWNERS,
                false,
                (rc, path, context, partitions) -> {
                    if (succeeded(node, rc)) {
                        List<String> paths =
                                new ArrayList<>(List.of(RegistryPaths.node(node), RegistryPaths.report(node)));
                        partitions.forEach(partition -> paths.add(RegistryPaths.owner(partition)));
                        deleteOwned(node, sessionId, deleteMarker, paths, onEvicted);
                    }
                },
                null);
    }

    private void deleteOwned(String node, long sessionId, Op deleteMarker, List<String> paths, Runnable onEvicted) {
        client.multi(
                paths.stream().map(Op::getData).toList(),
                (rc, path, context, results) -> {
                    // A missing znode fails only its own read.
                    if (Code.get(rc) != Code.NONODE && !succeeded(node, rc)) {
                        return;
                    }
                    List<Op> deletions = new ArrayList<>(List.of(deleteMarker));
                    for (int i = 0; i < paths.size(); i++) {
                        if (results.get(i) instanceof OpResult.GetDataResult znode
                                && znode.getStat().getEphemeralOwner() == sessionId) {
                            deletions.add(Op.delete(paths.get(i), -1));
                        }
                    }
                    commit(node, deletions, onEvicted);
                },
                null);
    }

    private void commit(String node, List<Op> deletions, Runnable onEvicted) {
        client.multi(
                deletions,
                (rc, path, context, results) -> {
                    if (succeeded(node, rc)) {
                        onEvicted.run();
                    }
                },
                null);
    }

    private static boolean succeeded(String node, int rc) {
        if (Code.get(rc) != Code.OK) {
            LOG.debug("Did not evict node {}: {}", node, Code.get(rc));
        }
        return Code.get(rc) == Code.OK;
    }
}
