/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.server.DirectoryTrees;
import io.headrace.server.StartException;
import io.headrace.server.TestServer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Metadata that was restored from an older copy must never drive garbage collection. */
@Tag("long")
final class MetadataRollbackTest {
    @TempDir
    Path directory;

    @Test
    void nodeRejectsOlderZooKeeperDataAndChangesNothing() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.WITHOUT_INLINE_DATA)) {
            cluster.startEnsemble();
            cluster.startNode();
            cluster.createStream("s/a");
            cluster.writeAndFlush("s/a", 0, 100);
            cluster.stop();
            Path older = DirectoryTrees.copy(cluster.ensembleDirectory, directory.resolve("older"));
            cluster.startEnsemble();
            cluster.startNode();
            cluster.writeAndFlush("s/a", 100, 200);
            cluster.stop();
            Path current = DirectoryTrees.copy(cluster.ensembleDirectory, directory.resolve("current"));
            List<Path> stored = DirectoryTrees.files(cluster.tier2);

            DirectoryTrees.restore(older, cluster.ensembleDirectory);
            cluster.startEnsemble();
            // Repeated restarts by a supervisor must not make the stale metadata appear current.
            for (int attempt = 0; attempt < 10; attempt++) {
                assertThatThrownBy(cluster::startNode)
                        .isInstanceOf(StartException.class)
                        .hasMessageContainingAll("older than long-term storage", "cluster rebuild");
            }
            assertThat(DirectoryTrees.files(cluster.tier2)).isEqualTo(stored);

            cluster.stop();
            DirectoryTrees.restore(current, cluster.ensembleDirectory);
            cluster.startEnsemble();
            cluster.startNode();
            assertThat(cluster.expect(0, "read s/a")).isEqualTo(InProcessCluster.events(0, 200));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "journal, older than the checkpoints",
        "chunks, newer than the checkpoints",
        "tier2, is older than this data directory",
        "journal chunks, another copy of this data directory"
    })
    void singleServerRejectsPartiallyRestoredDirectory(String restored, String message) throws Exception {
        Path data = directory.resolve("data");
        TestServer.in(data).close();
        Path older = DirectoryTrees.copy(data, directory.resolve("older"));
        TestServer.in(data).close();
        for (String name : restored.split(" ", -1)) {
            DirectoryTrees.restore(older.resolve(name), data.resolve(name));
        }
        assertThatThrownBy(() -> TestServer.in(data).close())
                .isInstanceOf(StartException.class)
                .hasMessageContaining(message);
    }
}
