/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.TieredPartition.FIRST;
import static io.headrace.engine.segments.TieredPartition.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a partition whose chunk files are corrupted or deleted and then restored. */
class ChunkDamageTest {
    private static final int APPEND_BYTES = 100_000;

    @TempDir
    Path directory;

    private ChunkStorage storage;
    private TieredPartition partition;
    private Path file;
    private byte[] backup;

    /** Writes one chunk in five flushes, and one chunk for a second segment. */
    @BeforeEach
    void writeChunks() throws IOException {
        storage = ChunkStorages.open(directory.toUri());
        partition = TieredPartition.inLockstep(storage, TieredPartition.OPTIONS);
        partition.openBoth();
        for (int i = 0; i < 5; i++) {
            flush(FIRST, APPEND_BYTES);
        }
        file = files().get(0);
        flush(SECOND, 5 * APPEND_BYTES);
        partition.crash();
        backup = Files.readAllBytes(file);
    }

    @AfterEach
    void close() {
        partition.close();
        storage.close();
    }

    private void flush(String segment, int bytes) {
        partition.append(segment, bytes);
        partition.status = TierStatus.NEW;
        partition.awaitFlushed();
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(path -> path.toString().endsWith(".rec")).sorted().toList();
        }
    }

    private void replace(byte[] content) throws IOException {
        Files.deleteIfExists(file);
        Files.write(file, content);
    }

    private void flipBitOfSecondFlush() throws IOException {
        byte[] content = backup.clone();
        content[APPEND_BYTES + 500] ^= 8;
        replace(content);
    }

    /** Reads intact data from the start until a read fails. */
    private DamagedRange readUntilDamage() {
        int at = 0;
        while (true) {
            SegmentsTestRig.ReplyCaptor result =
                    partition.execute(new SegmentCommand.Read(FIRST, at, 1 << 20, SegmentsTestRig.CONNECTION));
            if (result.reply instanceof SegmentReply.Damaged damaged) {
                assertThat(damaged.range().from()).isEqualTo(at);
                return damaged.range();
            }
            byte[] data = Objects.requireNonNull(result.data);
            assertThat(Arrays.mismatch(data, Arrays.copyOfRange(partition.expected(FIRST), at, at + data.length)))
                    .isEqualTo(-1);
            at += data.length;
        }
    }

    private List<DamagedRange> listDamage() {
        return ((SegmentReply.DamageList)
                        Objects.requireNonNull(partition.execute(new SegmentCommand.ListDamage()).reply))
                .ranges();
    }

    /** Verifies the partition and returns the number of intact bytes. */
    private long verify() {
        partition.awaitFlushed();
        long intact = 0;
        SegmentReply.Verified step = new SegmentReply.Verified(0, 0, 0, 0, 0);
        do {
            step = (SegmentReply.Verified) Objects.requireNonNull(
                    partition.execute(new SegmentCommand.Verify(step.segmentId(), step.offset())).reply);
            intact += step.intactBytes();
        } while (step.segmentId() != 0);
        return intact;
    }

    @ParameterizedTest
    @CsvSource({
        "flip, 100000, 200000",
        "truncate, 300000, 500000",
        "empty, 0, 500000",
        "delete, 0, 500000",
        "swap, 0, 500000"
    })
    void failsOnlyDamagedRangeUntilChunkIsRestored(String fault, int from, int to) throws IOException {
        switch (fault) {
            case "flip" -> flipBitOfSecondFlush();
            case "truncate" -> replace(Arrays.copyOf(backup, 350_000));
            case "empty" -> replace(new byte[0]);
            case "swap" -> replace(Files.readAllBytes(files().get(1)));
            default -> Files.delete(file);
        }

        DamagedRange range = readUntilDamage();
        assertThat(range.from()).isEqualTo(from);
        assertThat(range.to()).isEqualTo(to);
        assertThat(range.cause()).contains(file.getFileName().toString());
        partition.assertContents(FIRST, to);
        partition.assertContents(SECOND, 0);
        assertThat(readUntilDamage()).isEqualTo(range);
        assertThat(verify()).isEqualTo(10 * APPEND_BYTES - (to - from));
        assertThat(listDamage()).containsExactly(range);

        replace(backup);
        partition.assertContents(FIRST, 0);
        assertThat(verify()).isEqualTo(10 * APPEND_BYTES);
        assertThat(listDamage()).isEmpty();
    }

    @Test
    void skipSurvivesCrashAndDoesNotExtendToNewDamage() throws IOException {
        flipBitOfSecondFlush();
        verify();
        assertThat(partition.execute(new SegmentCommand.SkipDamage(FIRST, 0, APPEND_BYTES)).reply)
                .isInstanceOf(SegmentReply.BadArgument.class);
        partition.execute(new SegmentCommand.SkipDamage(FIRST, APPEND_BYTES, 2 * APPEND_BYTES));
        partition.crash();
        assertThat(readUntilDamage().skipped()).isTrue();
        assertThat(readUntilDamage().resumeOffset() % APPEND_BYTES).isZero();

        Files.delete(file);
        verify();
        assertThat(listDamage()).extracting(DamagedRange::skipped).containsExactly(false, true, false);

        partition.execute(new SegmentCommand.Truncate(FIRST, 3 * APPEND_BYTES));
        assertThat(listDamage()).extracting(DamagedRange::from).containsExactly(3L * APPEND_BYTES);
        partition.execute(new SegmentCommand.Delete(FIRST));
        assertThat(listDamage()).isEmpty();
    }

    @Test
    void retriesWhileStorageIsUnmounted(@TempDir Path elsewhere) throws IOException {
        partition.awaitFlushed();
        Path moved = Files.move(directory, elsewhere.resolve("away"));
        SegmentsTestRig.ReplyCaptor read =
                partition.submit(new SegmentCommand.Read(FIRST, 0, 10, SegmentsTestRig.CONNECTION));
        partition.runUntil("the storage fails", () -> partition.status.state() == TierStatus.State.FAILING);
        Files.move(moved, directory);
        partition.runUntil("the read completes", () -> !read.isPending());
        assertThat(read.data).hasSize(10);
        assertThat(listDamage()).isEmpty();
    }

    @Test
    void joinsLaterChunksButNotCorruptOne() throws IOException {
        flipBitOfSecondFlush();
        // Each owner starts a new chunk. The first three, with the corrupt one, form the first join.
        for (int i = 0; i < 5; i++) {
            partition.open(FIRST);
            flush(FIRST, 260_000);
            partition.crash();
        }
        partition.awaitFlushed();
        partition.runUntil("the last three chunks are joined", () -> partition.status.chunks() == 5);

        assertThat(readUntilDamage().cause()).contains(file.getFileName().toString());
        partition.assertContents(FIRST, 2 * APPEND_BYTES);
    }

    @Test
    void keepsInvalidEventAfterRestartAndChecksumVerification() {
        partition.execute(new SegmentCommand.MarkInvalidEvent(FIRST, 10, 20));
        partition.crash();
        verify();
        assertThat(readUntilDamage().from()).isEqualTo(10);

        partition.execute(new SegmentCommand.ClearInvalidEvents(FIRST));
        partition.assertContents(FIRST, 0);
    }
}
