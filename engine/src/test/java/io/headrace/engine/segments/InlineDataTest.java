/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.TieredPartition.FIRST;
import static io.headrace.engine.segments.TieredPartition.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.segments.tier.InlineLimits;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.TestChunkClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests small flushes, which go to rows. Checkpointed rows must be loaded on every access. */
class InlineDataTest {
    private static final long FLUSH_MILLIS = 10_000;
    private static final String TRANSACTION = SegmentName.transactionSegment(FIRST, new UUID(0, 1));

    @TempDir
    Path directory;

    private ChunkStorage storage;
    private TieredPartition partition;

    @BeforeEach
    void open() throws IOException {
        storage = ChunkStorages.open(
                Files.createDirectory(directory.resolve("storage")).toUri(), TestChunkClient.LONG_TIMEOUT_OPTIONS);
        partition = TieredPartition.inLockstep(
                storage, new TierOptions(4 << 20, FLUSH_MILLIS, 1 << 30, TierLimits.DEFAULT));
        partition.log.rowCacheDisabled = true;
        partition.enableInlineData(InlineLimits.of(1 << 20));
    }

    @AfterEach
    void close() {
        partition.close();
        storage.close();
    }

    private void append(String segment, int bytes) {
        partition.open(segment);
        partition.append(segment, bytes);
    }

    private void flush(String segment, int bytes) {
        append(segment, bytes);
        partition.status = TierStatus.NEW;
        partition.awaitFlushed();
    }

    /** Flushes with idle periods in between, so that the segment gets no open chunk. */
    private void flushSlowly(int times, int bytes) {
        for (int i = 0; i < times; i++) {
            flush(FIRST, bytes);
            advance(TierLimits.DEFAULT.idleMillis());
        }
    }

    private void advance(long millis) {
        long end = partition.now() + millis;
        partition.runUntil("the time has passed", () -> partition.now() >= end);
    }

    private void assertStored(int chunks, long inlineBytes) {
        advance(100);
        assertThat(partition.status)
                .extracting(TierStatus::chunks, TierStatus::inlineBytes)
                .containsExactly(chunks, inlineBytes);
    }

    private SegmentsState copyState() {
        partition.log.rowCacheDisabled = false;
        return partition.copyState().state();
    }

    @Test
    void servesSmallSegmentsWithoutChunksOrLog() {
        for (int i = 0; i < 200; i++) {
            append("a/many/" + i, 100);
        }
        long written = partition.lastFrame();
        flush(FIRST, 100);
        flush(FIRST, 100);
        partition.runUntil("the log is truncated", () -> partition.firstFrame() > written);
        partition.crash();

        assertStored(0, 20_200);
        for (int i = 0; i < 200; i++) {
            partition.assertContents("a/many/" + i, i % 100);
        }
    }

    @Test
    void savesAllSmallSegmentsWithinFlushDelayOfOldest() {
        append(FIRST, 100);
        advance(FLUSH_MILLIS - 1_000);
        append(SECOND, 100);
        assertThat(partition.log.published).isEmpty();

        advance(1_100);

        assertThat(partition.log.published).extracting(Checkpoint::frame).containsExactly(partition.lastFrame());
        assertThat(partition.status.logBytes()).isZero();
        assertStored(0, 200);
    }

    @Test
    void countsRowsAsBacklogUntilTheyAreSaved() {
        append(FIRST, 100);
        partition.runUntil("the data is in a row", () -> partition.status.inlineBytes() > 0);
        partition.crash();
        advance(1_000);
        assertThat(partition.status)
                .extracting(TierStatus::logBytes, TierStatus::backlogBytes)
                .containsOnly(100L);

        advance(FLUSH_MILLIS);

        assertThat(partition.status.logBytes()).isZero();
    }

    @Test
    void flushesToChunksUntilFormatIsPermitted() {
        partition.mayInline = false;
        flush(FIRST, 100);
        assertStored(1, 0);
        assertThat(copyState().inline().wasUsed()).isFalse();
    }

    @Test
    void keepsLargerFlushesInlineForObjectStorage() {
        partition.enableInlineData(InlineLimits.forObjectStorage(2 << 20));
        flushSlowly(8, 131_000);
        partition.crash();
        assertStored(0, 1_048_000);
        partition.assertContents(FIRST, 0);

        flushSlowly(1, 131_000);
        assertStored(1, 0);
        partition.assertContents(FIRST, 0);
    }

