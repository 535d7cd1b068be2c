/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import io.headrace.server.DirectoryTrees;
import io.headrace.server.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The in-process server that the test classes of one JVM use in turn. A shutdown hook stops it, because Surefire
 * closes JUnit's root context after each class when it runs several JVMs.
 */
final class SharedServer {
    private record Instance(TestServer server, Path data) {}

    private static @Nullable Instance current;

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(SharedServer::discard, "stop-shared-server"));
    }

    private SharedServer() {}

    /** Returns the server, starting it if necessary. */
    static synchronized TestServer get() throws IOException {
        if (current == null) {
            Path data = Files.createTempDirectory("headrace-client-test");
            current = new Instance(TestServer.in(data), data);
        }
        return current.server();
    }

    /** Stops the server and deletes its data. */
    static synchronized void discard() {
        Instance previous = current;
        current = null;
        if (previous != null) {
            previous.server().close();
            try {
                DirectoryTrees.delete(previous.data());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
