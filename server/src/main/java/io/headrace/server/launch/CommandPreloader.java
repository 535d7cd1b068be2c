/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.client.HeadraceClient;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.server.Preloader;
import java.net.URI;
import java.util.Set;

/** Selects the libraries to preload for a command while its arguments are parsed. */
final class CommandPreloader {
    /** Short-lived commands that create a client. */
    private static final Set<String> SHORT_LIVED_COMMANDS =
            Set.of("kvt", "reader-group", "scope", "stream", "transaction");

    private static final Set<String> SERVER_COMMANDS = Set.of(Main.STANDALONE, "server", "bookie", "zookeeper");

    private CommandPreloader() {}

    static Preloader start(String... arguments) {
        String command = arguments.length == 0 ? "" : arguments[0];
        if (SHORT_LIVED_COMMANDS.contains(command)) {
            return Preloader.start(CommandPreloader::loadClient);
        }
        return SERVER_COMMANDS.contains(command) ? Preloader.start(CommandPreloader::openJars) : Preloader.NONE;
    }

    /** Initializes Netty, Vert.x and Protobuf. The client connects lazily, so no connection is attempted. */
    private static void loadClient() {
        Logging.silence();
        HeadraceClient.connect(URI.create("tcp://127.0.0.1:1")).close();
        var unused = StreamInfo.getDefaultInstance().toByteArray();
    }

    /**
     * Opens all jars ahead of the first {@code ServiceLoader} by looking up a nonexistent resource. Does not initialize
     * any library.
     */
    private static void openJars() {
        var unused = ClassLoader.getSystemResource("META-INF/services/none");
    }
}
