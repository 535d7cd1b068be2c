/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.Server;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.doctor.Finding;
import io.headrace.server.node.ClusterServer;
import io.headrace.server.node.Listeners;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.PreboundPorts;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/** The commands that run a service until the process is stopped. */
final class ServiceCommands {
    private ServiceCommands() {}

    @Command(name = "standalone", description = "Runs a standalone server in a single process.")
    static final class Standalone extends ServerCommand {
        Standalone() {
            super(Settings.STANDALONE);
        }

        @Override
        int run() throws InterruptedException {
            Settings settings = settings();
            // Bind the ports first, because clients may be waiting to reconnect.
            PreboundPorts ports = PreboundPorts.of(settings, Listeners.PORTS);
            Server<ServerAddresses> server = StandaloneServer.start(configureLogging(settings), ports);
            logResourceWarnings(settings);
            return serve(server, ServerAddresses::toJson);
        }
    }

    @Command(
            name = "server",
            description = "Runs one machine of a cluster: a ZooKeeper server, a bookie and a node in a single process.")
    static final class Cluster extends ServerCommand {
        Cluster() {
            super(Settings.ALL);
        }

        @Override
        int run() throws InterruptedException {
            boolean isLocal = System.getProperty(LocalCluster.PARENT_PROPERTY) != null;
            ClusterServer server = new ClusterServer(configureLogging(settings()), isLocal);
            // A bookie that stops cleanly needs no peers to start again, so stop it also while the node is waiting.
            if (ShutdownHooks.addHook(server::stop)) {
                try {
                    String addresses = server.start().encode();
                    if (server.layout().roles().contains(Settings.Role.NODE)) {
                        logResourceWarnings(server.layout().settings());
                    }
                    printReady(addresses);
                } catch (RuntimeException e) {
                    server.stop();
                    throw e;
                }
            }
            server.awaitShutdown();
            return ExitCode.OK;
        }
    }

    /** Logs resource warnings, which help diagnose a later kill by the operating system. */
    private static void logResourceWarnings(Settings settings) {
        for (Finding finding : Doctor.examineProcess(settings).all()) {
            if (finding.level() != Finding.Level.OK) {
                ServerCommand.log().warn("{}; {}", finding.found(), finding.advice());
            }
        }
    }
}
