/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.junit;

import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A standalone server in this JVM, on free loopback ports and with a temporary data directory. It ignores the
 * environment and configuration files. Thread-safe.
 */
public final class EmbeddedServer implements AutoCloseable {
    private static final String TLS_PREFIX = "tls://";

    private final Server<ServerAddresses> server;
    private final Path temporary;
    private boolean isClosed;

    private EmbeddedServer(Server<ServerAddresses> server, Path temporary) {
        this.server = server;
        this.temporary = temporary;
    }

    /**
     * Starts a server and blocks until it is ready.
     *
     * @param settings server settings by name, as in {@code headrace.properties}; they override the ports and the data
     *     directory
     * @throws RuntimeException if a setting is invalid or the server cannot start
     */
    public static EmbeddedServer start(Map<String, String> settings) {
        for (String name : settings.keySet()) {
            if (Settings.STANDALONE.stream().noneMatch(setting -> setting.name().equals(name))) {
                throw new IllegalArgumentException(
                        "unknown setting \"" + name + "\"; use the name of a setting of a standalone server");
            }
        }
        Path temporary = createDirectory();
        Map<String, String> all = new HashMap<>(
                Map.of("data", temporary.toString(), "controller-port", "0", "store-port", "0", "http-port", "0"));
        // The default follows the direct memory limit, most of which belongs to the application here.
        all.put("cache-mib", "256");
        all.putAll(settings);
        try {
            return new EmbeddedServer(StandaloneServer.start(Settings.resolve(all, Map.of(), null)), temporary);
        } catch (RuntimeException e) {
            delete(temporary);
            throw e;
        }
    }

    /** Returns the address that Java clients connect to, such as {@code tcp://127.0.0.1:41234}. */
    public URI controller() {
        String address = server.addresses().controller();
        return URI.create(isEncrypted() ? address : "tcp://" + address);
    }

    /** Returns the base address of the HTTP API and the console, such as {@code http://127.0.0.1:41235}. */
    public URI http() {
        return URI.create(
                (isEncrypted() ? "https://" : "http://") + server.addresses().http());
    }

    private boolean isEncrypted() {
        return server.addresses().controller().startsWith(TLS_PREFIX);
    }

    /** Stops the server and deletes its temporary directory. A directory given as the {@code data} setting is kept. */
    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            server.stop();
            delete(temporary);
        }
    }

    private static Path createDirectory() {
        try {
            return Files.createTempDirectory("headrace-junit");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a temporary data directory; check java.io.tmpdir", e);
        }
    }

    private static void delete(Path directory) {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete the temporary data directory " + directory, e);
        }
    }
}
