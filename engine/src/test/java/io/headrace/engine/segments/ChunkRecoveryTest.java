/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.TieredPartition.FIRST;
import static io.headrace.engine.segments.TieredPartition.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.log.Epochs;
import io.headrace.engine.segments.tier.InlineLimits;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.TestChunkClient;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Repairs an earlier state of a partition with the chunks that the partition has written since. */
final class ChunkRecoveryTest {
    private static final String PARTITION = "segments-0";
    private static final String TRANSACTION = SegmentName.transactionSegment(FIRST, new UUID(0, 1));

    @TempDir
    Path directory;

    private ChunkStorage storage;
    private SyncChunkClient chunks;
    private TieredPartition partition;
    private SegmentsMachine checkpoint;
    private long checkpointEpoch = 1;

    /** Hides labels from the rebuild, as if their writes had not happened. */
    private UnaryOperator<List<ChunkLabel>> visibleLabels = labels -> labels;

    @BeforeEach
    void start() {
        storage = ChunkStorages.open(directory.toUri(), TestChunkClient.LONG_TIMEOUT_OPTIONS);
        chunks = new SyncChunkClient(storage);
        partition = TieredPartition.inLockstep(storage, TieredPartition.OPTIONS);
        partition.open(FIRST);
        appendAndFlush(FIRST, 100);
        checkpoint = partition.copyState();
    }

    @AfterEach
    void stop() {
        partition.close();
        storage.close();
    }

    private void appendAndFlush(String segment, int bytes) {
        partition.append(segment, bytes);
        flush();
    }

    private void flush() {
        partition.status = TierStatus.NEW;
        partition.awaitFlushed();
    }

    private SegmentsRepair rebuild() {
        SegmentsRepair repair =
                new SegmentsRepair(checkpoint, Epochs.startOfNextEra(checkpointEpoch), 0, (segment, finding) -> {});
        String prefix = repair.attachStorage(PARTITION, chunks.identity(), () -> 0);
        Set<String> stored = chunks.list(prefix);
        for (ChunkId id : repair.recovery().start(stored, checkpointEpoch)) {
            if (repair.recovery().mayHaveNewData(id)) {
                repair.recovery().add(id, visibleLabels.apply(chunks.readLabels(prefix + id.fileName())));
            }
        }
        for (long id = repair.nextSegment(0); id != 0; id = repair.nextSegment(id)) {
            repair.discardLog(id, stored::contains);
        }
        repair.recovery().segments().forEach(repair::recover);
        return repair;
    }

    private Segment rebuilt(String name) {
        return Objects.requireNonNull(checkpoint.state().find(name));
    }

    /** Verifies all readable bytes, and returns the end of each run by its start. */
    private Map<Integer, Integer> intactRuns(String name) {
        ChunkInventory.PieceSource source = new ChunkInventory.PieceSource() {
            @Override
            public byte[] readChunk(String chunk, long offset, int length) {
                return chunks.read(chunk, offset, length);
            }

            @Override
            public byte[] readFrame(long frame, int position, int length) {
                throw new AssertionError("the log is lost");
            }
        };
        Map<Integer, Integer> runs = new TreeMap<>();
        new ChunkInventory(checkpoint, PARTITION)
                .readIntactRuns(name, Integer.MAX_VALUE, source)
                .forEach((offset, bytes) -> {
                    int from = offset.intValue();
                    assertThat(Arrays.mismatch(
                                    bytes, Arrays.copyOfRange(partition.expected(name), from, from + bytes.length)))
                            .isEqualTo(-1);
                    runs.put(from, from + bytes.length);
                });
        return runs;
    }

    @Test
    void recoversFlushedEventsWithTheirEventNumbers() {
        partition.append(FIRST, 200);
        checkpoint = partition.copyState();
        appendAndFlush(FIRST, 300);
        partition.append(FIRST, 400);

        SegmentsRepair.Outcome outcome = rebuild().finish(rebuilt(FIRST).id);

        assertThat(intactRuns(FIRST)).isEqualTo(Map.of(0, 600));
        assertThat(rebuilt(FIRST).attribute(SegmentsTestRig.WRITER)).isEqualTo(3);
        assertThat(List.of(outcome.intact(), outcome.recovered(), outcome.lost()))
                .containsExactly(600L, 500L, 0L);
    }

    @Test
    void recoversSegmentThatIsNewerThanCheckpoint() {
        partition.open(SECOND);
        appendAndFlush(SECOND, 500);

        SegmentsRepair repair = rebuild();
        assertThat(repair.recovery().unclaimedBytes(SECOND)).isEqualTo(500);
        repair.reconcile(
                new ExpectedSegment(new SegmentCommand.Create(SECOND, 0, 0, 0), ExpectedSegment.Sealing.OPEN, 0, 0),
                false);

        assertThat(intactRuns(SECOND)).isEqualTo(Map.of(0, 500));
    }

    @Test
    void omitsPartlyFlushedEvent() {
        appendAndFlush(FIRST, 2_500_000);
        visibleLabels = labels -> labels.stream()
                .filter(label -> SegmentLabel.decode(label.content()).offset() < 2_000_000)
                .toList();

        rebuild();

        assertThat(rebuilt(FIRST).length).isEqualTo(100);
    }

    @Test
    void ignoresChunksOfAnotherEra() {
        appendAndFlush(FIRST, 200);
        checkpointEpoch = Epochs.startOfNextEra(1);

        rebuild();

        assertThat(rebuilt(FIRST).length).isEqualTo(100);
    }

