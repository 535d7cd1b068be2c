/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Checkpoint;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class CheckpointRedundancyTest {
    @TempDir
    private Path directory;

    private ChunkStorage storage;

    private enum Corruption {
        FLIPPED,
        TRUNCATED,
        MISSING;

        void apply(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            switch (this) {
                case FLIPPED -> Files.write(file, bytes);
                case TRUNCATED -> Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
                case MISSING -> Files.delete(file);
            }
        }
    }

    @BeforeEach
    void open() {
        storage = ChunkStorages.open(directory.resolve("stored").toUri());
    }

    @AfterEach
    void close() {
        storage.close();
    }

    /** Creates an owner with a separate local directory, so that it must download all files. */
    private TestCheckpointOwner owner(long epoch) {
        return new TestCheckpointOwner(directory.resolve("local-" + epoch), storage, epoch).withSeparateFiles();
    }

    private static Checkpoint firstCheckpoint(TestCheckpointOwner owner) {
        owner.restore(null);
        owner.put(0, "key", "value");
        owner.write();
        return owner.save(10, "snapshot");
    }

    private List<Path> storedFiles() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("stored/checkpoints/p-0"))) {
            return files.sorted().toList();
        }
    }

    @ParameterizedTest
    @EnumSource
    void restoresWithAnySingleFileCorrupt(Corruption corruption) throws IOException {
        Checkpoint checkpoint;
        try (TestCheckpointOwner first = owner(1)) {
            checkpoint = firstCheckpoint(first);
        }
        long epoch = 2;
        for (Path file : storedFiles()) {
            byte[] intact = Files.readAllBytes(file);
            corruption.apply(file);
            try (TestCheckpointOwner next = owner(epoch++)) {
                assertThat(next.restore(checkpoint)).isEqualTo("snapshot");
                assertThat(next.get(0, "key")).isEqualTo("value");
            }
            Files.write(file, intact);
        }
    }

    @ParameterizedTest
    @EnumSource
    void repairsEachFileFromItsOtherCopy(Corruption corruption) throws IOException {
        try (TestCheckpointOwner owner = owner(1)) {
            firstCheckpoint(owner);
            assertThat(storedFiles()).hasSize(6);
            for (Path file : storedFiles()) {
                byte[] intact = Files.readAllBytes(file);
                corruption.apply(file);
                CheckpointVerification result = owner.store.verify("p-0", bytes -> {});
                assertThat(result.repaired()).containsExactly("checkpoints/p-0/" + file.getFileName());
                assertThat(result.lost()).isEmpty();
                assertThat(file).hasBinaryContent(intact);
            }
        }
    }

    @Test
    void uploadsTableAgainWhenBothCopiesAreCorrupt() throws IOException {
        Checkpoint replacement;
        try (TestCheckpointOwner owner = owner(1)) {
            Checkpoint corrupt = firstCheckpoint(owner);
            for (Path file : storedFiles()) {
                Corruption.FLIPPED.apply(file);
            }
            assertThat(owner.store.verify("p-0", bytes -> {}).lost()).hasSize(3);
            assertThat(owner.store.lostFiles().get("p-0")).hasSize(3);
            assertThat(owner.checkpoints.needsReplacement()).isTrue();

            replacement = owner.save(11, "snapshot");
            owner.published(List.of(replacement), List.of(corrupt));
            assertThat(owner.store.verify("p-0", bytes -> {}).lost()).isEmpty();
            assertThat(owner.checkpoints.needsReplacement()).isFalse();
        }
        try (TestCheckpointOwner next = owner(2)) {
            next.restore(replacement);
            assertThat(next.get(0, "key")).isEqualTo("value");
        }
    }
}
