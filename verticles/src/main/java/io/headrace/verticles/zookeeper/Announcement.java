/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes this node's registration and reports within one session. Confined to the registry thread. */
final class Announcement {
    private static final Logger LOG = LoggerFactory.getLogger(Announcement.class);

    private final ZooKeeperRegistry registry;
    private final RegistrySession session;
    private final ZooKeeper client;
    private final ViewReader view;

    /** Whether the latest registration has been written to ZooKeeper. */
    private boolean announced;

    Announcement(ZooKeeperRegistry registry, RegistrySession session, ZooKeeper client, ViewReader view) {
        this.registry = registry;
        this.session = session;
        this.client = client;
        this.view = view;
    }

    /**
     * Registers this node unless it is already registered in this session. The registration is not rewritten after a
     * reconnect, because an operator may have changed it.
     */
    void announceOnce() {
        if (!announced) {
            announce();
        }
    }

    /** Writes this node's current registration. Does nothing until the view is loaded. */
    void announce() {
        NodeInfo me = registry.me();
        if (me == null || !view.isLoaded() || session.isOver()) {
            return;
        }
        announced = false;
        byte[] data = me.toJson().toBuffer().getBytes();
        client.create(
                Paths.node(me.id()),
                data,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL,
                (rc, path, context, name) -> registry.execute(() -> {
                    Code code = Code.get(rc);
                    if (code == Code.OK) {
                        announced();
                    } else if (code == Code.NODEEXISTS) {
                        update(path, data);
                    } else {
                        session.giveUpUnlessDisconnected("create " + path, code);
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
                    if (session.isOurs(stat)) {
                        set(path, data);
                    } else {
                        registry.later(ZooKeeperRegistry.RETRY_MILLIS, this::announce);
                    }
                },
                code -> {
                    if (code == Code.NONODE) {
                        registry.later(ZooKeeperRegistry.RETRY_MILLIS, this::announce);
                    } else {
                        session.giveUpUnlessDisconnected("read " + path, code);
                    }
                });
    }

    private void set(String path, byte[] data) {
        client.setData(
                path,
                data,
                -1,
                (rc, where, context, changed) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.OK) {
                        announced();
                    } else {
                        session.giveUpUnlessDisconnected("update " + path, Code.get(rc));
                    }
                }),
                null);
    }

    /**
     * Publishes the partitions that this node rejects. Failures are ignored, because the caller repeats the call
     * periodically.
     */
    void refuse(Set<String> partitions) {
        NodeInfo me = registry.me();
        if (me != null && !session.isOver() && !me.refused().equals(partitions)) {
            view.read(Paths.node(me.id()), stat -> refuse(partitions, stat), code -> {});
        }
    }

    /** Writes only if the znode version is unchanged, because an operator may be changing the weight concurrently. */
    private void refuse(Set<String> partitions, Stat read) {
        NodeInfo me = registry.me();
        if (me != null && session.isOurs(read)) {
            byte[] data = me.refusing(partitions).toJson().toBuffer().getBytes();
            client.setData(Paths.node(me.id()), data, read.getVersion(), (rc, path, context, changed) -> {}, null);
        }
    }

    private void announced() {
        announced = true;
        registry.announcedBy(session);
    }

    /**
     * Publishes a node report. Failures are ignored, because the next report supersedes this one.
     *
     * @param written receives the write time according to ZooKeeper's clock
     */
    void report(NodeReport report, LongConsumer written) {
        NodeInfo me = registry.me();
        if (me == null || !view.isLoaded() || session.isOver()) {
            return;
        }
        byte[] data = report.toJson().toBuffer().getBytes();
        client.setData(
                Paths.report(me.id()),
                data,
                -1,
                (rc, path, context, stat) -> registry.execute(() -> {
                    if (Code.get(rc) == Code.NONODE) {
                        firstReport(path, data, written);
                    } else {
                        reported(Code.get(rc), stat, written);
                    }
                }),
                null);
    }

    private void firstReport(String path, byte[] data, LongConsumer written) {
        client.create(
                path,
                data,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.EPHEMERAL,
                (rc, where, context, name, stat) -> registry.execute(() -> reported(Code.get(rc), stat, written)),
                null);
    }

    private static void reported(Code code, @Nullable Stat stat, LongConsumer written) {
        if (code == Code.OK && stat != null) {
            written.accept(stat.getMtime());
        } else {
            LOG.debug("Failed to write the node report to ZooKeeper: {}", code);
        }
    }
}
