/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Checkpoint;
import java.util.List;
import java.util.UUID;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.Stat;

/**
 * Replaces the logs of unowned partitions during disaster recovery. All methods block, and throw a {@code LogException}
 * of kind UNAVAILABLE if a ZooKeeper request fails.
 */
public final class LogReplacer {
    private final ZooKeeperSession session;

    /** Creates a replacer that uses the ZooKeeper session of a connected store. */
    public LogReplacer(BookKeeperLogStore logs) {
        this.session = logs.session();
    }

    /** Returns whether the partition has a valid descriptor that references at least one ledger. */
    public boolean hasLedgers(String partition) throws InterruptedException {
        try {
            return !LogDescriptor.decode(session.client().getData(LogDescriptorStore.path(partition), false, null))
                    .ledgers()
                    .isEmpty();
        } catch (KeeperException.NoNodeException | IllegalArgumentException missingOrCorrupt) {
            return false;
        } catch (KeeperException e) {
            throw LogDescriptorStore.unavailable(partition, "reading", e.code());
        }
    }

    /**
     * Replaces the partition's log with an empty one that starts after the given checkpoint. The previous ledgers are
     * not deleted.
     *
     * @param epoch the new epoch, which must be higher than that of any previous owner
     */
    public void replace(String partition, long epoch, Checkpoint checkpoint) throws InterruptedException {
        byte[] descriptor = new LogDescriptor(
                        epoch, UUID.randomUUID(), checkpoint.frame() + 1, List.of(checkpoint), List.of())
                .encode();
        String path = LogDescriptorStore.path(partition);
        try {
            Stat stat = session.client().exists(path, false);
            if (stat == null) {
                session.client().create(path, descriptor, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            } else {
                session.client().setData(path, descriptor, stat.getVersion());
            }
        } catch (KeeperException e) {
            throw LogDescriptorStore.unavailable(partition, "writing", e.code());
        }
    }
}
