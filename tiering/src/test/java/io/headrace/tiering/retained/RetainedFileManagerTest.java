/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.retained.RetainedFileOptions.Space;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when retained files are freed, and when they must not be. */
class RetainedFileManagerTest extends RetainedStorageFixture {

    /** Returns a released file of 1,000 bytes, whose first three ranges of 100 bytes belong to chunk A. */
    private Path writeMostlyObsoleteFile() throws IOException {
        seal(write(create(A), 100, 100, 100));
        write(create(B), 700);
        delete(B);
        journal.release();
        return list("files").get(0);
    }

    private void assertProblem(String text) {
        assertThat(manager().problems().values()).singleElement().asString().contains(text);
    }

    @Test
    void freesFileOnceJournalAndChunksHaveReleasedIt() throws IOException {
        write(create(A), 300);
        delete(A);
        clean();
        write(create(B), 700);
        assertThat(manager().bytes()).isZero();

        journal.release();
        clean();
        assertThat(manager().bytes()).isEqualTo(1_000);
        assertThat(manager().obsoleteBytes()).isEqualTo(300);

        delete(B);
        clean();
        assertNothingIsRetained();
    }

    @Test
    void keepsFileUntilChunkDeletionHasSucceeded() throws IOException {
        write(create(A), 1_000);
        journal.release();

        assertThatThrownBy(() -> manager().delete(ChunkName.of(A), () -> {
                    throw new IOException("broken");
                }))
                .hasMessage("broken");
        clean();

        assertReads(A, 0, 1_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "truncated", "zeroed", "unreadable"})
    void freesNoOldFileUntilDamagedChunkIsRestored(String damage) throws IOException {
        Path file = writeMostlyObsoleteFile();
        Path chunk = root.resolve(A);
        byte[] intact = Files.readAllBytes(chunk);
        Files.delete(chunk);
        switch (damage) {
            case "truncated" -> replace(chunk, Arrays.copyOf(intact, 30));
            case "zeroed" -> replace(chunk, new byte[intact.length]);
            // Unlike permissions, a link to itself also stops the superuser.
            case "unreadable" -> Files.createSymbolicLink(chunk, chunk);
            default -> {}
        }
        restart();
        write(create("new.rec"), 1_000);

        assertThatThrownBy(this::compact).hasMessageContaining(A);
        assertProblem(A);
        assertThat(list("files")).containsExactly(file);

        replace(chunk, intact);
        compact();
        assertThat(manager().problems()).isEmpty();
        assertThat(file).doesNotExist();
        assertReads(A, 0, 300);
    }

    @Test
    void givesUpMissingChunkOnceItsMarkerIsDeleted() throws IOException {
        writeMostlyObsoleteFile();
        Path marker = list("chunks").get(0);
        assertThat(ByteBufUtil.hexDump(Files.readAllBytes(marker))).isEqualTo("000000000000012c" + "fffffffffffffed3");
        Files.delete(root.resolve(A));
        restart();
        clean();
        assertProblem(root.relativize(marker).toString());

        Files.delete(marker);
        compact();
        assertNothingIsRetained();
    }

    @Test
    void scansAllPagesWhileChunksAreDeleted() throws IOException {
        write(create("a.rec"), 100);
        write(create(B), 100);
        write(create("z/odd +%name.rec"), 800);
        for (int i = 0; i < 600; i++) {
            Files.createFile(root.resolve("m" + i + ".rec"));
        }
        journal.release();
        restart();
        manager().cleanOnce();
        manager().cleanOnce();

        delete("a.rec");
        delete(B);
        clean();

        assertThat(manager().problems()).isEmpty();
        assertThat(manager().obsoleteBytes()).isEqualTo(200);
        assertReads("z/odd +%name.rec", 0, 800);
    }

