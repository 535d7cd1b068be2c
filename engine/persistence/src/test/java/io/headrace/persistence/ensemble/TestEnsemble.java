/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.net.InetAddress;
import java.nio.file.Path;

/** A ZooKeeper and a bookie in this process, on free ports of 127.0.0.1, with all data in one directory. */
public final class TestEnsemble implements AutoCloseable {
    private final TestZooKeeper zooKeeper;
    private final BookieMember bookie;

    private TestEnsemble(TestZooKeeper zooKeeper, BookieMember bookie) {
        this.zooKeeper = zooKeeper;
        this.bookie = bookie;
    }

    /** Starts both; returns when they serve. */
    public static TestEnsemble start(Path directory) throws InterruptedException {
        TestZooKeeper zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"));
        try {
            return new TestEnsemble(zooKeeper, startBookie(directory.resolve("bookie"), zooKeeper.connectString()));
        } catch (EnsembleException | InterruptedException e) {
            zooKeeper.close();
            throw e;
        }
    }

    /** Starts a bookie on a free port of 127.0.0.1, for any ZooKeeper. */
    public static BookieMember startBookie(Path directory, String zooKeeper) throws InterruptedException {
        InetAddress host = InetAddress.getLoopbackAddress();
        return BookieMember.start(
                new BookieOptions(directory, zooKeeper, host, host.getHostAddress(), 0), reason -> {});
    }

    /** Starts one more bookie. */
    public BookieMember startBookie(Path directory) throws InterruptedException {
        return startBookie(directory, connectString());
    }

    /** Where ZooKeeper listens, as {@code host:port}: all that a client of either server needs. */
    public String connectString() {
        return zooKeeper.connectString();
    }

    @Override
    public void close() {
        bookie.close();
        zooKeeper.close();
    }
}
