/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import io.headrace.server.DirectoryTrees;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** A standalone server with default settings, except that it requires access tokens. */
final class StandaloneDeployment implements Deployment {
    private final Path data;
    private final Settings settings;
    private Server<ServerAddresses> server;

    StandaloneDeployment(Path directory, MonthClock clock) throws IOException {
        data = directory.resolve("data");
        Map<String, String> options = new HashMap<>(clock.securitySettings());
        options.put("data", data.toString());
        // The default on a small machine is one loop, which would hide races.
        options.put("event-loops", "3");
        for (String port : List.of("controller-port", "store-port", "http-port")) {
            options.put(port, Integer.toString(TestPorts.next()));
        }
        settings = clock.applyTo(options);
        server = StandaloneServer.start(settings);
    }

    @Override
    public URI controller() {
        return URI.create("tcp://" + server.addresses().controller());
    }

    @Override
    public URI gateway() {
        return URI.create("http://" + server.addresses().http());
    }

    @Override
    public boolean requiresTokens() {
        return true;
    }

    /** Sometimes continues from a backup of the stopped server's directory. */
    @Override
    public void restart(Random random) throws IOException {
        server.stop();
        if (random.nextBoolean()) {
            Path backup = DirectoryTrees.copy(data, data.resolveSibling("data-backup"));
            DirectoryTrees.delete(data);
            Files.move(backup, data);
        }
        server = StandaloneServer.start(settings);
    }

    @Override
    public List<Path> dataDirectories() {
        return List.of(data);
    }

    @Override
    public Map<String, Long> files() throws IOException {
        Map<String, Long> sizes = new TreeMap<>();
        for (Path file : DirectoryTrees.files(data)) {
            sizes.put(data.relativize(file).toString(), Files.size(file));
        }
        return sizes;
    }

    @Override
    public InputStream open(String file) throws IOException {
        return Files.newInputStream(data.resolve(file));
    }

    @Override
    public void close() {
        server.stop();
    }
}
