/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.net.InetAddress;
import java.nio.file.Path;

/** An in-process ZooKeeper server and bookie on free loopback ports, with all data under one directory. */
public final class TestEnsemble implements AutoCloseable {
    private final TestZooKeeper zooKeeper;
    private final BookieMember bookie;

    private TestEnsemble(TestZooKeeper zooKeeper, BookieMember bookie) {
        this.zooKeeper = zooKeeper;
        this.bookie = bookie;
    }

    /** Starts both servers and blocks until they are ready. */
    public static TestEnsemble start(Path directory) throws InterruptedException {
        TestZooKeeper zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"));
        try {
            return new TestEnsemble(zooKeeper, startBookie(directory.resolve("bookie"), zooKeeper.connectString()));
        } catch (EnsembleException | InterruptedException e) {
            zooKeeper.close();
            throw e;
        }
    }

    /** Starts a bookie on a free loopback port, using the given ZooKeeper connect string. */
    public static BookieMember startBookie(Path directory, String zooKeeper) throws InterruptedException {
        InetAddress host = InetAddress.getLoopbackAddress();
        return BookieMember.start(
                new BookieOptions(directory, zooKeeper, host, host.getHostAddress(), 0), reason -> {});
    }

    /** Starts an additional bookie. */
    public BookieMember startBookie(Path directory) throws InterruptedException {
        return startBookie(directory, connectString());
    }

    /** Returns the ZooKeeper address as {@code host:port}, for both ZooKeeper and BookKeeper clients. */
    public String connectString() {
        return zooKeeper.connectString();
    }

    @Override
    public void close() {
        bookie.close();
        zooKeeper.close();
    }
}
