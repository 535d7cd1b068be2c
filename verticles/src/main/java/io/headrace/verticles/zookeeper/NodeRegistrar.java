/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes this node's registration and reports within one session. Confined to the registry thread. */
final class NodeRegistrar {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRegistrar.class);

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;
    private final ViewReader view;

    /** Whether the latest registration has been written to ZooKeeper. */
    private boolean registered;

    /** Whether the registration in ZooKeeper lacks fields of the local one. */
    private boolean isIncomplete;

    NodeRegistrar(ZooKeeperRegistry registry, RegistrySession session, ZooKeeper client, ViewReader view) {
        this.registry = registry;
        this.session = session;
        this.client = client;
        this.view = view;
    }

    /**
     * Registers this node unless it is already registered in this session. The registration is not rewritten after a
     * reconnect, because an operator may have changed it.
     */
    void registerOnce() {
        if (!registered) {
            register();
        }
    }

    /** Writes this node's current registration. Does nothing until the view is loaded. */
    void register() {
        NodeInfo localNode = registry.localNode();
        if (localNode == null || !view.isLoaded() || session.isClosed()) {
            return;
        }
        registered = false;
        byte[] data = localNode.toJson().toBuffer().getBytes();
        client.create(
                RegistryPaths.node(localNode.id()),
                data,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL,
                (rc, path, context, name) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK) {
                        onRegistered();
                    } else if (code == Code.NODEEXISTS) {
                        update(path, data);
                    } else {
                        session.abandonUnlessDisconnected("create " + path, code);
                    }
                }),
                null);
    }

    /**
     * Updates the existing registration if this session owns it. If it belongs to a previous run or to another node
     * with the same ID, retries until it is removed.
     */
    private void update(String path, byte[] data) {
        view.read(
                path,
                stat -> {
                    if (session.owns(stat)) {
                        set(path, data);
                    } else {
                        registry.onRegistrationConflict(session, stat.getEphemeralOwner());
                        registry.schedule(ZooKeeperRegistry.RETRY_BACKOFF_MILLIS, this::register);
                    }
                },
                code -> {
                    if (code == Code.NONODE) {
                        registry.schedule(ZooKeeperRegistry.RETRY_BACKOFF_MILLIS, this::register);
                    } else {
                        session.abandonUnlessDisconnected("read " + path, code);
                    }
                });
    }

    private void set(String path, byte[] data) {
        client.setData(
                path,
                data,
                -1,
                (rc, resultPath, context, newStat) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.OK) {
                        onRegistered();
                    } else {
                        session.abandonUnlessDisconnected("update " + path, Code.get(rc));
                    }
                }),
                null);
    }

    /** Changes the published registration. Failures are ignored, because the caller repeats the call periodically. */
    void amend(UnaryOperator<NodeInfo> change) {
        NodeInfo localNode = registry.localNode();
        if (localNode != null
                && !session.isClosed()
                && (isIncomplete || !change.apply(localNode).equals(localNode))) {
            view.read(RegistryPaths.node(localNode.id()), stat -> amend(change, stat), code -> {});
        }
    }

    /** Writes only if the znode version is unchanged, because an operator may be changing the weight concurrently. */
    private void amend(UnaryOperator<NodeInfo> change, Stat stat) {
        NodeInfo localNode = registry.localNode();
        if (localNode != null && session.owns(stat)) {
            client.setData(
                    RegistryPaths.node(localNode.id()),
                    change.apply(localNode).toJson().toBuffer().getBytes(),
                    stat.getVersion(),
                    (rc, path, context, newStat) -> {},
                    null);
        }
    }

    /**
     * Adopts the weight, rejections and reports in this node's registration as read from ZooKeeper, so that they carry over to the
     * next session. An older version that changes the weight drops the fields that it does not know; the next call of
     * {@link #amend(UnaryOperator)} restores them.
     */
    void onRead(NodeInfo stored) {
        NodeInfo localNode = Objects.requireNonNull(registry.localNode())
                .withWeight(stored.weight())
                .withRejected(stored.rejected())
                .withFaults(stored.faults())
                .withUnreachable(stored.unreachable());
        isIncomplete = !localNode.equals(stored);
        registry.updateLocalNode(localNode);
    }

    private void onRegistered() {
        registered = true;
        registry.onRegistered(session, client.getSessionId());
    }

    /**
     * Publishes a node report. Failures are ignored, because the next report supersedes this one.
     *
     * @param onWritten receives the write time according to ZooKeeper's clock
     */
    void report(NodeReport report, LongConsumer onWritten) {
        NodeInfo localNode = registry.localNode();
        if (localNode == null || !view.isLoaded() || session.isClosed()) {
            return;
        }
        byte[] data = report.toJson().toBuffer().getBytes();
        client.setData(
                RegistryPaths.report(localNode.id()),
                data,
                -1,
                (rc, path, context, stat) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.NONODE) {
                        createReport(path, data, onWritten);
                    } else {
                        onReportWritten(Code.get(rc), stat, onWritten);
                    }
                }),
                null);
    }

    private void createReport(String path, byte[] data, LongConsumer onWritten) {
        client.create(
                path,
                data,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL,
                (rc, resultPath, context, name, stat) ->
                        registry.execute(() -> onReportWritten(Code.get(rc), stat, onWritten)),
                null);
    }

    private static void onReportWritten(Code code, @Nullable Stat stat, LongConsumer onWritten) {
        if (code == Code.OK && stat != null) {
            onWritten.accept(stat.getMtime());
        } else {
            LOG.debug("Failed to write the node report to ZooKeeper: {}", code);
        }
    }
}
