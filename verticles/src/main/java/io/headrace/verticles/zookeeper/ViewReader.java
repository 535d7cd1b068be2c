/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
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
    private static final byte[] NOTHING = {};

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;
    private final long number;
    private final Runnable whenLoaded;

    /**
     * Shared by all watches, because the client would otherwise accumulate one watcher per reconnect. Ignores
     * connection events.
     */
    private final Watcher watcher = this::watched;

    private final Map<String, NodeInfo> nodes = new TreeMap<>();
    private final Map<String, String> owners = new TreeMap<>();

    /** Number of outstanding reads. */
    private int reading;

    private boolean loaded;

    /**
     * Creates a reader with an empty view.
     *
     * @param number the session number
     * @param whenLoaded called after each {@link #begin}, once all znodes have been listed
     */
    ViewReader(
            ZooKeeperRegistry registry, RegistrySession session, ZooKeeper client, long number, Runnable whenLoaded) {
        this.registry = registry;
        this.session = session;
        this.client = client;
        this.number = number;
        this.whenLoaded = whenLoaded;
    }

    private void watched(WatchedEvent event) {
        String path = event.getPath();
        if (event.getType() != EventType.None && path != null) {
            registry.execute(() -> changed(path, event.getType()));
        }
    }

    /** Reloads the view. Must be called after every connect. */
    void begin() {
        prepare(List.of(Paths.ROOT, Paths.NODES, Paths.OWNERS, Paths.REPORTS));
    }

    /** Returns whether the view has been loaded. */
    boolean isLoaded() {
        return loaded;
    }

    /** Creates the missing parent znodes in order, then watches and reads them. */
    private void prepare(List<String> missing) {
        if (missing.isEmpty()) {
            watch(Paths.NODES);
            watch(Paths.OWNERS);
            return;
        }
        client.create(
                missing.get(0),
                NOTHING,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT,
                (rc, path, context, name) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK || code == Code.NODEEXISTS) {
                        prepare(missing.subList(1, missing.size()));
                    } else {
                        session.giveUpUnlessDisconnected("create " + path, code);
                    }
                }),
                null);
    }

    /**
     * Watches a parent znode and then reads all its children, because a watch does not report changes missed while
     * disconnected.
     */
    private void watch(String parent) {
        client.addWatch(
                parent,
                watcher,
                AddWatchMode.PERSISTENT_RECURSIVE,
                (rc, path, context) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.OK) {
                        readAll(parent);
                    } else {
                        session.giveUpUnlessDisconnected("watch " + path, Code.get(rc));
                    }
                }),
                null);
    }

    private void readAll(String parent) {
        reading++;
        client.getChildren(
                parent,
                false,
                (rc, path, context, children) -> registry.execute(() -> {
                    reading--;
                    if (Code.get(rc) == Code.OK) {
                        Set<String> present = new HashSet<>(children);
                        (parent.equals(Paths.NODES) ? nodes : owners).keySet().retainAll(present);
                        present.forEach(child -> read(parent + "/" + child));
                        if (parent.equals(Paths.OWNERS)) { // OWNERS is listed last
                            loaded = true;
                            whenLoaded.run();
                        }
                        publish();
                    } else {
                        session.giveUpUnlessDisconnected("list " + path, Code.get(rc));
                    }
                }),
                null);
    }

    private void changed(String path, EventType type) {
        if (session.isOver() || path.equals(Paths.NODES) || path.equals(Paths.OWNERS)) {
            return;
        }
        if (type == EventType.NodeDeleted) {
            forget(path);
            publish();
        } else if (type == EventType.NodeCreated || type == EventType.NodeDataChanged) {
            read(path);
        }
    }

    private void read(String path) {
        read(path, stat -> {}, code -> {
            if (code != Code.NONODE) {
                session.giveUpUnlessDisconnected("read " + path, code);
            }
        });
    }

    /** Reads a znode into the view and publishes the view, then calls either {@code found} or {@code failed}. */
    void read(String path, Consumer<Stat> found, Consumer<Code> failed) {
        reading++;
        client.getData(
                path,
                false,
                (rc, where, context, data, stat) -> registry.execute(() -> {
                    reading--;
                    Code code = Code.get(rc);
                    if (code == Code.OK) {
                        remember(path, data, stat);
                    } else if (code == Code.NONODE) {
                        forget(path);
                    }
                    publish();
                    if (code == Code.OK) {
                        found.accept(stat);
                    } else {
                        failed.accept(code);
                    }
                }),
                null);
    }

    private void remember(String path, byte[] data, Stat stat) {
        String text = new String(data, StandardCharsets.UTF_8);
        if (path.startsWith(Paths.OWNERS)) {
            owners.put(Paths.name(path), text);
            return;
        }
        try {
            NodeInfo node = NodeInfo.fromJson(new JsonObject(text));
            nodes.put(node.id(), node);
            if (session.isOurs(stat)) {
                registry.seen(node);
            }
        } catch (IllegalArgumentException | DecodeException e) {
            LOG.error("Ignoring invalid znode {}: {}", path, e.getMessage());
            nodes.remove(Paths.name(path));
        }
    }

    /** Removes a znode from the view. */
    void forget(String path) {
        (path.startsWith(Paths.OWNERS) ? owners : nodes).remove(Paths.name(path));
    }

    /** Publishes the view to the registry unless reads are outstanding. */
    void publish() {
        if (loaded && reading == 0 && !session.isOver()) {
            registry.changed(session, new ClusterView(number, nodes, owners));
        }
    }
}
