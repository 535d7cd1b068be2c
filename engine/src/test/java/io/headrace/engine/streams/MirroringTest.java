/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.current;
import static io.headrace.engine.streams.Commands.fixed;
import static io.headrace.engine.streams.Commands.segment;
import static io.headrace.engine.streams.Commands.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests mirrored streams from creation to release. */
class MirroringTest {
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

    private static StreamReply ask(Rig rig, MirrorStep step) {
        return rig.ask(new StreamCommand.MirrorStream(S, MIRROR, step));
    }

    private static Rig mirrored(Advance... history) {
        Rig rig = new Rig();
        rig.ask(new StreamCommand.CreateScope("s"));
        assertThat(ask(rig, new MirrorStep.Begin(fixed(2), List.of(history))))
                .isEqualTo(new Mirror(MIRROR, history.length - 1));
        return rig;
    }

    @Test
    void aStreamBeginsWithTheHistoryOfItsSource() {
        Rig rig = mirrored(FIRST, SPLIT);
        assertThat(current(rig, S)).containsExactly("0@0", "2@1", "3@1");
        assertThat(rig.store.segments.keySet()).containsExactlyInAnyOrder(segment(0, 0), segment(2, 1), segment(3, 1));
        assertThat(rig.store.segments.values()).allMatch(stored -> MIRROR.equals(stored.mirror));
        assertThat(rig.ask(new StreamCommand.GetEpochs(S, 0, 250)))
                .as("epoch creation times match the source")
                .isInstanceOfSatisfying(StreamReply.Epochs.class, epochs -> assertThat(epochs.epochs())
                        .extracting(StreamReply.PastEpoch::createdMillis)
                        .containsExactly(100L, 200L));
    }

    @Test
    void crashAtAnyStep() {
        List<Object> expected = story(new Rig());
        int points = 0;
        for (int crashAt = 1; ; crashAt++) {
            Rig rig = new Rig();
            rig.crashAt = crashAt;
            rig.snapshotEvery = crashAt % 2 == 0 ? 11 : 0;
            assertThat(story(rig)).as("crash at step %d", crashAt).isEqualTo(expected);
            if (rig.steps < crashAt) {
                break;
            }
            points++;
        }
        assertThat(points).isGreaterThan(80);
    }

    @Test
    void faultsAndCrashes() {
        List<Object> expected = story(new Rig());
        for (long seed = 1; seed <= 150; seed++) {
            Rig rig = new Rig(seed, StreamsOptions.of(0, 1));
            rig.faults = 0.15;
            rig.crashChance = seed % 3 == 0 ? 0 : 0.01;
            rig.snapshotEvery = seed % 2 == 0 ? 50 : 0;
            assertThat(story(rig)).as("seed %d", seed).isEqualTo(expected);
        }
    }

