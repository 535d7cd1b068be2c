/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.MirrorStep;
import io.headrace.engine.streams.api.MirrorStep.Advance;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.Mirror;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests mirrored streams from creation to release. */
class MirroredStreamHandlerTest {
    private static final UUID MIRROR = new UUID(7, 8);
    private static final UUID GROUP = new UUID(4, 4);

    /** The source history: starts with segments 0 and 1, splits 1, then merges 0 and 2. */
    private static final Advance FIRST = new Advance(0, 100, List.of(range(0, 0, 0, 0.5), range(1, 0, 0.5, 1)));

    private static final Advance SPLIT =
            new Advance(1, 200, List.of(range(0, 0, 0, 0.5), range(2, 1, 0.5, 0.75), range(3, 1, 0.75, 1)));

    private static final Advance MERGED = new Advance(2, 300, List.of(range(4, 2, 0, 0.75), range(3, 1, 0.75, 1)));

    private static SegmentRange range(int number, int epoch, double low, double high) {
        return new SegmentRange(id(number, epoch), low, high);
    }

    private static StreamReply applyStep(StreamsHarness rig, MirrorStep step) {
        return rig.execute(new StreamCommand.MirrorStream(S, MIRROR, step));
    }

    private static StreamsHarness mirrored(Advance... history) {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        assertThat(applyStep(rig, new MirrorStep.Begin(fixed(2), List.of(history))))
                .isEqualTo(new Mirror(MIRROR, history.length - 1));
        return rig;
    }

    private static @Nullable Lineage lineageOf(StreamsHarness rig, StreamName stream) {
        return ((StreamReply.Configuration) rig.execute(new StreamCommand.GetStreamConfiguration(stream))).lineage();
    }

    @Test
    void forksOnceWhenIncompleteCopyIsReleased() {
        StreamsHarness rig = mirrored(FIRST);
        rig.machine.setUpgraded(() -> true);
        Lineage.Fork oldest = new Lineage.Fork(0, StreamCut.of(Map.of(0L, 1L)));
        List<Lineage.Fork> forks =
                new ArrayList<>(Collections.nCopies(Lineage.MAX_FORKS, new Lineage.Fork(3, oldest.end())));
        forks.set(0, oldest);
        applyStep(rig, new MirrorStep.Configure(fixed(2), new Lineage(5, forks)));

        MirrorStep release = new MirrorStep.Release(StreamCut.of(Map.of(0L, 9L)));
        applyStep(rig, release);
        Lineage forked = Objects.requireNonNull(lineageOf(rig, S));
        applyStep(rig, release);

        assertThat(lineageOf(rig, S)).isEqualTo(forked);
        assertThat(forked.history()).isPositive().isNotEqualTo(5);
        assertThat(forked.forks())
                .hasSize(Lineage.MAX_FORKS)
                .doesNotContain(oldest)
                .endsWith(new Lineage.Fork(5, StreamCut.of(Map.of(0L, 9L, 1L, Lineage.Fork.COMPLETE))));
    }

    @Test
    void startsNewHistoriesOnlyInScopeThatMayHaveLostStreams() {
        StreamsHarness rig = mirrored(FIRST);
        rig.machine.setUpgraded(() -> true);
        StreamName before = new StreamName("s", "before");
        StreamName after = new StreamName("s", "after");
        applyStep(rig, new MirrorStep.Release(null));
        rig.execute(new StreamCommand.CreateStream(before, fixed(1)));
        rig.execute(new StreamCommand.ReleaseScope("s", MIRROR, true));
        rig.execute(new StreamCommand.CreateStream(after, fixed(1)));

        assertThat(lineageOf(rig, S)).isNull();
        assertThat(lineageOf(rig, before)).isNull();
        assertThat(lineageOf(rig, after))
                .matches(lineage -> lineage.isValid() && lineage.forks().isEmpty());
    }

    @Test
    void storesNoLineageBeforeUpgrade() {
        StreamsHarness rig = mirrored(FIRST);
        assertThat(applyStep(rig, new MirrorStep.Configure(fixed(2), new Lineage(5, List.of()))))
                .isInstanceOfSatisfying(
                        StreamReply.Failed.class,
                        failed -> assertThat(failed.message()).contains("finish the upgrade"));
        assertThat(applyStep(rig, new MirrorStep.Release(StreamCut.of(Map.of(0L, 9L)))))
                .isEqualTo(new Mirror(null, 0));
        assertThat(lineageOf(rig, S)).isNull();
    }