    @Test
    void replacesRowsOfLargeSegmentWithOneChunk() {
        flushSlowly(16, 16_000);
        assertStored(0, 256_000);
        partition.execute(new SegmentCommand.Truncate(FIRST, 123));
        flushSlowly(1, 16_000);
        partition.crash();
        assertStored(1, 0);
        partition.assertContents(FIRST, 123);
    }

    @Test
    void packsTinyRows() {
        flushSlowly(31, 10);
        assertStored(0, 310);
        partition.assertContents(FIRST, 0);
        assertThat(copyState().find(FIRST))
                .extracting(Segment::extents)
                .extracting(ExtentList::count)
                .isEqualTo(1);
    }

    @Test
    void packsShortRunsOfTinyRowsBetweenChunks() {
        for (int run : List.of(9, 1, 3)) {
            flushSlowly(run, 10);
            flushSlowly(1, 20_000);
        }
        flushSlowly(2, 10);
        partition.crash();

        assertStored(3, 150);
        partition.assertContents(FIRST, 0);
        assertThat(copyState().find(FIRST))
                .extracting(Segment::extents)
                .extracting(ExtentList::count)
                .as("three packed rows, three chunks and two rows of the unfinished run")
                .isEqualTo(8);
    }

    @Test
    void opensChunkForSteadyWriter() {
        for (int i = 0; i < 20; i++) {
            flush(FIRST, 10);
        }
        assertStored(1, 160);
        partition.assertContents(FIRST, 0);
    }

    @Test
    void spillsLargestSegmentNearLimitAndUsesChunksBeyondIt() {
        partition.enableInlineData(InlineLimits.of(16_000));
        flush(FIRST, 3_000);
        flush(SECOND, 10_000);
        partition.crash();
        flush("a/b/2", 2_000);
        assertStored(1, 5_000);
        flush("a/b/3", 12_000);
        assertStored(2, 5_000);
        partition.assertContents(SECOND, 0);
    }

    @Test
    @Tag("long")
    void keepsRowsWhileSpillFails() throws IOException {
        flushSlowly(16, 16_000);
        Path away = Files.move(directory.resolve("storage"), directory.resolve("away"));
        flush(SECOND, 100);
        append(FIRST, 16_000);
        partition.runUntil("the failure is reported", () -> partition.status.state() == TierStatus.State.FAILING);
        partition.assertContents(FIRST, 0);

        Files.move(away, directory.resolve("storage"));
        advance(60_000);

        assertStored(1, 100);
        partition.assertBothFlushed();
    }

    @Test
    void followsMergesTruncationsAndDeletions() {
        flush(FIRST, 2_000);
        append(TRANSACTION, 3_000);
        advance(60_000);
        flush(TRANSACTION, 1_000);
        partition.merge(FIRST, TRANSACTION);
        assertStored(0, 6_000);
        partition.execute(new SegmentCommand.Truncate(FIRST, 2_500));
        assertStored(0, 4_000);
        partition.assertContents(FIRST, 2_500);
        partition.execute(new InternalSegmentCommand.EraseTruncated());
        assertStored(0, 3_500);
        partition.assertContents(FIRST, 2_500);

        partition.execute(new SegmentCommand.Delete(FIRST));

        assertStored(0, 0);
        InlineDataStore store = copyState().inline();
        assertThat(store.findLargest()).isZero();
        LongStream.range(store.next() - 3, store.next())
                .forEach(chunk -> assertThatThrownBy(() -> store.read(chunk)).hasMessageContaining("is missing"));
    }

    @Test
    void verifiesRowsAndChunks() {
        flushSlowly(2, 100);
        flushSlowly(1, 50_000);
        flushSlowly(1, 100);
        partition.execute(new SegmentCommand.Truncate(FIRST, 30));
        SegmentReply.Verified step = new SegmentReply.Verified(0, 0, 0, 0, 0);
        long intact = 0;
        do {
            step = (SegmentReply.Verified) Objects.requireNonNull(
                    partition.execute(new SegmentCommand.Verify(step.segmentId(), step.offset())).reply);
            intact += step.intactBytes();
        } while (step.segmentId() != 0);
        assertThat(intact).isEqualTo(50_270);
    }
}
