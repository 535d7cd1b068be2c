/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** A ZooKeeper in this process, on a free port of 127.0.0.1. */
public final class TestZooKeeper implements AutoCloseable {
    private static final int TICK_MILLIS = 2_000;
    private static final int MAX_CONNECTIONS = 1_000;

    private final ServerCnxnFactory connections;

    private TestZooKeeper(ServerCnxnFactory connections) {
        this.connections = connections;
    }

    /** Starts it; returns when it serves. */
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

    /** Where it listens, as {@code host:port}. */
    public String connectString() {
        return "127.0.0.1:" + connections.getLocalPort();
    }

    @Override
    public void close() {
        connections.shutdown();
    }
}
