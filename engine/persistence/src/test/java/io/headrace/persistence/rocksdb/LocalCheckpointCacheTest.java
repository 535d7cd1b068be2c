/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Checkpoint;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalCheckpointCacheTest {
    @TempDir
    Path directory;

    private ChunkStorage files;
    private CrashingChunkStorage storage;
    private TestCheckpointOwner owner;
    private Checkpoint checkpoint;

    /** Takes a checkpoint with one row, loses a later row, and starts the next owner in the same process. */
    @BeforeEach
    void setUp() {
        files = ChunkStorages.open(directory.resolve("stored").toUri());
        storage = new CrashingChunkStorage(files);
        var first = new TestCheckpointOwner(
                        RocksCheckpointStore.withLocalCopies(directory.resolve("local"), storage, RocksOptions.DEFAULT),
                        1)
                .withSeparateFiles();
        first.restore(null);
        first.put(0, "a", "1");
        first.write();
        checkpoint = first.save(10, "snapshot");
        first.put(0, "unpublished", "2");
        first.write();
        first.save(20, "unpublished");
        first.checkpoints.close();
        owner = new TestCheckpointOwner(first.store, 2);
    }

    @AfterEach
    void tearDown() {
        owner.close();
        files.close();
    }

    private void assertRestores(TestCheckpointOwner target, Checkpoint source) {
        assertThat(target.restore(source)).isEqualTo("snapshot");
        assertThat(target.allRows()).isEqualTo(Map.of("0/a", "1"));
    }

    @Test
    void reopensWhileOtherRestoresWaitForHungStorage() {
        storage.hang();
        owner.restoreOthers(8, new Checkpoint("storage:other", 1));

        assertRestores(owner, checkpoint);
        assertThat(owner.store.cachedPartitions()).containsExactly("p-0");
    }

    @Test
    void downloadsCorruptLocalFiles() throws IOException {
        for (File file :
                FileUtils.listFiles(directory.resolve("local/checkpoints").toFile(), null, true)) {
            Files.write(file.toPath(), new byte[(int) file.length()]);
        }
        assertRestores(owner, checkpoint);
    }

    @Test
    void uploadsFilesThatStorageHasLostAndKeepsOnlyLatestCheckpoint() throws IOException {
        DatabaseDirectoryManager.delete(directory.resolve("stored/checkpoints"));
        assertRestores(owner, checkpoint);
        Checkpoint next = owner.save(30, "snapshot");
        owner.published(List.of(next, checkpoint), List.of());

        eventually(() -> directory.resolve("local/checkpoints").toFile().list().length == 1);
        try (TestCheckpointOwner elsewhere = new TestCheckpointOwner(directory.resolve("elsewhere"), files, 3)) {
            assertRestores(elsewhere, next);
        }
    }

    private void restart() {
        owner.close();
        owner = new TestCheckpointOwner(
                RocksCheckpointStore.withLocalCopies(directory.resolve("local"), storage, RocksOptions.DEFAULT), 3);
    }

    @Test
    void restoresAfterRestartAndRequestsReplacementOfLostCheckpoint() {
        DatabaseDirectoryManager.delete(directory.resolve("stored/checkpoints"));
        restart();

        assertRestores(owner, checkpoint);
        eventually(owner.checkpoints::needsReplacement);
    }

    @Test
    void keepsPreviousCheckpointIfNewerOneIsLost() {
        DatabaseDirectoryManager.delete(directory.resolve("stored/checkpoints"));
        Checkpoint newer = new Checkpoint(checkpoint.location().replace("/1-", "/2-"), 30);

        assertThat(owner.recover(List.of(newer, checkpoint))).isEqualTo("snapshot");
    }

    @Test
    void rejectsOutdatedCheckpoint() {
        restart();

        assertThatThrownBy(
                        () -> owner.restore(new Checkpoint(checkpoint.location().replace("/1-", "/2-"), 10)))
                .hasMessageContaining("corrupt or missing");
        assertThat(owner.store.cachedPartitions()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"location", "manifest", "snapshot", ".sst"})
    void rejectsCorruptCheckpointAfterRestart(String corrupt) throws IOException {
        DatabaseDirectoryManager.delete(directory.resolve("stored/checkpoints"));
        for (File file : FileUtils.listFiles(directory.resolve("local").toFile(), null, true)) {
            if (file.getName().endsWith(corrupt)) {
                byte[] bytes = Files.readAllBytes(file.toPath());
                // A table file has a varying number of hard links, and flipping a bit twice would repair it.
                bytes[bytes.length / 2]++;
                Files.write(file.toPath(), bytes);
            }
        }
        restart();

        assertThatThrownBy(() -> owner.restore(checkpoint)).hasMessageContaining("corrupt or missing");
    }
}
