/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/**
 * Identifies the cluster and node that a data directory belongs to. The rest of the directory is disposable, because
 * all data is on the bookies and in long-term storage.
 *
 * @param cluster the cluster ID
 * @param node the node name
 */
public record NodeFile(String cluster, String node) {
    public static final String NAME = "node.properties";

    /**
     * Reads the file, or creates it if the directory is new.
     *
     * @param cluster the cluster ID found in ZooKeeper
     * @throws StartException if the directory belongs to another cluster or node
     */
    public static NodeFile readOrCreate(Path directory, Settings settings, String cluster) throws IOException {
        Path file = directory.resolve(NAME);
        Optional<String> configured = settings.get(Settings.NODE);
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (NoSuchFileException e) {
            NodeFile created = new NodeFile(cluster, configured.orElseGet(NodeFile::generateName));
            created.write(file);
            return created;
        }
        NodeFile found = new NodeFile(properties.getProperty("cluster", ""), properties.getProperty("node", ""));
        if (!found.cluster.equals(cluster)) {
            throw new StartException("the data directory " + directory + " belongs to cluster " + found.cluster
                    + ", but ZooKeeper at " + settings.zooKeeper().orElse("") + " has cluster " + cluster
                    + ": correct --members or --zookeeper, or use another directory. If ZooKeeper has lost its data, or a rebuild was"
                    + " interrupted, see headrace cluster rebuild --help");
        }
        if (!configured.orElse(found.node).equals(found.node)) {
            throw new StartException("the data directory " + directory + " belongs to node " + found.node + ", not "
                    + configured.get() + ": remove --" + Settings.NODE.name() + ", or use another directory");
        }
        return found;
    }

    private static String generateName() {
        return "node-" + UUID.randomUUID().toString().substring(0, 8);
    }

    private void write(Path file) throws IOException {
        Properties properties = new Properties();
        properties.setProperty("cluster", cluster);
        properties.setProperty("node", node);
        StringWriter text = new StringWriter();
        properties.store(text, "Written by Headrace when this directory was first used. Do not edit.");
        AtomicFileWriter.write(file, text.toString().getBytes(StandardCharsets.UTF_8));
    }
}
