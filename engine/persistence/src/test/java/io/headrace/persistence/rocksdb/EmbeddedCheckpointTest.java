/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Checkpoint;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageTraits;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EmbeddedCheckpointTest {
    private static final StorageTraits REPLICATED = new StorageTraits(true, 1, 1, true, false, true);

    @TempDir
    private Path directory;

    private ChunkStorage files;
    private CrashingChunkStorage storage;

    @BeforeEach
    void open() {
        files = ChunkStorages.open(directory.resolve("stored").toUri());
        storage = new CrashingChunkStorage(files, REPLICATED);
    }

    @AfterEach
    void close() {
        files.close();
    }

    private TestCheckpointOwner owner(long epoch) {
        var store = RocksCheckpointStore.withLocalCopies(
                directory.resolve("local-" + epoch), storage, RocksOptions.DEFAULT);
        return new TestCheckpointOwner(store, epoch);
    }

    /** Adds a row that LZ4 cannot compress, and takes a checkpoint. */
    private static Checkpoint save(TestCheckpointOwner owner, int frame, int rowBytes) {
        byte[] value = new byte[rowBytes];
        new Random(frame).nextBytes(value);
        owner.put(0, "row " + frame, Base64.getEncoder().encodeToString(value));
        owner.write();
        return owner.save(frame, "snapshot " + frame);
    }

    private Path fileOf(Checkpoint checkpoint) {
        return directory.resolve("stored").resolve(CheckpointUploader.manifestChunk(checkpoint));
    }

    private String[] storedNames() {
        return directory.resolve("stored/checkpoints/p-0").toFile().list();
    }

    @Test
    void storesAndRestoresSmallCheckpointWithOneTransfer() {
        try (TestCheckpointOwner first = owner(1);
                TestCheckpointOwner second = owner(2)) {
            first.restore(null);
            Checkpoint last = save(first, 1, 1_000);
            int before = storage.operations();
            for (int frame = 2; frame <= 11; frame++) {
                last = save(first, frame, 1_000);
            }
            assertThat(storage.operations() - before).isEqualTo(10);

            assertThat(second.restore(last)).isEqualTo("snapshot 11");
            assertThat(storage.operations() - before)
                    .as("with identity, length and read")
                    .isEqualTo(13);
            assertThat(second.allRows()).isEqualTo(first.allRows());
            assertThat(second.store.findDamagedFiles("p-0", second.store.discover("p-0", problem -> {})))
                    .isEmpty();
        }
    }

    @Test
    void uploadsLargeTableOnceInTwoCopies() {
        try (TestCheckpointOwner first = owner(1);
                TestCheckpointOwner second = owner(2)) {
            first.restore(null);
            save(first, 1, 150_000);
            save(first, 2, 100_000);
            Checkpoint last = save(first, 3, 10);

            assertThat(storedNames())
                    .containsOnly("1-1.manifest", "1-2.sst", "1-2.sst.copy", "1-3.manifest", "1-4.manifest");
            second.restore(last);
            assertThat(second.allRows()).isEqualTo(first.allRows());
        }
    }

    @Test
    void fallsBackToCheckpointInPreviousFormat() throws IOException {
        try (TestCheckpointOwner first = owner(1);
                TestCheckpointOwner second = owner(2)) {
            first.restore(null);
            first.store.setEmbedding(false);
            Checkpoint older = save(first, 1, 10);
            first.store.setEmbedding(true);
            Checkpoint newer = save(first, 2, 10);
            byte[] bytes = Files.readAllBytes(fileOf(newer));
            bytes[bytes.length - 10] ^= 1;
            Files.write(fileOf(newer), bytes);

            assertThat(second.recover(List.of(newer, older))).isEqualTo("snapshot 1");
            assertThat(first.store.verify("p-0", read -> {}).lost()).hasSize(1);
            assertThat(first.checkpoints.needsReplacement()).isTrue();
        }
    }

    @Test
    void replacesLostFallbackOfPreviousOwner() throws IOException {
        try (TestCheckpointOwner first = owner(1);
                TestCheckpointOwner second = owner(2)) {
            first.restore(null);
            Checkpoint older = save(first, 1, 10);
            Checkpoint newer = save(first, 2, 10);
            second.restore(newer);
            second.checkpoints.setFallback(older);
            Files.delete(fileOf(older));

            assertThat(second.store.verify("p-0", read -> {}).lost()).hasSize(1);
            assertThat(second.checkpoints.needsReplacement()).isTrue();

            second.published(List.of(save(second, 3, 10), newer), List.of(older));
            assertThat(second.store.verify("p-0", read -> {}).lost()).isEmpty();
            assertThat(second.checkpoints.needsReplacement()).isFalse();
            assertThat(storedNames()).hasSize(2);
        }
    }

    @Test
    void keepsSecondCopyOnUnreplicatedStorage() throws IOException {
        storage = new CrashingChunkStorage(files);
        try (TestCheckpointOwner owner = owner(1)) {
            owner.restore(null);
            Files.delete(fileOf(save(owner, 1, 10)));

            assertThat(owner.store.verify("p-0", read -> {}).repaired()).hasSize(1);
            assertThat(storedNames()).containsOnly("1-1.manifest", "1-1.manifest.copy");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reopensFromLocalCopyUnlessItIsCorrupt(boolean isCorrupt) throws IOException {
        TestCheckpointOwner first = owner(1);
        first.restore(null);
        Checkpoint checkpoint = save(first, 1, 10);
        first.checkpoints.close();
        if (isCorrupt) {
            for (File table : FileUtils.listFiles(
                    directory.resolve("local-1/checkpoints").toFile(), new String[] {"sst"}, true)) {
                Files.write(table.toPath(), new byte[1]);
            }
        } else {
            storage.hang();
        }

        try (TestCheckpointOwner second = new TestCheckpointOwner(first.store, 2)) {
            assertThat(second.restore(checkpoint)).isEqualTo("snapshot 1");
            assertThat(second.allRows()).containsOnlyKeys("0/row 1");
        }
    }
}