    @Test
    void copiesIntactRangesOfDamagedFile() throws IOException {
        Path file = writeMostlyObsoleteFile();
        replace(file, flip(Files.readAllBytes(file), 150));
        clean();
        assertProblem("intact data has been copied");

        Files.delete(file);
        clean();

        assertThat(manager().problems()).isEmpty();
        assertReads(A, 0, 100);
        assertReads(A, 200, 100);
        assertThatThrownBy(() -> assertReads(A, 0, 300))
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e -> assertThat(List.of(e.corruptRangeStart(), e.corruptRangeEnd()))
                                .containsExactly(100L, 200L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void resumesCleaningOnceDamageIsRepaired(boolean isInChunk) throws IOException {
        Path file = writeMostlyObsoleteFile();
        Path damaged = isInChunk ? root.resolve(A) : file;
        byte[] intact = Files.readAllBytes(damaged);
        replace(damaged, flip(intact, 30));
        assertThatThrownBy(this::compact)
                .hasMessageContainingAll(A, root.relativize(file).toString());
        assertThat(file).exists();

        replace(damaged, intact);
        compact();

        assertThat(file).doesNotExist();
        assertReads(A, 0, 300);
    }

    @Test
    void freesDamagedFileAsSoonAsNoChunkNeedsIt() throws IOException {
        Path file = writeMostlyObsoleteFile();
        replace(file, new byte[1_000]);
        clean();
        assertProblem(A);

        delete(A);
        clean();

        assertNothingIsRetained();
    }

    @Test
    void failsCompactionWithoutRoomToCopy() throws IOException {
        writeMostlyObsoleteFile();
        space = new Space(true, 299);

        assertThatThrownBy(this::compact).hasMessageContaining("no room");
        assertReads(A, 0, 300);
    }

    @Test
    void readsCopiesAndDeletesWithoutLock() throws IOException {
        Path file = writeMostlyObsoleteFile();
        ChunkStorages.Opened first = opened;
        opened = open(1, 1, Long.MAX_VALUE);
        try {
            assertThat(opened.retained()).isEmpty();
            assertReads(A, 0, 300);
            write(create("c.rec"), 1_000);
            delete(A);
            assertThat(list("files")).containsExactly(file);
        } finally {
            opened.storage().close();
            opened = first;
        }

        clean();
        assertNothingIsRetained();
        assertReads("c.rec", 0, 1_000);
    }

    @Test
    void usesStorageThatWasCopiedWithoutHardLinks() throws IOException {
        writeMostlyObsoleteFile();
        clean();
        write(create("c.rec"), 1_000);
        Path copy = directory.resolve("copy");
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(root.relativize(file)));
            }
        }
        root = copy;
        restart();

        // The copied file lacks this data, although the journal file is the same.
        write(create("d.rec"), 1_000);
        assertReads("c.rec", 0, 1_000);
        compact();

        assertReads(A, 0, 300);
        assertReads("c.rec", 0, 1_000);
        assertReads("d.rec", 0, 1_000);
    }

    @Test
    void servesConcurrentReadsWritesAndDeletionsWhileCleaning() throws Exception {
        space = new Space(true, Long.MAX_VALUE);
        Map<String, Integer> lengths = new ConcurrentHashMap<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Done>> writers = IntStream.range(0, 3)
                    .mapToObj(seed -> threads.submit(() -> writeAndDelete(seed, lengths)))
                    .toList();
            Future<?> reader = threads.submit(() -> {
                while (!writers.stream().allMatch(Future::isDone)) {
                    lengths.forEach((chunk, length) -> readUnlessDeleted(chunk, length, lengths));
                }
            });
            while (!reader.isDone()) {
                manager().cleanOnce();
                assertThat(manager().problems()).isEmpty();
            }
            reader.get();
            for (Future<Done> writer : writers) {
                writer.get();
            }
        } finally {
            threads.shutdownNow();
        }

        journal.release();
        clean();
        lengths.forEach((chunk, length) -> assertReads(chunk, 0, length));
        lengths.keySet().forEach(this::delete);
        clean();
        assertNothingIsRetained();
    }

    private Done writeAndDelete(int seed, Map<String, Integer> lengths) throws IOException {
        Random random = new Random(seed);
        List<String> chunks = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            ChunkWriter writer = create(seed + "/" + i + ".rec");
            for (int writes = 0; writes < 4; writes++) {
                LogRanges origin = new LogRanges("log");
                // The gap is obsolete, so the cleaner also copies data of open chunks.
                log(writer, 2_000, 1 + random.nextInt(10_000), origin);
                flush(writer, (int) origin.bytes(), origin);
                lengths.put(writer.chunk(), (int) writer.length());
                if (random.nextInt(5) == 0) {
                    journal.release();
                }
            }
            seal(writer);
            chunks.add(writer.chunk());
            if (chunks.size() > 2) {
                String victim = chunks.remove(random.nextInt(chunks.size()));
                lengths.remove(victim);
                delete(victim);
            }
        }
        return Done.DONE;
    }

    private void readUnlessDeleted(String chunk, int length, Map<String, Integer> lengths) {
        try {
            assertReads(chunk, 0, length);
        } catch (StorageException e) {
            if (lengths.containsKey(chunk)) {
                throw e;
            }
        }
    }

    private void assertNothingIsRetained() throws IOException {
        assertThat(manager().problems()).isEmpty();
        assertThat(manager().bytes()).isZero();
        for (String name : List.of("files", "chunks", "trash")) {
            assertThat(list(name)).as(name).isEmpty();
        }
    }
}
