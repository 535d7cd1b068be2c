/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** An in-process ZooKeeper server on a free loopback port. */
public final class TestZooKeeper implements AutoCloseable {
    private static final int TICK_MILLIS = 2_000;
    private static final int MAX_CONNECTIONS = 1_000;

    private final ServerCnxnFactory connections;

    private TestZooKeeper(ServerCnxnFactory connections) {
        this.connections = connections;
    }

    /** Starts the server and blocks until it is ready. */
    public static TestZooKeeper start(Path directory) throws InterruptedException {
        try {
            ServerCnxnFactory connections = ServerCnxnFactory.createFactory(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), MAX_CONNECTIONS);
            connections.startup(new ZooKeeperServer(directory.toFile(), directory.toFile(), TICK_MILLIS));
            return new TestZooKeeper(connections);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the server address as {@code host:port}. */
    public String connectString() {
        return "127.0.0.1:" + connections.getLocalPort();
    }

    @Override
    public void close() {
        connections.shutdown();
    }
}
