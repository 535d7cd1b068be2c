/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.server.StartException;
import io.headrace.server.demo.Demo;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.node.ClusterServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.tiering.compression.ZstdLibrary;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/** Implements {@code headrace prepare}: silently runs common code paths, so that the launcher can archive their classes. */
@Command(
        name = "prepare",
        hidden = true,
        description = "Loads the classes to include in the class data sharing archive.")
final class PrepareCommand extends ServerCommand {
    @Override
    int run() throws InterruptedException {
        Logging.setLevel(Settings.LogLevel.ERROR);
        PrintStream discard = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        try {
            // The launcher puts the target directories first in the library path.
            String[] directories = System.getProperty("java.library.path").split(File.pathSeparator, -1);
            RocksCheckpointStore.unpackLibrary(Path.of(directories[0]));
            ZstdLibrary.unpack(Path.of(directories[1]));
        } catch (IOException e) {
            log().error("Failed to unpack the native libraries; they will be unpacked on every start", e);
        }
        Main commands = new Main(
                InputStream.nullInputStream(), discard, discard, console().environment());
        commands.run("standalone", "--help");
        try (TemporaryServer server = TemporaryServer.start()) {
            String controller = server.addresses().controller();
            Demo.run(Endpoint.parse(controller), discard);
            commands.run("scope", "list", "--controller", controller);
            commands.run("stream", "list", Demo.SCOPE, "--controller", controller);
            var unused = Doctor.examineProcess(Settings.resolve(Map.of(), Map.of(), null));
        }
        try (TemporaryServer server = TemporaryServer.startSecured()) {
            ServerAddresses addresses = server.addresses();
            JsonObject login = addresses.securityFields();
            commands.run(
                    "scope",
                    "list",
                    "--controller=" + addresses.controller(),
                    "--trust=" + login.getString("trust"),
                    "--user=" + login.getString("user"),
                    "--password-file=" + login.getString("passwordFile"));
        } catch (StartException e) {
            // The archive still speeds up unsecured starts.
            log().error("Failed to archive the security classes; startup with access control will be slower", e);
        }
        try {
            runCluster(commands);
        } catch (StartException | IOException e) {
            log().error("Failed to archive the cluster classes; a cluster will start more slowly", e);
        }
        return ExitCode.OK;
    }

    /** Must be last, because ZooKeeper runs until the process exits. */
    private static void runCluster(Main commands) throws IOException, InterruptedException {
        Logging.silenceStorage();
        Path data = TemporaryServer.createDirectory();
        PortAllocator ports = new PortAllocator();
        Map<String, String> options = new HashMap<>(Map.of(
                "data",
                data.toString(),
                "members",
                ports.nextMember(),
                "bookies",
                "1/1/1",
                "segments-partitions",
                "1",
                "streams-partitions",
                "1",
                "tier2",
                data.resolve("tier2").toUri().toString()));
        for (String listener : List.of("controller", "store", "http", "bus", "hazelcast", "bookie")) {
            options.put(listener + "-port", ports.next());
        }
        ClusterServer server = new ClusterServer(Settings.resolve(options, Map.of(), null), true);
        try {
            commands.run("scope", "create", "s", "--controller", server.start().getString("controller"));
            commands.run(
                    "cluster", "status", "--members", server.layout().settings().text(Settings.MEMBERS));
        } finally {
            server.stop();
            TemporaryServer.remove(data);
        }
    }
}
