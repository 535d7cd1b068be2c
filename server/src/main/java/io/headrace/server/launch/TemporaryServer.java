/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An in-process server that uses free ports and a temporary data directory, which is deleted on close. */
final class TemporaryServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TemporaryServer.class);

    private final Server<ServerAddresses> server;
    private final Path data;
    private final AtomicBoolean closed = new AtomicBoolean();

    private TemporaryServer(Server<ServerAddresses> server, Path data) {
        this.server = server;
        this.data = data;
    }

    /** @throws StartException if startup fails */
    static TemporaryServer start() {
        return start(Map.of());
    }

    /** Starts a server with access control enabled. */
    static TemporaryServer startSecured() {
        return start(Map.of("security", "on"));
    }

    /** Starts a server with additional settings, given by name. */
    static TemporaryServer start(Map<String, String> extraSettings) {
        Path data = createDirectory();
        Map<String, String> options = new HashMap<>(extraSettings);
        options.putAll(Map.of("data", data.toString(), "controller-port", "0", "store-port", "0", "http-port", "0"));
        try {
            TemporaryServer server =
                    new TemporaryServer(StandaloneServer.start(Settings.resolve(options, Map.of(), null)), data);
            ShutdownHooks.addHook(server::close);
            return server;
        } catch (StartException e) {
            remove(data);
            throw e;
        }
    }

    static Path createDirectory() {
        try {
            return Files.createTempDirectory("headrace-demo");
        } catch (IOException e) {
            throw new StartException(
                    "cannot create a temporary directory in " + System.getProperty("java.io.tmpdir") + " ("
                            + IoErrorMessages.describe(e) + "); choose another location with -Djava.io.tmpdir=DIR in "
                            + EnvVariables.JAVA_OPTS,
                    e);
        }
    }

    ServerAddresses addresses() {
        return server.addresses();
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            server.stopOrHalt();
            remove(data);
        }
    }

    static void remove(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Failed to delete {}: {}", directory, e.toString());
        }
    }
}
