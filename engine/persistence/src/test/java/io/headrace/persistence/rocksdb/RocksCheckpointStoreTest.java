/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.LogException;
import io.headrace.engine.state.LoadedRows;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RocksCheckpointStoreTest {
    @TempDir
    private Path directory;

    private Path local;
    private Path stored;
    private ChunkStorage storage;

    /** The checkpoints that the log descriptor would reference. */
    private List<Checkpoint> published = List.of();

    /** The expected rows, keyed by checkpoint frame. */
    private final Map<Long, Map<String, String>> rowsAt = new HashMap<>();

    @BeforeEach
    void open() {
        local = directory.resolve("local");
        stored = directory.resolve("stored");
        storage = ChunkStorages.open(stored.toUri());
    }

    @AfterEach
    void close() {
        storage.close();
    }

    private TestCheckpointOwner owner(long epoch) {
        return new TestCheckpointOwner(local, storage, epoch);
    }

    /** Takes a checkpoint and publishes it alongside the previous one. */
    private void checkpoint(TestCheckpointOwner owner, long frame) {
        Map<String, String> rows = owner.allRows();
        owner.write();
        Checkpoint saved = owner.save(frame, "snapshot " + frame);
        rowsAt.put(frame, rows);
        List<Checkpoint> kept = published.isEmpty() ? List.of(saved) : List.of(saved, published.get(0));
        List<Checkpoint> dropped =
                published.stream().filter(c -> !kept.contains(c)).toList();
        published = kept;
        owner.published(kept, dropped);
    }

    private void assertRecovered(TestCheckpointOwner owner, long frame) {
        assertThat(owner.recover(published)).isEqualTo("snapshot " + frame);
        assertThat(owner.allRows()).isEqualTo(rowsAt.get(frame));
    }

    private static void applyRandomUpdates(TestCheckpointOwner owner, Random random, int count) {
        for (int i = 0; i < count; i++) {
            String key = "k" + random.nextInt(200);
            if (random.nextInt(4) == 0) {
                owner.remove(random.nextInt(TestCheckpointOwner.MAPS), key);
            } else {
                owner.put(random.nextInt(TestCheckpointOwner.MAPS), key, "v" + random.nextInt());
            }
        }
    }

    private List<Path> chunkFiles() {
        return files(stored.resolve("checkpoints"));
    }

    private static List<Path> files(Path root) {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void restoresRowsAndSnapshot() {
        try (TestCheckpointOwner first = owner(1)) {
            assertThat(first.restore(null)).isEmpty();
            applyRandomUpdates(first, new Random(1), 500);
            checkpoint(first, 10);
            first.put(0, "later", "lost");
            first.write();
        }
        try (TestCheckpointOwner second = owner(2)) {
            assertRecovered(second, 10);
        }
        DatabaseDirectoryManager.delete(local);
        try (TestCheckpointOwner third = owner(3)) {
            assertRecovered(third, 10);
            third.state.drop(1);
            checkpoint(third, 20);
        }
        try (TestCheckpointOwner fourth = owner(4)) {
            assertRecovered(fourth, 20);
            assertThat(fourth.get(1, "k1")).isNull();
        }
    }

    @Test
    void writesRowsWhileOtherPartitionsAreRestoring() {
        CrashingChunkStorage chunks = new CrashingChunkStorage(storage);
        try (TestCheckpointOwner owner = new TestCheckpointOwner(local, chunks, 1)) {
            owner.restore(null);
            owner.put(0, "a", "1");
            checkpoint(owner, 10);
            chunks.hang();
            owner.restoreOthers(5, published.get(0));
            owner.put(0, "b", "2");
            owner.write();
            assertThat(owner.allRows()).hasSize(2);
        }
    }

    @Test
    void loadsUncachedRowsAsynchronously() {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            for (int i = 0; i < 3000; i++) {
                first.put(i % TestCheckpointOwner.MAPS, "k" + i, "v" + i);
            }
            checkpoint(first, 10);
        }
        try (TestCheckpointOwner second = owner(2)) {
            second.restore(published.get(0));
            assertThat(second.get(0, "k0")).isEqualTo("v0");
            assertThat(second.misses).isPositive();
            int misses = second.misses;
            assertThat(second.get(0, "k0")).isEqualTo("v0");
            assertThat(second.misses).as("row is now cached").isEqualTo(misses);
            assertThat(second.get(0, "none")).isNull();
            assertRecovered(second, 10);
        }
    }

    @Test
    void scansPastManyDeletedRows() {
        try (TestCheckpointOwner owner = owner(1)) {
            owner.restore(null);
            owner.put(0, "a", "1");
            owner.put(0, "z", "2");
            for (int i = 0; i < 20_000; i++) {
                owner.put(0, "removed " + i, "");
            }
            owner.write();
            for (int i = 0; i < 20_000; i++) {
                owner.remove(0, "removed " + i);
            }
            owner.write();
            assertThat(owner.allRows()).containsOnlyKeys("0/a", "0/z");
        }
    }

    @Test
    void splitsLongInMemoryScanAcrossTurns() {
        int rows = 20 * LoadedRows.MAX_RANGE_ROWS;
        try (TestCheckpointOwner owner = owner(1)) {
            owner.restore(null);
            for (int i = 0; i < rows; i++) {
                owner.put(0, "k" + i, "v" + i);
            }
            owner.write();
            assertThat(owner.allRows()).hasSize(rows);
            for (int i = 0; i < rows; i++) {
                owner.remove(0, "k" + i);
            }
            int misses = owner.misses;
            assertThat(owner.allRows()).isEmpty();
            assertThat(owner.misses - misses).isBetween(4, 10);
        }
    }

    @Test
    void uploadsEachTableFileOnlyOnce() {
        try (TestCheckpointOwner first = owner(1).withSeparateFiles()) {
            first.restore(null);
            applyRandomUpdates(first, new Random(1), 1000);
            checkpoint(first, 10);
            first.put(0, "one", "more");
            checkpoint(first, 20);
            first.save(21, "waits for pending deletions");
        }
        assertThat(chunkFiles().stream().filter(file -> file.toString().endsWith(".sst")))
                .hasSize(2);
    }

    @Test
    void deletesOtherChunksWhenOneDeletionFails() {
        CrashingChunkStorage chunks = new CrashingChunkStorage(storage);
        try (TestCheckpointOwner owner = new TestCheckpointOwner(local, chunks, 1).withSeparateFiles()) {
            owner.restore(null);
            owner.put(0, "a", "1");
            checkpoint(owner, 10);
            chunks.failDeletionOf(manifest(published.get(0)));
            for (long frame = 20; frame <= 50; frame += 10) {
                checkpoint(owner, frame);
            }
            owner.save(51, "waits for pending deletions");
        }
        assertThat(chunkFiles().stream().filter(file -> file.toString().endsWith(".manifest")))
                .as("manifests: one undeletable, two published, one unpublished")
                .hasSize(4);
    }

    /** Returns the name of a checkpoint's manifest chunk. */
    private static String manifest(Checkpoint checkpoint) {
        return checkpoint.location().split(":", 2)[1];
    }

    @Test
    void ignoresCorruptLocalFilesOnRestore() throws IOException {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            applyRandomUpdates(first, new Random(1), 1000);
            checkpoint(first, 10);
        }
        for (Path file : files(local)) {
            byte[] bytes = Files.readAllBytes(file);
            if (bytes.length > 0) {
                bytes[bytes.length / 2] ^= 1;
            }
            Files.delete(file);
            Files.write(file, bytes);
        }
        Files.writeString(local.resolve("p-0").resolve("not ours"), "what is this?");
        try (TestCheckpointOwner second = owner(2)) {
            assertRecovered(second, 10);
        }
    }

    /** A LOCAL failure causes the partition to fail over to another node. */
    @Test
    void reportsCorruptLocalRowsAsLocalFailure() throws IOException {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            applyRandomUpdates(first, new Random(1), 1000);
            checkpoint(first, 10);
        }
        try (TestCheckpointOwner second = owner(2)) {
            second.restore(published.get(0));
            for (Path file : files(local)) {
                if (file.toString().endsWith(".sst")) {
                    Files.write(file, new byte[(int) Files.size(file) / 2], StandardOpenOption.WRITE);
                }
            }
            assertFails(LogException.Kind.LOCAL, second::allRows);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {".sst", "MANIFEST"})
    void doesNotCheckpointCorruptLocalFiles(String kind) throws IOException {
        CrashingChunkStorage chunks = new CrashingChunkStorage(storage);
        try (TestCheckpointOwner first = new TestCheckpointOwner(local, chunks, 1)) {
            first.restore(null);
            first.put(0, "a", "1");
            checkpoint(first, 10);
            List<Path> before = files(local.resolve("p-0/rows-1-1"));
            applyRandomUpdates(first, new Random(1), 1000);
            first.write();
            chunks.setOutOfMemory(true);
            assertFails(LogException.Kind.UNAVAILABLE, () -> first.save(11, "flushed, but not stored"));
            chunks.setOutOfMemory(false);
            for (Path file : files(local.resolve("p-0/rows-1-1"))) {
                boolean isStored = kind.equals(".sst") && before.contains(file);
                if (CheckpointChunkStore.fileName(file).contains(kind) && !isStored) {
                    byte[] bytes = Files.readAllBytes(file);
                    bytes[10] ^= 1;
                    Files.write(file, bytes, StandardOpenOption.WRITE);
                }
            }
            assertFails(LogException.Kind.LOCAL, () -> first.save(12, "never stored"));
            assertFails(LogException.Kind.CORRUPT, first::write);
        }
        try (TestCheckpointOwner second = owner(2)) {
            assertRecovered(second, 10);
            checkpoint(second, 20);
        }
    }

    @Test
    void reportsCorruptFileAndFallsBackToOlderCheckpoint() throws IOException {
        try (TestCheckpointOwner first = owner(1).withSeparateFiles()) {
            first.restore(null);
            applyRandomUpdates(first, new Random(1), 300);
            checkpoint(first, 10);
        }
        List<Path> older = chunkFiles();
        try (TestCheckpointOwner second = owner(2).withSeparateFiles()) {
            second.restore(published.get(0));
            applyRandomUpdates(second, new Random(2), 300);
            checkpoint(second, 20);
        }
        // Delete the second copies to simulate a checkpoint written by version 0.1.0.
        for (Path copy : chunkFiles()) {
            if (copy.toString().endsWith(StoredFile.COPY_SUFFIX)) {
                Files.delete(copy);
            }
        }
        long epoch = 3;
        for (Path file : chunkFiles()) {
            if (older.contains(file)) {
                continue;
            }
            byte[] original = Files.readAllBytes(file);
            byte[] changed = original.clone();
            changed[changed.length / 2] ^= 1;
            Files.delete(file);
            assertCorrupt(epoch++, file);
            Files.write(file, changed);
            assertCorrupt(epoch++, file);
            Files.write(file, Arrays.copyOf(original, original.length / 2));
            assertCorrupt(epoch++, file);
            Files.write(file, original);
        }
        assertThat(epoch).as("every file type was corrupted").isGreaterThanOrEqualTo(3 + 9);
        try (TestCheckpointOwner last = owner(epoch).withSeparateFiles()) {
            assertRecovered(last, 20);
        }
    }

    private void assertCorrupt(long epoch, Path file) {
        DatabaseDirectoryManager.delete(local);
        try (TestCheckpointOwner owner = owner(epoch)) {
            assertThatThrownBy(() -> owner.restore(published.get(0)))
                    .isInstanceOfSatisfying(
                            LogException.class,
                            failure -> assertThat(failure.kind()).isEqualTo(LogException.Kind.CORRUPT))
                    .hasMessageContaining(CheckpointChunkStore.fileName(file));
            assertThat(owner.recover(published)).isEqualTo("snapshot 10");
            assertThat(owner.allRows()).isEqualTo(rowsAt.get(10L));
        }
    }

    @Test
    void replacesCorruptCheckpointAfterFallback() throws IOException {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            first.put(0, "a", "1");
            checkpoint(first, 10);
            first.put(0, "b", "2");
            checkpoint(first, 20);
        }
        Files.delete(stored.resolve(manifest(published.get(0))));
        Files.delete(stored.resolve(manifest(published.get(0)) + StoredFile.COPY_SUFFIX));
        try (TestCheckpointOwner second = owner(2)) {
            Checkpoint good = published.get(1);
            assertThat(second.recover(published)).isEqualTo("snapshot 10");
            second.put(0, "b", "again");
            published = List.of(good);
            checkpoint(second, 30);
            assertThat(published).hasSize(2).contains(good);
        }
        try (TestCheckpointOwner third = owner(3)) {
            assertRecovered(third, 30);
            assertThat(third.restore(published.get(1))).isEqualTo("snapshot 10");
        }
    }

    @Test
    void rejectsCheckpointFromDifferentStorage() {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            first.put(0, "a", "1");
            checkpoint(first, 10);
        }
        try (ChunkStorage other = ChunkStorages.open(directory.resolve("other").toUri());
                TestCheckpointOwner second = new TestCheckpointOwner(local, other, 2)) {
            assertThatThrownBy(() -> second.recover(published))
                    .isInstanceOf(LogException.class)
                    .hasMessageContaining("check the configured directory or bucket");
        }
    }

    @Test
    void keepsSuccessorDatabaseWhenStaleOwnerRestores() {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            applyRandomUpdates(first, new Random(1), 300);
            checkpoint(first, 10);
        }
        try (TestCheckpointOwner old = owner(2);
                TestCheckpointOwner successor = owner(3)) {
            assertRecovered(successor, 10);
            assertRecovered(old, 10);
            applyRandomUpdates(successor, new Random(2), 300);
            checkpoint(successor, 20);
        }
        try (TestCheckpointOwner next = owner(4)) {
            assertRecovered(next, 20);
        }
    }

    @Test
    void reportsDatabaseAsCorruptAfterWriteFailure() {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            applyRandomUpdates(first, new Random(1), 300);
            checkpoint(first, 10);
            first.put(0, "later", "lost");
            first.write();
            DatabaseDirectoryManager.delete(local);
            assertFails(LogException.Kind.LOCAL, () -> first.save(11, "never stored"));
            for (int i = 0; i < 3; i++) {
                assertThatThrownBy(first::write)
                        .isInstanceOfSatisfying(
                                LogException.class,
                                failure -> assertThat(failure.kind()).isEqualTo(LogException.Kind.CORRUPT));
            }
        }
        try (TestCheckpointOwner second = owner(2)) {
            assertRecovered(second, 10);
            second.put(0, "more", "1");
            checkpoint(second, 20);
        }
    }

    /** Requires root to mount a tmpfs. */
    @Test
    @Tag("long")
    void resumesWritesAfterDiskSpaceIsFreed() throws Exception {
        Path disk = Files.createDirectory(directory.resolve("disk"));
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", disk.toString()), "mounting requires root");
        try (TestCheckpointOwner owner = new TestCheckpointOwner(disk.resolve("local"), storage, 1)) {
            owner.restore(null);
            owner.put(0, "a", "1");
            checkpoint(owner, 10);
            Path other = disk.resolve("other");
            assertThatThrownBy(() -> Files.write(other, new byte[64 << 20])).isInstanceOf(IOException.class);
            owner.put(0, "b", "x".repeat(1 << 20));
            owner.write();
            assertFails(LogException.Kind.LOCAL, () -> owner.save(11, "never stored"));
            Files.delete(other);
            long start = System.nanoTime();
            boolean written = false;
            while (!written) {
                try {
                    owner.write();
                    written = true;
                } catch (LogException e) {
                    assertThat(e.kind()).isEqualTo(LogException.Kind.LOCAL);
                    assertThat(System.nanoTime() - start).isLessThan(HANG_NANOS);
                }
            }
            checkpoint(owner, 20);
        } finally {
            // Unmount lazily: the RocksDB library may have been loaded from this mount and stays mapped until the
            // process exits.
            assertThat(run("umount", "--lazy", disk.toString())).isTrue();
        }
        try (TestCheckpointOwner next = owner(2)) {
            assertRecovered(next, 20);
        }
    }

    /** Requires root to mount a tmpfs. */
    @Test
    void deletesStaleFilesToRestoreOnFullDisk() throws Exception {
        try (TestCheckpointOwner first = owner(1)) {
            first.restore(null);
            first.put(0, "a", "1");
            checkpoint(first, 10);
        }
        Path disk = Files.createDirectory(directory.resolve("disk"));
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", disk.toString()), "mounting requires root");
        try (TestCheckpointOwner second = new TestCheckpointOwner(disk, storage, 2)) {
            Path outdated =
                    Files.createDirectories(disk.resolve("p-0/rows-1-1")).resolve("000099.sst");
            assertThatThrownBy(() -> Files.write(outdated, new byte[65 << 20])).isInstanceOf(IOException.class);
            assertFails(LogException.Kind.LOCAL, () -> second.restore(published.get(0)));
            assertThat(files(disk.resolve("p-0"))).isEmpty();
            assertRecovered(second, 10);
        } finally {
            assertThat(run("umount", "--lazy", disk.toString())).isTrue();
        }
    }

    /**
     * Requires root to mount a tmpfs. Exhausting the inodes makes directory creation fail, as it would on a full disk.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletesStaleFilesWhenDirectoryCreationFails(boolean hasCheckpoint) throws Exception {
        if (hasCheckpoint) {
            try (TestCheckpointOwner first = owner(1)) {
                first.restore(null);
                first.put(0, "a", "1");
                checkpoint(first, 10);
            }
        }
        Path disk = Files.createDirectory(directory.resolve("disk"));
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "nr_inodes=100", "tmpfs", disk.toString()), "mounting requires root");
        try (TestCheckpointOwner second = new TestCheckpointOwner(disk, storage, 2)) {
            Path outdated = Files.createDirectories(disk.resolve("p-0/rows-1-1"));
            assertThatThrownBy(() -> {
                        for (int i = 100; i < 200; i++) {
                            Files.createFile(outdated.resolve("000" + i + ".sst"));
                        }
                    })
                    .isInstanceOf(IOException.class);
            assertFails(LogException.Kind.LOCAL, () -> second.restore(hasCheckpoint ? published.get(0) : null));
            if (hasCheckpoint) {
                assertRecovered(second, 10);
            } else {
                second.restore(null);
            }
        } finally {
            assertThat(run("umount", "--lazy", disk.toString())).isTrue();
        }
    }

    private static boolean run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        return process.waitFor(HANG_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0;
    }

    @Test
    void allowsRetryAfterOutOfMemoryError() {
        CrashingChunkStorage chunks = new CrashingChunkStorage(storage);
        try (TestCheckpointOwner first = new TestCheckpointOwner(local, chunks, 1)) {
            first.restore(null);
            first.put(0, "a", "1");
            chunks.setOutOfMemory(true);
            assertFails(LogException.Kind.UNAVAILABLE, () -> first.save(5, "never stored"));
            chunks.setOutOfMemory(false);
            checkpoint(first, 10);
        }
        try (TestCheckpointOwner second = new TestCheckpointOwner(local, chunks, 2)) {
            chunks.setOutOfMemory(true);
            assertFails(LogException.Kind.UNAVAILABLE, () -> second.recover(published));
            chunks.setOutOfMemory(false);
            assertRecovered(second, 10);
        }
    }

    private static void assertFails(LogException.Kind kind, ThrowableAssert.ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        LogException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(kind));
    }

    /**
     * Crashes at each storage operation, both before and after it takes effect. The next owner must recover a
     * consistent state.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void recoversOldOrNewCheckpointAfterCrashAtAnyPoint(boolean embeds) throws IOException {
        int operations = runWithCrashAt(Integer.MAX_VALUE, false, embeds);
        assertThat(operations).isGreaterThan(embeds ? 10 : 20);
        for (int last = 0; last < operations; last++) {
            runWithCrashAt(last, false, embeds);
            runWithCrashAt(last, true, embeds);
        }
    }

    private int runWithCrashAt(int last, boolean lastTakesEffect, boolean embeds) throws IOException {
        close();
        DatabaseDirectoryManager.delete(directory);
        Files.createDirectories(directory);
        open();
        published = List.of();
        rowsAt.clear();
        Random random = new Random(last);
        CrashingChunkStorage crashing = new CrashingChunkStorage(storage);
        crashing.crashAt(last, lastTakesEffect);
        String scenario = "crash at operation " + last + (lastTakesEffect ? ", applied" : ", not applied");
        try (TestCheckpointOwner first = new TestCheckpointOwner(local, crashing, 1)) {
            first.store.setEmbedding(embeds);
            first.restore(null);
            for (long frame = 10; frame <= 40; frame += 10) {
                applyRandomUpdates(first, random, 100);
                checkpoint(first, frame);
            }
            first.save(41, "never published");
            // Compaction timing is nondeterministic, so with fewer table files to upload the crash point may not be
            // reached.
            assertThat(crashing.hasCrashed()).as(scenario).isFalse();
        } catch (LogException e) {
            assertThat(crashing.hasCrashed()).as(scenario).isTrue();
        }
        if (random.nextBoolean()) {
            DatabaseDirectoryManager.delete(local);
        }
        try (TestCheckpointOwner second = owner(2)) {
            assertThat(second.recover(published)).as(scenario).isEqualTo(snapshot(published));
            assertThat(second.allRows()).as(scenario).isEqualTo(rows(published));
            applyRandomUpdates(second, random, 100);
            checkpoint(second, 50);
            checkpoint(second, 60);
            second.save(61, "waits for pending deletions");
        }
        assertThat(chunkFiles().stream()
                        .map(CheckpointChunkStore::fileName)
                        .filter(name -> name.startsWith("1-") && !name.contains(".sst")))
                .as(scenario)
                .isEmpty();
        DatabaseDirectoryManager.delete(local);
        try (TestCheckpointOwner third = owner(3)) {
            assertRecovered(third, 60);
        }
        return crashing.operations();
    }

    private static String snapshot(List<Checkpoint> published) {
        return published.isEmpty() ? "" : "snapshot " + published.get(0).frame();
    }

    private @Nullable Map<String, String> rows(List<Checkpoint> published) {
        return published.isEmpty() ? Map.of() : rowsAt.get(published.get(0).frame());
    }

    @Test
    @Tag("long")
    void keepsManifestSizeIndependentOfNumberOfCheckpoints() {
        int checkpoints = 50;
        try (TestCheckpointOwner first = owner(1).withSeparateFiles()) {
            first.restore(null);
            for (int frame = 1; frame <= checkpoints; frame++) {
                first.put(0, "key", "value " + frame);
                checkpoint(first, frame);
            }
        }
        assertThat(chunkFiles())
                .allSatisfy(file ->
                        assertThat(file.toFile().length()).as("%s", file).isLessThan(8 << 10));
        DatabaseDirectoryManager.delete(local);
        try (TestCheckpointOwner second = owner(2).withSeparateFiles()) {
            assertRecovered(second, checkpoints);
        }
    }
}
