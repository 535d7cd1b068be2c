/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.testkit.process.TestMember;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * Keeps a wiped bookie registered under its old ID, as if its replacement had started before the old session expired.
 * Otherwise, timing would determine whether nodes can mistake the replacement for the old bookie.
 */
final class StaleRegistration {
    private final ZooKeeper zooKeeper;
    private final Path nameFile;
    private final String path;
    private final byte[] address;
    private boolean kept;

    /** Reads the registration of a running bookie. */
    StaleRegistration(ObservedCluster cluster, TestMember bookie) throws Exception {
        zooKeeper = cluster.ledgers().zooKeeper();
        nameFile = cluster.dataDirectory(bookie).resolve("bookie-name");
        path = "/ledgers/available/bookie-" + Files.readString(nameFile).strip();
        address = zooKeeper.getData(path, false, null);
    }

    void keepIfWiped() throws KeeperException, InterruptedException {
        kept = !Files.exists(nameFile);
        if (kept) {
            expire();
            zooKeeper.create(path, address, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
    }

    void expire() throws KeeperException, InterruptedException {
        try {
            if (kept) {
                zooKeeper.delete(path, -1);
            }
        } catch (KeeperException.NoNodeException e) {
            // The session has expired, or the replacement has removed the registration.
        }
    }
}
