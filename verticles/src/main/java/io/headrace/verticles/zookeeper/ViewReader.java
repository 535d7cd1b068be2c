/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.PartitionAssignment;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster view of one session up to date. Responses arrive in ZooKeeper's update order, so each is applied
 * immediately; a new view is published when no reads are outstanding. Confined to the registry thread.
 */
final class ViewReader {
    private static final Logger LOG = LoggerFactory.getLogger(ViewReader.class);
    private static final byte[] NO_DATA = {};

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;
    private final long sessionNumber;
    private final Runnable onLoaded;

    /**
     * Shared by all watches, because the client would otherwise accumulate one watcher per reconnect. Ignores
     * connection events.
     */
    private final Watcher watcher = this::onWatchEvent;

    private final Map<String, NodeInfo> nodes = new TreeMap<>();
    private final Map<String, String> owners = new TreeMap<>();
    private final Map<String, Long> incarnations = new TreeMap<>();
    private PartitionAssignment assignment = PartitionAssignment.NONE;

    /** Number of outstanding reads. */
    private int pendingReads;

    private boolean loaded;

    /**
     * Creates a reader with an empty view.
     *
     * @param sessionNumber the session number
     * @param onLoaded called after each {@link #reload}, once all znodes have been listed
     */
    ViewReader(
            ZooKeeperRegistry registry,
            RegistrySession session,
            ZooKeeper client,
            long sessionNumber,
            Runnable onLoaded) {
        this.registry = registry;
        this.session = session;
        this.client = client;
        this.sessionNumber = sessionNumber;
        this.onLoaded = onLoaded;
    }

    private void onWatchEvent(WatchedEvent event) {
        String path = event.getPath();
        if (event.getType() != EventType.None && path != null) {
            registry.execute(() -> onChanged(path, event.getType()));
        }
    }

    /** Reloads the view. Must be called after every connect. */
    void reload() {
        createParents(List.of(
                RegistryPaths.ROOT,
                RegistryPaths.NODES,
                RegistryPaths.OWNERS,
                RegistryPaths.REPORTS,
                RegistryPaths.SESSIONS));
    }

    /** Returns whether the view has been loaded. */
    boolean isLoaded() {
        return loaded;
    }

    /** Creates the missing parent znodes in order, then watches and reads them. */
    private void createParents(List<String> missing) {
        if (missing.isEmpty()) {
            session.marker().verify(() -> {
                watch(RegistryPaths.ASSIGNMENT, this::read);
                watch(RegistryPaths.NODES, this::readAll);
                watch(RegistryPaths.OWNERS, this::readAll);
            });
            return;
        }
        client.create(
                missing.get(0),
                NO_DATA,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT,
                (rc, path, context, name) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK || code == Code.NODEEXISTS) {
                        createParents(missing.subList(1, missing.size()));
                    } else {
                        session.abandonUnlessDisconnected("create " + path, code);
                    }
                }),
                null);
    }

    /** Watches a subtree and then loads it, because a watch does not report changes missed while disconnected. */
    private void watch(String root, Consumer<String> loader) {
        client.addWatch(
                root,
                watcher,
                AddWatchMode.PERSISTENT_RECURSIVE,
                (rc, path, context) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.OK) {
                        loader.accept(root);
                    } else {
                        session.abandonUnlessDisconnected("watch " + path, Code.get(rc));
                    }
                }),
                null);
    }

    private void readAll(String parent) {
        pendingReads++;
        client.getChildren(
                parent,
                false,
                (rc, path, context, children) -> registry.execute(() -> {
                    pendingReads--;
                    if (Code.get(rc) == Code.OK) {
                        Set<String> current = new HashSet<>(children);
                        (parent.equals(RegistryPaths.NODES) ? nodes : owners)
                                .keySet()
                                .retainAll(current);
                        current.forEach(child -> read(parent + "/" + child));
                        if (parent.equals(RegistryPaths.OWNERS)) { // OWNERS is listed last
                            loaded = true;
                            onLoaded.run();
                        }
                        publish();
                    } else {
                        session.abandonUnlessDisconnected("list " + path, Code.get(rc));
                    }
                }),
                null);
    }

    private void onChanged(String path, EventType type) {
        if (session.isClosed() || path.equals(RegistryPaths.NODES) || path.equals(RegistryPaths.OWNERS)) {
            return;
        }
        if (type == EventType.NodeDeleted) {
            remove(path);
            publish();
        } else if (type == EventType.NodeCreated || type == EventType.NodeDataChanged) {
            read(path);
        }
    }

    private void read(String path) {
        read(path, stat -> {}, code -> {
            if (code != Code.NONODE) {
                session.abandonUnlessDisconnected("read " + path, code);
            }
        });
    }

    /** Reads a znode into the view and publishes the view, then calls either {@code onSuccess} or {@code onFailure}. */
    void read(String path, Consumer<Stat> onSuccess, Consumer<Code> onFailure) {
        pendingReads++;
        client.getData(
                path,
                false,
                (rc, resultPath, context, data, stat) -> registry.execute(() -> {
                    pendingReads--;
                    Code code = Code.get(rc);
                    if (code == Code.OK) {
                        put(path, data, stat);
                    } else if (code == Code.NONODE) {
                        remove(path);
                    }
                    publish();
                    if (code == Code.OK) {
                        onSuccess.accept(stat);
                    } else {
                        onFailure.accept(code);
                    }
                }),
                null);
    }

    private void put(String path, byte[] data, Stat stat) {
        String text = new String(data, StandardCharsets.UTF_8);
        if (path.equals(RegistryPaths.ASSIGNMENT)) {
            assignment = AssignmentEntry.parse(text, stat);
            return;
        }
        if (path.startsWith(RegistryPaths.OWNERS)) {
            owners.put(RegistryPaths.name(path), text);
            return;
        }
        try {
            NodeInfo node = NodeInfo.fromJson(new JsonObject(text));
            nodes.put(node.id(), node);
            incarnations.put(node.id(), stat.getEphemeralOwner());
            if (session.owns(stat)) {
                session.registrar().onRead(node);
            }
        } catch (IllegalArgumentException | DecodeException e) {
            LOG.error("Ignoring invalid znode {}: {}", path, e.getMessage());
            nodes.remove(RegistryPaths.name(path));
        }
    }

    /** Removes a znode from the view. */
    void remove(String path) {
        if (path.equals(RegistryPaths.ASSIGNMENT)) {
            assignment = PartitionAssignment.NONE;
        } else {
            (path.startsWith(RegistryPaths.OWNERS) ? owners : nodes).remove(RegistryPaths.name(path));
        }
    }

    /** Publishes the view to the registry unless reads are outstanding. */
    void publish() {
        if (loaded && pendingReads == 0 && !session.isClosed()) {
            incarnations.keySet().retainAll(nodes.keySet());
            registry.onViewChanged(session, new ClusterView(sessionNumber, nodes, owners, incarnations, assignment));
        }
    }
}
