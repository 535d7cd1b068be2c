/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeFileTest {
    private static final Map<String, String> DEFAULT_OPTIONS = Map.of("zookeeper", "zk.test:2181");

    @TempDir
    Path directory;

    private NodeFile open(Map<String, String> options, String cluster) throws IOException {
        return NodeFile.readOrCreate(directory, Settings.resolve(options, Map.of(), null), cluster);
    }

    @Test
    void persistsGeneratedName() throws IOException {
        NodeFile created = open(DEFAULT_OPTIONS, "c");
        assertThat(created.node()).matches("node-[0-9a-f]{8}");
        assertThat(open(DEFAULT_OPTIONS, "c")).isEqualTo(created);
        assertThat(open(Map.of("node", created.node()), "c")).isEqualTo(created);
    }

    @Test
    void readsOriginalFileFormat() throws IOException {
        Files.writeString(directory.resolve(NodeFile.NAME), "#a comment\ncluster=c\nnode=n1\n");
        assertThat(open(DEFAULT_OPTIONS, "c")).isEqualTo(new NodeFile("c", "n1"));
    }

    @Test
    void rejectsDirectoryOfAnotherClusterOrNode() throws IOException {
        open(Map.of("node", "n1"), "c");
        assertThatThrownBy(() -> open(DEFAULT_OPTIONS, "d"))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("cluster c")
                .hasMessageContaining("zk.test:2181")
                .hasMessageContaining("cluster d");
        assertThatThrownBy(() -> open(Map.of("node", "n2"), "c"))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("belongs to node n1, not n2");
    }
}