    @Test
    void createsStreamWithSourceHistory() {
        StreamsHarness rig = mirrored(FIRST, SPLIT);
        assertThat(current(rig, S)).containsExactly("0@0", "2@1", "3@1");
        assertThat(rig.store.segments.keySet()).containsExactlyInAnyOrder(segment(0, 0), segment(2, 1), segment(3, 1));
        assertThat(rig.store.segments.values()).allMatch(stored -> MIRROR.equals(stored.mirror));
        assertThat(rig.execute(new StreamCommand.GetEpochs(S, 0, 250)))
                .as("epoch creation times match the source")
                .isInstanceOfSatisfying(
                        StreamReply.Epochs.class,
                        epochs -> assertThat(epochs.epochs())
                                .extracting(StreamReply.PastEpoch::createdMillis)
                                .containsExactly(100L, 200L));
    }

    @Test
    void createsStreamWhoseFirstEpochsHaveExpired() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        MirrorStep begin = new MirrorStep.Begin(fixed(2), List.of(FIRST, MERGED));
        assertThat(applyStep(rig, begin)).isEqualTo(new Mirror(MIRROR, 2));
        rig.snapshot();
        rig.crash();

        assertThat(current(rig, S)).containsExactly("4@2", "3@1");
        assertThat(rig.execute(new StreamCommand.GetEpochSegments(S, 0)))
                .isEqualTo(new StreamReply.Segments(FIRST.segments()));
    }

    @Test
    void completesDeletionIfMarkStreamIsCreatedAtAnyStep() {
        for (int steps = 0; steps < 20; steps++) {
            StreamsHarness rig = mirrored(FIRST);
            applyStep(rig, new MirrorStep.Seal());
            var deletion = rig.submit(new StreamCommand.DeleteStream(S));
            for (int step = 0; step < steps; step++) {
                rig.step();
            }
            Advance single = new Advance(0, 100, List.of(range(0, 0, 0, 1)));
            rig.submit(
                    new StreamCommand.MirrorStream(S.mark(), MIRROR, new MirrorStep.Begin(fixed(1), List.of(single))));
            rig.advanceTime(10_000);
            assertThat(deletion.reply)
                    .as("mark stream created after %d steps", steps)
                    .isEqualTo(StreamReply.DeleteStreamStatus.SUCCESS);
        }
    }

    @Test
    @Tag("scaled")
    void recoversFromCrashAtAnyStep() {
        List<Object> expected = runScenario(new StreamsHarness());
        int stride = TestTier.size(13, 1, 1);
        int points = 0;
        for (int crashAt = 1; ; crashAt += stride) {
            StreamsHarness rig = new StreamsHarness();
            rig.crashAt = crashAt;
            rig.snapshotEvery = crashAt % 2 == 0 ? 11 : 0;
            assertThat(runScenario(rig)).as("crash at step %d", crashAt).isEqualTo(expected);
            if (rig.steps < crashAt) {
                break;
            }
            points += stride;
        }
        assertThat(points).isGreaterThan(80);
    }

    @Test
    @Seeded
    void toleratesRandomFaultsAndCrashes() {
        List<Object> expected = runScenario(new StreamsHarness());
        Seeds.run(6, 150, seed -> {
            StreamsHarness rig = new StreamsHarness(seed, StreamsOptions.of(0, 1));
            rig.faultRate = 0.15;
            rig.crashChance = seed % 3 == 0 ? 0 : 0.01;
            rig.snapshotEvery = seed % 2 == 0 ? 50 : 0;
            assertThat(runScenario(rig)).isEqualTo(expected);
        });
    }

    private static List<Object> runScenario(StreamsHarness rig) {
        List<Object> observed = new ArrayList<>();
        rig.execute(new StreamCommand.CreateScope("s"));
        observed.add(applyStep(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST))));
        rig.store.append(segment(0, 0), "a", "b");
        ReaderGroupConfiguration group =
                ReaderGroupConfiguration.forStreams(GROUP, 2, S).with(GROUP, 3);
        observed.add(rig.execute(new StreamCommand.MirrorReaderGroup("s", "g", group)));
        observed.add(applyStep(rig, new MirrorStep.Skip(id(1, 0), 3)));
        observed.add(applyStep(rig, SPLIT));
        rig.store.append(segment(2, 1), "c");
        observe(rig, observed);

        observed.add(applyStep(rig, MERGED));
        observed.add(applyStep(rig, SPLIT));
        observed.add(applyStep(rig, new MirrorStep.Configure(fixed(1), null)));
        observed.add(applyStep(rig, new MirrorStep.Truncate(cut(id(4, 2), 2, id(3, 1), 0))));
        rig.store.append(segment(4, 2), "d");
        observe(rig, observed);

        observed.add(applyStep(rig, new MirrorStep.Release(null)));
        TransactionCreated transaction =
                (TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000));
        for (SegmentRange range : transaction.segments()) {
            String parent = SegmentNames.segment(S, range.id());
            rig.store.append(SegmentName.transactionSegment(parent, transaction.transaction()), "t");
        }
        rig.execute(new StreamCommand.CommitTransaction(S, transaction.transaction(), "", Long.MIN_VALUE));
        awaitReply(
                rig, new StreamCommand.GetTransactionState(S, transaction.transaction()), TransactionState.COMMITTED);
        observed.add(rig.execute(new StreamCommand.Scale(S, Set.of(id(3, 1)), ranges(0.75, 0.8, 0.8, 1))));
        awaitReply(rig, new StreamCommand.CheckScale(S, 2), StreamReply.CheckScaleStatus.SUCCESS);
        observe(rig, observed);

        observed.add(rig.execute(new StreamCommand.SealStream(S)));
        observed.add(rig.execute(new StreamCommand.DeleteStream(S)));
        observed.add(applyStep(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST))));
        observed.add(applyStep(rig, new MirrorStep.Seal()));
        observe(rig, observed);
        observed.add(rig.execute(new StreamCommand.DeleteScopeRecursive("s")));
        return observed;
    }

    private static void awaitReply(StreamsHarness rig, StreamCommand query, StreamReply expected) {
        for (int turns = 0; rig.execute(query) != expected; turns++) {
            rig.step();
            assertThat(turns).isLessThan(100_000);
        }
    }

    private static void observe(StreamsHarness rig, List<Object> observed) {
        observed.add(rig.execute(new StreamCommand.GetMirror(S)));
        observed.add(StreamsFixtures.configuration(rig, S));
        observed.add(rig.execute(new StreamCommand.GetCurrentSegments(S)));
        observed.add(rig.execute(new StreamCommand.GetHead(S)));
        observed.add(rig.execute(new StreamCommand.ListStreams("s", "", 100)));
        observed.add(rig.execute(new StreamCommand.ListSubscribers(S)));
        observed.add(rig.execute(new StreamCommand.GetReaderGroup("s", "g")));
        StreamCut head = ((StreamReply.Cut) rig.execute(new StreamCommand.GetHead(S))).cut();
        StreamReply remaining = rig.execute(new StreamCommand.GetSegmentsBetween(S, head, StreamCut.UNBOUNDED));
        for (SegmentRange range : ((StreamReply.Segments) remaining).segments()) {
            InMemorySegmentStore.Segment stored = rig.store.get(SegmentNames.segment(S, range.id()));
            observed.add(range + " " + stored.events + stored.sealed + stored.startOffset + stored.mirror);
        }
    }

    @Test
    void keepsRetiredSegmentNumbersWhenMirroredStreamIsDeleted() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(StreamsFixtures.createStream(S, 5));
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        applyStep(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST)));
        applyStep(rig, new MirrorStep.Seal());
        rig.execute(new StreamCommand.DeleteStream(S));

        rig.execute(StreamsFixtures.createStream(S, 1));

        assertThat(rig.store.segments.keySet()).contains(segment(5, 0));
    }

    @Test
    void skipsDataTruncatedAtSource() {
        StreamsHarness rig = mirrored(FIRST);
        rig.store.append(segment(0, 0), "a", "b");
        applyStep(rig, new MirrorStep.Truncate(cut(id(0, 0), 1, id(1, 0), 3)));
        assertThat(rig.store.get(segment(0, 0)).startOffset).isEqualTo(1);
        assertThat(rig.store.events(segment(0, 0))).containsExactly("a", "b");
        assertThat(rig.store.get(segment(1, 0)).startOffset).isEqualTo(3);
        assertThat(rig.store.events(segment(1, 0))).hasSize(3);
        assertThat(rig.execute(new StreamCommand.GetHead(S)))
                .isEqualTo(new StreamReply.Cut(cut(id(0, 0), 1, id(1, 0), 3)));
    }

    @Test
    void normalizesUnreachedSegmentsInHead() {
        StreamsHarness rig = mirrored(FIRST, SPLIT, MERGED);
        StreamsHarness longer = mirrored(FIRST);
        applyStep(longer, SPLIT);
        applyStep(longer, MERGED);
        // The head is in segments 0 and 2, so segment 4 is not yet reached. Some stores report offset 0 for it.
        applyStep(longer, new MirrorStep.Truncate(cut(id(0, 0), 0, id(2, 1), 0, id(3, 1), 0, id(4, 2), 0)));
        assertThat(longer.execute(new StreamCommand.GetHead(S)))
                .isEqualTo(new StreamReply.Cut(cut(id(0, 0), 0, id(2, 1), 0, id(3, 1), 0, id(4, 2), -1)));
        assertThat(rig.execute(new StreamCommand.GetHead(S)))
                .isEqualTo(new StreamReply.Cut(cut(id(3, 1), 0, id(4, 2), 0)));
    }

    @Test
    void acceptsChangesOnlyFromOwningMirror() {
        StreamsHarness rig = mirrored(FIRST);
        for (StreamCommand change : List.of(
                new StreamCommand.Scale(S, Set.of(id(0, 0)), ranges(0, 0.25, 0.25, 0.5)),
                new StreamCommand.UpdateStream(S, fixed(3)),
                new StreamCommand.TruncateStream(S, cut(id(0, 0), 0, id(1, 0), 0)),
                new StreamCommand.SealStream(S))) {
            assertRejected(rig.execute(change), Code.INVALID_ARGUMENT, "only its mirror can change it");
        }
        assertRejected(
                rig.execute(new StreamCommand.CreateTransaction(S, 600_000)), Code.INTERNAL, "until it is released");
        assertRejected(
                rig.execute(new StreamCommand.MirrorStream(S, GROUP, new MirrorStep.Release(null))),
                Code.FAILED_PRECONDITION,
                "belongs to mirror " + MIRROR);
        applyStep(rig, new MirrorStep.Release(null));
        assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(StreamReply.UpdateStreamStatus.SUCCESS);
        assertRejected(applyStep(rig, SPLIT), Code.FAILED_PRECONDITION, "cannot be changed by a mirror");
    }

    @Test
    void doesNotOverwriteExistingStream() {
        StreamsHarness rig = withStream(2);
        assertRejected(
                applyStep(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST))), Code.ALREADY_EXISTS, "delete it");
        assertThat(applyStep(rig, new MirrorStep.Release(null))).isEqualTo(new Mirror(null, 0));
        assertRejected(
                rig.execute(new StreamCommand.MirrorStream(new StreamName("s", "none"), MIRROR, new MirrorStep.Seal())),
                Code.NOT_FOUND,
                "stream s/none does not exist");
        assertRejected(
                rig.execute(new StreamCommand.MirrorStream(
                        new StreamName("none", "a"), MIRROR, new MirrorStep.Begin(fixed(2), List.of(FIRST)))),
                Code.NOT_FOUND,
                "scope none does not exist");
    }

    @Test
    void resumesFromLastCopiedWatermark() {
        StreamsHarness rig = mirrored(FIRST);
        StreamCut begin = cut(id(0, 0), 0, id(1, 0), 0);
        applyStep(rig, new MirrorStep.RecordWatermark(1_000, 2_000, begin));
        rig.execute(new StreamCommand.NoteTimestamp(S, "w", 1_100, begin));
        rig.advanceTime(30_000);
        assertThat(lastMark(rig)).as("watermark while mirrored").isEqualTo(1_000);
        applyStep(rig, new MirrorStep.Release(null));
        rig.advanceTime(30_000);
        assertThat(lastMark(rig)).isEqualTo(1_100);
        rig.execute(new StreamCommand.NoteTimestamp(S, "slow", 1_050, begin));
        rig.advanceTime(30_000);
        assertThat(lastMark(rig)).isEqualTo(1_100);
    }

    private static long lastMark(StreamsHarness rig) {
        Row.EmittedWatermark last = rig.rows(Row.MarkRow.class).get(0).last();
        return last == null ? 0 : last.watermark().lower();
    }

    @Test
    void rejectsInvalidSteps() {
        StreamsHarness rig = mirrored(FIRST);
        assertRejected(applyStep(rig, MERGED), Code.INVALID_ARGUMENT, "expected epoch 1, got 2");
        assertRejected(
                applyStep(rig, new Advance(1, 200, List.of(range(0, 0, 0, 0.5), range(2, 1, 0.6, 1)))),
                Code.INVALID_ARGUMENT,
                "a range starts at 0.6, expected 0.5");
        assertRejected(
                applyStep(rig, new Advance(1, 200, List.of(range(0, 0, 0, 0.5), range(2, 0, 0.5, 1)))),
                Code.INVALID_ARGUMENT,
                "invalid segment 2 in epoch 1");
        assertRejected(applyStep(rig, new Advance(1, 200, List.of())), Code.INVALID_ARGUMENT, "got 0");
        assertRejected(
                applyStep(rig, new MirrorStep.Skip(id(9, 0), 1)),
                Code.INVALID_ARGUMENT,
                "offset 1 in segment 9 does not exist");
        assertRejected(
                applyStep(rig, new MirrorStep.Truncate(cut(id(9, 0), 1))),
                Code.INVALID_ARGUMENT,
                "segment 9, which does not exist yet");
        assertRejected(
                applyStep(rig, new MirrorStep.Truncate(cut(id(0, 0), 1))), Code.INVALID_ARGUMENT, "invalid stream cut");
    }

    /** Other controllers may round range bounds differently. */
    @Test
    void toleratesRoundingErrorsInBounds() {
        StreamsHarness rig = mirrored(FIRST);
        applyStep(
                rig,
                new Advance(
                        1,
                        200,
                        List.of(
                                range(0, 0, 0, 0.5),
                                range(2, 1, 0.5 + 1e-16, 0.8),
                                range(3, 1, 0.8 - 1e-16, 1 - 1e-16))));
        assertThat(rig.execute(new StreamCommand.GetCurrentSegments(S)))
                .isEqualTo(new StreamReply.Segments(
                        List.of(range(0, 0, 0, 0.5), range(2, 1, 0.5, 0.8), range(3, 1, 0.8, 1))));
    }

    @Test
    void preservesReaderGroupIdAndGeneration() {
        StreamsHarness rig = mirrored(FIRST);
        ReaderGroupConfiguration third =
                ReaderGroupConfiguration.forStreams(GROUP, 2, S).with(GROUP, 3);
        StreamReply created = new StreamReply.ReaderGroupCreated(StreamReply.CreateReaderGroupStatus.SUCCESS, third);
        assertThat(rig.execute(new StreamCommand.MirrorReaderGroup("s", "g", third)))
                .isEqualTo(created);
        assertThat(rig.execute(new StreamCommand.MirrorReaderGroup("s", "g", third.with(GROUP, 2))))
                .as("stale retry")
                .isEqualTo(created);
        assertRejected(
                rig.execute(new StreamCommand.MirrorReaderGroup("s", "g", third.with(MIRROR, 3))),
                Code.ALREADY_EXISTS,
                "reader group s/g already exists with a different ID");
        assertThat(rig.execute(new StreamCommand.ListSubscribers(S)))
                .extracting("subscribers")
                .isEqualTo(List.of("s/g"));
        assertThat(rig.execute(new StreamCommand.ListStreams("s", "", 100)))
                .isInstanceOfSatisfying(
                        StreamReply.NamePage.class,
                        page -> assertThat(page.names()).containsExactly("a"));
    }

    private static void assertRejected(StreamReply reply, Code code, String message) {
        assertThat(reply).isInstanceOfSatisfying(Failed.class, failed -> {
            assertThat(failed.code()).isEqualTo(code);
            assertThat(failed.message()).contains(message);
        });
    }

    @Test
    void listsReaderGroupForSupervisionOnlyAfterRelease() {
        StreamsHarness rig = mirrored(FIRST);
        StreamName state = StreamName.ofReaderGroup("s", "g");
        Advance single = new Advance(0, 100, List.of(range(0, 0, 0, 1)));
        rig.execute(new StreamCommand.MirrorStream(state, MIRROR, new MirrorStep.Begin(fixed(1), List.of(single))));
        rig.execute(new StreamCommand.MirrorReaderGroup("s", "g", ReaderGroupConfiguration.forStreams(GROUP, 2, S)));
        StreamCommand list = new StreamCommand.ListReaderGroups("", 10);

        assertThat(rig.execute(list)).isEqualTo(new StreamReply.ReaderGroupNames(List.of()));
        rig.execute(new StreamCommand.MirrorStream(state, MIRROR, new MirrorStep.Release(null)));
        assertThat(rig.execute(list)).isEqualTo(new StreamReply.ReaderGroupNames(List.of("s/g")));
    }
}
