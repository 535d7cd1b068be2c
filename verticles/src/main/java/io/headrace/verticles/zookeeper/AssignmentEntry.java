/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.PartitionAssignment;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Parses and writes the znode that holds the {@link PartitionAssignment}. */
final class AssignmentEntry {
    private static final Logger LOG = LoggerFactory.getLogger(AssignmentEntry.class);

    private AssignmentEntry() {}

    /** Treats an invalid entry as empty, so that the nodes fall back on placement by hash and replace it. */
    static PartitionAssignment parse(String text, Stat stat) {
        try {
            return PartitionAssignment.fromJson(stat.getVersion(), new JsonObject(text));
        } catch (IllegalArgumentException | DecodeException e) {
            LOG.error(
                    "Ignoring invalid znode {}; partitions will be reassigned: {}",
                    RegistryPaths.ASSIGNMENT,
                    e.getMessage());
            return PartitionAssignment.empty(stat.getVersion());
        }
    }

    /** Starts writing the entry, provided that its version is unchanged. */
    static void compareAndSet(ZooKeeper client, PartitionAssignment assignment) {
        byte[] data = assignment.toJson().toBuffer().getBytes();
        if (assignment.version() < 0) {
            client.create(
                    RegistryPaths.ASSIGNMENT,
                    data,
                    ZooDefs.Ids.OPEN_ACL_UNSAFE,
                    CreateMode.PERSISTENT,
                    (rc, path, context, name) -> logResult(rc),
                    null);
        } else {
            client.setData(
                    RegistryPaths.ASSIGNMENT,
                    data,
                    assignment.version(),
                    (rc, path, context, stat) -> logResult(rc),
                    null);
        }
    }

    private static void logResult(int rc) {
        LOG.debug("Update of {} returned {}", RegistryPaths.ASSIGNMENT, Code.get(rc));
    }
}