    private static List<Object> story(Rig rig) {
        List<Object> seen = new ArrayList<>();
        rig.ask(new StreamCommand.CreateScope("s"));
        seen.add(ask(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST))));
        rig.store.append(segment(0, 0), "a", "b");
        ReaderGroupConfiguration group =
                ReaderGroupConfiguration.over(GROUP, 2, S).with(GROUP, 3);
        seen.add(rig.ask(new StreamCommand.MirrorReaderGroup("s", "g", group)));
        seen.add(ask(rig, new MirrorStep.Skip(id(1, 0), 3)));
        seen.add(ask(rig, SPLIT));
        rig.store.append(segment(2, 1), "c");
        observe(rig, seen);

        seen.add(ask(rig, MERGED));
        seen.add(ask(rig, SPLIT));
        seen.add(ask(rig, new MirrorStep.Configure(fixed(1))));
        seen.add(ask(rig, new MirrorStep.Truncate(cut(id(4, 2), 2, id(3, 1), 0))));
        rig.store.append(segment(4, 2), "d");
        observe(rig, seen);

        seen.add(ask(rig, new MirrorStep.Release()));
        TransactionCreated transaction = (TransactionCreated) rig.ask(new StreamCommand.CreateTransaction(S, 600_000));
        for (SegmentRange range : transaction.segments()) {
            String parent = SegmentNames.segment(S, range.id());
            rig.store.append(SegmentName.transactionSegment(parent, transaction.transaction()), "t");
        }
        rig.ask(new StreamCommand.CommitTransaction(S, transaction.transaction(), "", Long.MIN_VALUE));
        until(rig, new StreamCommand.GetTransactionState(S, transaction.transaction()), TransactionState.COMMITTED);
        seen.add(rig.ask(new StreamCommand.Scale(S, Set.of(id(3, 1)), ranges(0.75, 0.8, 0.8, 1))));
        until(rig, new StreamCommand.CheckScale(S, 2), StreamReply.CheckScaleStatus.SUCCESS);
        observe(rig, seen);

        seen.add(rig.ask(new StreamCommand.SealStream(S)));
        seen.add(rig.ask(new StreamCommand.DeleteStream(S)));
        seen.add(ask(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST))));
        seen.add(ask(rig, new MirrorStep.Seal()));
        observe(rig, seen);
        seen.add(rig.ask(new StreamCommand.DeleteScopeRecursive("s")));
        return seen;
    }

    private static void until(Rig rig, StreamCommand question, StreamReply answer) {
        for (int turns = 0; rig.ask(question) != answer; turns++) {
            rig.step();
            assertThat(turns).isLessThan(100_000);
        }
    }

    private static void observe(Rig rig, List<Object> seen) {
        seen.add(rig.ask(new StreamCommand.GetMirror(S)));
        seen.add(rig.ask(new StreamCommand.GetStreamConfiguration(S)));
        seen.add(rig.ask(new StreamCommand.GetCurrentSegments(S)));
        seen.add(rig.ask(new StreamCommand.GetHead(S)));
        seen.add(rig.ask(new StreamCommand.ListStreams("s", "", 100)));
        seen.add(rig.ask(new StreamCommand.ListSubscribers(S)));
        seen.add(rig.ask(new StreamCommand.GetReaderGroup("s", "g")));
        StreamCut head = ((StreamReply.Cut) rig.ask(new StreamCommand.GetHead(S))).cut();
        StreamReply left = rig.ask(new StreamCommand.GetSegmentsBetween(S, head, StreamCut.UNBOUNDED));
        for (SegmentRange range : ((StreamReply.Segments) left).segments()) {
            FakeStore.Segment stored = rig.store.get(SegmentNames.segment(S, range.id()));
            seen.add(range + " " + stored.events + stored.sealed + stored.startOffset + stored.mirror);
        }
    }

    @Test
    void dataThatTheSourceHasDroppedIsSkipped() {
        Rig rig = mirrored(FIRST);
        rig.store.append(segment(0, 0), "a", "b");
        ask(rig, new MirrorStep.Truncate(cut(id(0, 0), 1, id(1, 0), 3)));
        assertThat(rig.store.get(segment(0, 0)).startOffset).isEqualTo(1);
        assertThat(rig.store.events(segment(0, 0))).containsExactly("a", "b");
        assertThat(rig.store.get(segment(1, 0)).startOffset).isEqualTo(3);
        assertThat(rig.store.events(segment(1, 0))).hasSize(3);
        assertThat(rig.ask(new StreamCommand.GetHead(S))).isEqualTo(new StreamReply.Cut(cut(id(0, 0), 1, id(1, 0), 3)));
    }

    @Test
    void segmentsThatTheHeadHasNotReachedAreNotRead() {
        Rig rig = mirrored(FIRST, SPLIT, MERGED);
        Rig longer = mirrored(FIRST);
        ask(longer, SPLIT);
        ask(longer, MERGED);
        // The head is in segments 0 and 2, so segment 4 is not yet reached. Some stores report offset 0 for it.
        ask(longer, new MirrorStep.Truncate(cut(id(0, 0), 0, id(2, 1), 0, id(3, 1), 0, id(4, 2), 0)));
        assertThat(longer.ask(new StreamCommand.GetHead(S)))
                .isEqualTo(new StreamReply.Cut(cut(id(0, 0), 0, id(2, 1), 0, id(3, 1), 0, id(4, 2), -1)));
        assertThat(rig.ask(new StreamCommand.GetHead(S))).isEqualTo(new StreamReply.Cut(cut(id(3, 1), 0, id(4, 2), 0)));
    }

    @Test
    void onlyTheMirrorChangesAMirroredStream() {
        Rig rig = mirrored(FIRST);
        for (StreamCommand change : List.of(
                new StreamCommand.Scale(S, Set.of(id(0, 0)), ranges(0, 0.25, 0.25, 0.5)),
                new StreamCommand.UpdateStream(S, fixed(3)),
                new StreamCommand.TruncateStream(S, cut(id(0, 0), 0, id(1, 0), 0)),
                new StreamCommand.SealStream(S))) {
            refused(rig.ask(change), Code.INVALID_ARGUMENT, "only its mirror can change it");
        }
        refused(rig.ask(new StreamCommand.CreateTransaction(S, 600_000)), Code.INTERNAL, "until it is released");
        refused(
                rig.ask(new StreamCommand.MirrorStream(S, GROUP, new MirrorStep.Release())),
                Code.FAILED_PRECONDITION,
                "belongs to mirror " + MIRROR);
        ask(rig, new MirrorStep.Release());
        assertThat(rig.ask(new StreamCommand.SealStream(S))).isEqualTo(StreamReply.UpdateStreamStatus.SUCCESS);
        refused(ask(rig, SPLIT), Code.FAILED_PRECONDITION, "cannot be changed by a mirror");
    }

    @Test
    void aStreamThatIsThereIsNotOverwritten() {
        Rig rig = withStream(2);
        refused(ask(rig, new MirrorStep.Begin(fixed(2), List.of(FIRST))), Code.ALREADY_EXISTS, "delete it");
        assertThat(ask(rig, new MirrorStep.Release())).isEqualTo(new Mirror(null, 0));
        refused(
                rig.ask(new StreamCommand.MirrorStream(new StreamName("s", "none"), MIRROR, new MirrorStep.Seal())),
                Code.NOT_FOUND,
                "stream s/none does not exist");
        refused(
                rig.ask(new StreamCommand.MirrorStream(
                        new StreamName("none", "a"), MIRROR, new MirrorStep.Begin(fixed(2), List.of(FIRST)))),
                Code.NOT_FOUND,
                "scope none does not exist");
    }

    @Test
    void watermarksFollowTheOneThatWasCopiedLast() {
        Rig rig = mirrored(FIRST);
        StreamCut begin = cut(id(0, 0), 0, id(1, 0), 0);
        ask(rig, new MirrorStep.Note(1_000, 2_000, begin));
        rig.ask(new StreamCommand.NoteTimestamp(S, "w", 1_100, begin));
        rig.pass(30_000);
        assertThat(lastMark(rig)).as("watermark while mirrored").isEqualTo(1_000);
        ask(rig, new MirrorStep.Release());
        rig.pass(30_000);
        assertThat(lastMark(rig)).isEqualTo(1_100);
        rig.ask(new StreamCommand.NoteTimestamp(S, "slow", 1_050, begin));
        rig.pass(30_000);
        assertThat(lastMark(rig)).isEqualTo(1_100);
    }

    private static long lastMark(Rig rig) {
        Row.Emitted last = rig.rows(Row.MarkRow.class).get(0).last();
        return last == null ? 0 : last.watermark().lower();
    }

    @Test
    void stepsThatDoNotFitAreRefused() {
        Rig rig = mirrored(FIRST);
        refused(ask(rig, MERGED), Code.INVALID_ARGUMENT, "expected epoch 1, got 2");
        refused(
                ask(rig, new Advance(1, 200, List.of(range(0, 0, 0, 0.5), range(2, 1, 0.6, 1)))),
                Code.INVALID_ARGUMENT,
                "a range starts at 0.6, expected 0.5");
        refused(
                ask(rig, new Advance(1, 200, List.of(range(0, 0, 0, 0.5), range(2, 0, 0.5, 1)))),
                Code.INVALID_ARGUMENT,
                "invalid segment 2 in epoch 1");
        refused(ask(rig, new Advance(1, 200, List.of())), Code.INVALID_ARGUMENT, "got 0");
        refused(
                ask(rig, new MirrorStep.Skip(id(9, 0), 1)),
                Code.INVALID_ARGUMENT,
                "offset 1 in segment 9 does not exist");
        refused(
                ask(rig, new MirrorStep.Truncate(cut(id(9, 0), 1))),
                Code.INVALID_ARGUMENT,
                "segment 9, which does not exist yet");
        refused(ask(rig, new MirrorStep.Truncate(cut(id(0, 0), 1))), Code.INVALID_ARGUMENT, "invalid stream cut");
    }

    /** Other controllers may round range bounds differently. */
    @Test
    void boundsThatDifferByRoundingAreTheSame() {
        Rig rig = mirrored(FIRST);
        ask(
                rig,
                new Advance(
                        1,
                        200,
                        List.of(
                                range(0, 0, 0, 0.5),
                                range(2, 1, 0.5 + 1e-16, 0.8),
                                range(3, 1, 0.8 - 1e-16, 1 - 1e-16))));
        assertThat(rig.ask(new StreamCommand.GetCurrentSegments(S)))
                .isEqualTo(new StreamReply.Segments(
                        List.of(range(0, 0, 0, 0.5), range(2, 1, 0.5, 0.8), range(3, 1, 0.8, 1))));
    }

    @Test
    void aReaderGroupIsKeptAsItIs() {
        Rig rig = mirrored(FIRST);
        ReaderGroupConfiguration third =
                ReaderGroupConfiguration.over(GROUP, 2, S).with(GROUP, 3);
        StreamReply created = new StreamReply.ReaderGroupCreated(StreamReply.CreateReaderGroupStatus.SUCCESS, third);
        assertThat(rig.ask(new StreamCommand.MirrorReaderGroup("s", "g", third)))
                .isEqualTo(created);
        assertThat(rig.ask(new StreamCommand.MirrorReaderGroup("s", "g", third.with(GROUP, 2))))
                .as("stale retry")
                .isEqualTo(created);
        refused(
                rig.ask(new StreamCommand.MirrorReaderGroup("s", "g", third.with(MIRROR, 3))),
                Code.ALREADY_EXISTS,
                "reader group s/g already exists with a different ID");
        assertThat(rig.ask(new StreamCommand.ListSubscribers(S)))
                .extracting("subscribers")
                .isEqualTo(List.of("s/g"));
        assertThat(rig.ask(new StreamCommand.ListStreams("s", "", 100)))
                .isInstanceOfSatisfying(StreamReply.NamePage.class, page -> assertThat(page.names())
                        .containsExactly("a"));
    }

    private static void refused(StreamReply reply, Code code, String message) {
        assertThat(reply).isInstanceOfSatisfying(Failed.class, failed -> {
            assertThat(failed.code()).isEqualTo(code);
            assertThat(failed.message()).contains(message);
        });
    }
}
