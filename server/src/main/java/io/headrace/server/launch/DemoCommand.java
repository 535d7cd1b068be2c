/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.demo.Demo;
import io.headrace.server.settings.Settings;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code headrace demo}. */
@Command(name = "demo", description = Demo.DESCRIPTION)
final class DemoCommand extends ServerCommand {
    @Option(
            names = "--controller",
            paramLabel = "HOST:PORT",
            description = "Controller address of a running server. Default: start a temporary server.")
    private @Nullable Endpoint controller;

    @Override
    int run() {
        Logging.setLevel(Settings.LogLevel.WARN); // Keep the demo output readable.
        if (controller != null) {
            return exitCode(Demo.run(controller, console().out()));
        }
        try (TemporaryServer server = TemporaryServer.start()) {
            return exitCode(Demo.run(
                    Endpoint.parse(server.addresses().controller()), console().out()));
        }
    }
}