    @Test
    void doesNotRecoverMergeThatWasNeverCommitted() {
        partition.open(TRANSACTION);
        partition.append(TRANSACTION, 200);
        partition.pauseLog(true);
        partition.submit(new SegmentCommand.MergeBatch(FIRST, List.of(TRANSACTION)));
        partition.status = TierStatus.NEW;
        partition.runUntil(
                "a flush is done or overdue",
                () -> partition.status.chunks() > 0
                        && (partition.status.logBytes() == 0 || partition.status.waitingMillis() > 100));

        rebuild();

        assertThat(rebuilt(FIRST).length).isEqualTo(100);
    }

    @Test
    void requestsCheckpointAfterMergeOfFlushedTransaction() {
        partition.open(TRANSACTION);
        appendAndFlush(TRANSACTION, 200);
        assertThat(partition.copyState().pollLayoutChange()).isFalse();

        partition.merge(FIRST, TRANSACTION);

        assertThat(partition.copyState().pollLayoutChange()).isTrue();
    }

    @Test
    void reservesOffsetsUpToReaderPosition() {
        rebuild().reserveOffsets(FIRST, 250);

        assertThat(checkpoint.state().damage().all())
                .extracting(DamagedRange::from, DamagedRange::resumeOffset)
                .containsExactly(tuple(100L, 250L));
    }

    @Test
    void reducesDamagedStateStreamToItsSnapshot() {
        UUID mark = new UUID(1, 1);
        appendAndFlush(FIRST, 200);
        partition.append(FIRST, 300);
        checkpoint = partition.copyState();

        rebuild().restoreSnapshot(FIRST, 100, 300, mark);

        assertThat(intactRuns(FIRST)).isEqualTo(Map.of(100, 300));
        assertThat(checkpoint.state().damage().all()).isEmpty();
        assertThat(checkpoint.dataBytes()).isEqualTo(200);
        assertThat(rebuilt(FIRST).attribute(mark)).isEqualTo(100);
    }

    private void enableInlineData() {
        partition.enableInlineData(new InlineLimits(1_000, 2_000, 1 << 20));
        partition.open(FIRST);
    }

    @Test
    void reportsUnsavedRowsBeforeRecoveredChunkAsLost() {
        enableInlineData();
        appendAndFlush(FIRST, 200);
        checkpoint = partition.copyState();
        appendAndFlush(FIRST, 300);
        appendAndFlush(FIRST, 5_000);

        assertThat(rebuild().finish(rebuilt(FIRST).id).lost()).isEqualTo(300);
        assertThat(intactRuns(FIRST)).isEqualTo(Map.of(0, 300, 600, 5_600));
    }

    /** The last row is spilled before a checkpoint has its event number. */
    @Test
    void recoversSpilledRowsOnlyIfTheyWereSaved() {
        enableInlineData();
        for (int i = 0; i < 3; i++) {
            appendAndFlush(FIRST, 900);
        }
        rebuild();
        assertThat(intactRuns(FIRST)).isEqualTo(Map.of(0, 1_900));
    }

    @Test
    void reducesDamagedStateStreamToSnapshotInRows() {
        enableInlineData();
        appendAndFlush(FIRST, 200);
        appendAndFlush(FIRST, 200);
        partition.append(FIRST, 300);
        checkpoint = partition.copyState();

        rebuild().restoreSnapshot(FIRST, 150, 250, new UUID(1, 1));

        assertThat(checkpoint.state().inline().read(rebuilt(FIRST), List.of(0)).array())
                .isEqualTo(Arrays.copyOfRange(partition.expected(FIRST), 150, 250));
        assertThat(checkpoint.state().inline().bytes()).isEqualTo(150);
    }

    static LongStream seeds() {
        return Seeds.select(2, 24);
    }

    /** Odd seeds add transactions and end without a flush, so some of their data is lost. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void recoversOnlyWholeAcknowledgedEventsOfRandomHistory(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        boolean isComplete = seed % 2 == 0;
        Set<Integer> boundaries = new HashSet<>(Set.of(0, 100));
        if (seed % 4 == 1) {
            partition.enableInlineData(new InlineLimits(30_000, 50_000, 1 << 20));
            partition.open(FIRST);
        }
        int checkpointStep = random.nextInt(40);
        for (int step = 0; step < 50; step++) {
            int action = random.nextInt(isComplete ? 6 : 8);
            if (action == 0) {
                partition.crash();
                partition.open(FIRST);
            } else if (action < 3) {
                flush();
            } else if (action < 6) {
                partition.append(FIRST, 1 + random.nextInt(random.nextInt(20) == 0 ? 1_500_000 : 20_000));
            } else {
                commitTransaction(random.nextBoolean());
            }
            boundaries.add(partition.length(FIRST));
            if (step == checkpointStep) {
                checkpoint = partition.copyState();
            }
        }
        if (isComplete) {
            flush();
        }

        rebuild();

        assertThat(boundaries)
                .contains((int) rebuilt(FIRST).length)
                .containsAll(intactRuns(FIRST).keySet());
        if (isComplete) {
            assertThat(intactRuns(FIRST)).isEqualTo(Map.of(0, partition.length(FIRST)));
        }
    }

    private void commitTransaction(boolean flushes) {
        partition.open(TRANSACTION);
        partition.append(TRANSACTION, 700);
        if (flushes) {
            flush();
        }
        partition.append(TRANSACTION, 900);
        partition.merge(FIRST, TRANSACTION);
    }
}
