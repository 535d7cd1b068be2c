/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;

/** A server process under test. It listens on loopback only. */
interface Server extends AutoCloseable {

    /** The retention and watermark period, short enough for tests to wait on. */
    String PERIOD = "1s";

    /**
     * Tags tests that also run against a cluster: at least one per subject, plus those that involve many components.
     * Also the value of {@code compat.server} in that run.
     */
    String CLUSTER = "cluster";

    /** Returns the controller URI, {@code tcp://127.0.0.1:port}, which is stable across restarts. */
    URI controller();

    /** Returns the URI of an HTTP gateway. */
    default URI http() {
        throw new UnsupportedOperationException("the HTTP address of " + controller() + " is unknown");
    }

    boolean isAlive();

    /** Sends SIGKILL to the process and waits for it to exit. */
    void kill();

    /** Restarts the process with the same data and ports, and waits until it is ready. */
    void restart();

    /** Kills the process and removes its data. */
    @Override
    void close();

    /** Returns whether acknowledged data survives {@link #kill}. */
    boolean isDurable();

    /**
     * Returns the disk usage of a durable server in bytes. The value is approximate because files may be preallocated.
     */
    default long storedBytes() {
        throw new UnsupportedOperationException("disk usage is not available for " + controller());
    }

    /**
     * Starts the server selected by the {@code compat.server} property: {@code headrace}, {@code cluster},
     * {@code reference}, or the controller URI of a running server.
     *
     * @param name the base name of the log file
     */
    static Server start(String name) {
        return switch (kind()) {
            case "headrace" -> startHeadrace(name, "--retention-check-interval", PERIOD, "--watermark-period", PERIOD);
            case CLUSTER -> startLocalCluster(name, "--retention-check-interval", PERIOD, "--watermark-period", PERIOD);
            case "reference" -> startReference(name);
            default -> new ExternalServer(URI.create(kind()));
        };
    }

    /**
     * Starts a standalone Headrace server.
     *
     * @param options command-line options
     */
    static HeadraceProcess startHeadrace(String name, String... options) {
        return HeadraceProcess.start(name, logs(), options);
    }

    /**
     * Starts a cluster with {@code headrace cluster start}.
     *
     * @param options command-line options
     */
    static Server startLocalCluster(String name, String... options) {
        return LocalClusterProcess.start(name, logs(), options);
    }

    /** Starts the in-memory reference server. */
    static Server startReference(String name) {
        return ReferenceProcess.start(name, Path.of(property("compat.reference")), logs());
    }

    /** Starts a cluster whose nodes can be killed individually. */
    static ClusterProcesses startCluster(String name, int nodes) {
        return ClusterProcesses.start(name, nodes, logs());
    }

    /** Returns whether the server under test is a Headrace server or cluster started by the tests. */
    static boolean isHeadrace() {
        return kind().equals("headrace") || isCluster();
    }

    /** Returns whether the server under test is a Headrace cluster started by the tests. */
    static boolean isCluster() {
        return kind().equals(CLUSTER);
    }

    private static String kind() {
        return System.getProperty("compat.server", "headrace");
    }

    /** Returns the directory for process output, creating it if necessary. */
    static Path logs() {
        try {
            return Files.createDirectories(Path.of(System.getProperty("compat.logs", "target/servers")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String property(String name) {
        String value = System.getProperty(name);
        if (value == null) {
            throw new IllegalStateException("system property " + name + " is not set");
        }
        return value;
    }
}
