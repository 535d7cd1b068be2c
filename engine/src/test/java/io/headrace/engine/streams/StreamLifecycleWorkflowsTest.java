/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.DeleteStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Valid;
import io.headrace.engine.streams.epochs.EpochExamples;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StreamLifecycleWorkflowsTest {
    private static final StreamName MISSING = new StreamName("s", "missing");

    @Test
    void createsStream() {
        StreamsHarness rig = new StreamsHarness();
        assertThat(rig.execute(createStream(S, 1))).isEqualTo(CreateStreamStatus.SCOPE_NOT_FOUND);
        rig.execute(new StreamCommand.CreateScope("s"));
        assertThat(rig.execute(createStream(S, 3))).isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(rig.execute(createStream(S, 3))).isEqualTo(CreateStreamStatus.STREAM_EXISTS);
        assertThat(rig.execute(createStream(S, 5))).isEqualTo(CreateStreamStatus.STREAM_EXISTS);
        assertThat(rig.store.segments.keySet()).containsExactly("s/a/0.#epoch.0", "s/a/1.#epoch.0", "s/a/2.#epoch.0");
        Segments segments = (Segments) rig.execute(new StreamCommand.GetCurrentSegments(S));
        assertThat(segments.segments())
                .containsExactly(
                        new SegmentRange(0, 0, 1 / 3.0),
                        new SegmentRange(1, 1 / 3.0, 2 / 3.0),
                        new SegmentRange(2, 2 / 3.0, 1));
        assertThat(StreamsFixtures.configuration(rig, S)).isEqualTo(fixed(3));
        assertThat(rig.execute(new StreamCommand.CheckStreamExists(S))).isEqualTo(new Exists(true));
        assertThat(rig.execute(new StreamCommand.CheckStreamExists(MISSING))).isEqualTo(new Exists(false));
    }

    @Test
    void tagsNewStreamsOfRecordsOnlyWhileAppendsAreChecked() {
        StreamsHarness rig = new StreamsHarness();
        StreamConfiguration records = fixed(1).withRecords(true);
        StreamName checked = new StreamName("s", "checked");
        StreamName values = new StreamName("s", "values");
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(new StreamCommand.CreateStream(S, records));

        rig.machine.setUpgraded(() -> true);
        rig.execute(new StreamCommand.CreateStream(S, records));
        rig.execute(new StreamCommand.UpdateStream(S, records));
        rig.execute(new StreamCommand.CreateStream(checked, records));
        rig.execute(new StreamCommand.UpdateStream(checked, fixed(2)));
        rig.execute(createStream(values, 1));

        assertThat(StreamsFixtures.configuration(rig, S)).isEqualTo(records);
        assertThat(StreamsFixtures.configuration(rig, checked))
                .isEqualTo(fixed(2).withRecords(true).withWholeEvents());
        assertThat(StreamsFixtures.configuration(rig, values)).isEqualTo(fixed(1));
    }

    @Test
    void appliesTagLimitOnlyToStreamsThatGetWholeEventsTag() {
        StreamsHarness rig = new StreamsHarness();
        StreamConfiguration records = fixed(1).withRecords(true);
        StreamConfiguration full = records.withTags(new TreeSet<>(IntStream.range(0, StreamConfiguration.MAX_TAGS)
                .mapToObj(Integer::toString)
                .toList()));
        StreamName checked = new StreamName("s", "checked");
        rig.execute(new StreamCommand.CreateScope("s"));
        assertThat(rig.execute(new StreamCommand.CreateStream(S, full))).isEqualTo(CreateStreamStatus.SUCCESS);

        rig.machine.setUpgraded(() -> true);
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, full))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.CreateStream(checked, full)))
                .asString()
                .contains("at most 127 tags");
        rig.execute(new StreamCommand.CreateStream(checked, records));
        assertThat(rig.execute(new StreamCommand.UpdateStream(checked, full)))
                .asString()
                .contains("at most 127 tags");
    }

    @Test
    void acceptsOnlyWholeEventsTagOnSealedStream() {
        StreamsHarness rig = withStream(1);
        rig.execute(new StreamCommand.SealStream(S));

        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(2).withWholeEvents())))
                .isEqualTo(UpdateStreamStatus.STREAM_SEALED);
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(1).withWholeEvents())))
                .isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(StreamsFixtures.configuration(rig, S)).isEqualTo(fixed(1).withWholeEvents());
    }

    @Test
    void appliesPolicyAndRolloverToSegments() {
        StreamsHarness rig = withStream(1);
        StreamName b = new StreamName("s", "b");
        ScalingPolicy policy = new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, 17, 2, 2);
        rig.execute(new StreamCommand.CreateStream(b, new StreamConfiguration(policy, null, 0, new TreeSet<>(), 4096)));
        InMemorySegmentStore.Segment segment = rig.store.get("s/b/1.#epoch.0");
        assertThat(segment.scaleType).isEqualTo(2);
        assertThat(segment.targetRate).isEqualTo(17);
        assertThat(segment.rolloverBytes).isEqualTo(4096);
    }

    @Test
    void validatesNamesAndConfigurations() {
        StreamsHarness rig = withStream(1);
        for (String name : List.of("", "a b", "a_kvtable", "é", "x".repeat(251), "a/b")) {
            assertThat(rig.execute(createStream(new StreamName("s", name), 1)))
                    .as(name)
                    .isEqualTo(CreateStreamStatus.INVALID_STREAM_NAME);
        }
        assertThat(rig.execute(createStream(new StreamName("s", "x".repeat(250)), 1)))
                .isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(rig.execute(createStream(new StreamName("s", "_a.b-c1"), 1))).isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(rig.execute(createStream(MISSING, 0))).isEqualTo(CreateStreamStatus.FAILURE);
        assertThat(rig.execute(createStream(MISSING, ScalingPolicy.MAX_SEGMENTS + 1)))
                .isEqualTo(CreateStreamStatus.FAILURE);
        assertThat(rig.execute(new StreamCommand.CreateStream(MISSING, byEvents(0))))
                .isEqualTo(CreateStreamStatus.FAILURE);
        assertThat(rig.execute(new StreamCommand.CheckStreamExists(MISSING))).isEqualTo(new Exists(false));
    }

    private static StreamConfiguration byEvents(int factor) {
        return StreamConfiguration.of(new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, 100, factor, 1));
    }

    /** Pravega's own samples create such streams. */
    @Test
    void preservesScaleFactorOfOne() {
        StreamsHarness rig = withStream(1);
        StreamName stream = new StreamName("s", "one");
        assertThat(rig.execute(new StreamCommand.CreateStream(stream, byEvents(1))))
                .isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(StreamsFixtures.configuration(rig, stream)).isEqualTo(byEvents(1));
    }

    @Test
    void coalescesConcurrentCreations() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        StreamsHarness.ReplyCaptor<StreamReply> first = rig.submit(createStream(S, 2));
        StreamsHarness.ReplyCaptor<StreamReply> second = rig.submit(createStream(S, 2));
        assertThat(rig.submit(new StreamCommand.GetCurrentSegments(S)).reply)
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.INTERNAL));
        rig.runUntilIdle();
        assertThat(first.reply).isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(second.reply).isEqualTo(CreateStreamStatus.SUCCESS);
    }

    @Test
    void returnsNotFoundForMissingStream() {
        StreamsHarness rig = withStream(1);
        for (StreamCommand query : List.of(
                new StreamCommand.GetStreamConfiguration(MISSING),
                new StreamCommand.GetCurrentSegments(MISSING),
                new StreamCommand.GetEpochSegments(MISSING, 0),
                new StreamCommand.GetHead(MISSING),
                new StreamCommand.GetEpochs(MISSING, 0, 1),
                new StreamCommand.GetSuccessors(MISSING, 0),
                new StreamCommand.GetSegmentsBetween(MISSING, EpochExamples.cut(0, 0), StreamCut.UNBOUNDED),
                new StreamCommand.IsSegmentValid(MISSING, 0),
                new StreamCommand.IsStreamCutValid(MISSING, EpochExamples.cut(0, 0)),
                new StreamCommand.CreateTransaction(MISSING, 10_000),
                new StreamCommand.NoteTimestamp(MISSING, "w", 1, EpochExamples.cut(0, 0)),
                new StreamCommand.GetEpochSegments(S, 1))) {
            assertThat(rig.execute(query))
                    .isInstanceOfSatisfying(
                            Failed.class, f -> assertThat(f.code()).isEqualTo(Code.NOT_FOUND));
        }
        assertThat(rig.execute(new StreamCommand.UpdateStream(MISSING, fixed(1))))
                .isEqualTo(UpdateStreamStatus.STREAM_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.TruncateStream(MISSING, EpochExamples.cut(0, 0))))
                .isEqualTo(UpdateStreamStatus.STREAM_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.SealStream(MISSING))).isEqualTo(UpdateStreamStatus.STREAM_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.DeleteStream(MISSING))).isEqualTo(DeleteStreamStatus.STREAM_NOT_FOUND);
    }

    /** An owner that has not yet detected fencing could otherwise return stale state. */
    @Test
    void confirmsOwnershipBeforeReplying() {
        StreamsHarness rig = withStream(1);
        List<StreamCommand> queries = List.of(
                new StreamCommand.GetSuccessors(S, 0),
                new StreamCommand.GetCurrentSegments(S),
                new StreamCommand.GetHead(S),
                new StreamCommand.GetTransactionState(S, new UUID(1, 1)),
                new StreamCommand.CommitTransaction(S, new UUID(1, 1), "", 0),
                new StreamCommand.CheckStreamExists(MISSING),
                new StreamCommand.DeleteStream(MISSING),
                new StreamCommand.CreateTransaction(MISSING, 10_000),
                new StreamCommand.GetReaderGroup("s", "missing"),
                new StreamCommand.ListStreams("s", "", 10));
        for (StreamCommand query : queries) {
            rig.confirmed.clear();
            StreamReply reply = rig.execute(query);
            assertThat(rig.confirmed).as("%s", query).containsExactly(reply);
        }
    }

    @Test
    void sealsStream() {
        StreamsHarness rig = withStream(2);
        assertThat(rig.execute(new StreamCommand.DeleteStream(S))).isEqualTo(DeleteStreamStatus.STREAM_NOT_SEALED);
        assertThat(rig.execute(new StreamCommand.IsSegmentValid(S, 0))).isEqualTo(new Valid(true));
        assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.store.get(segment(0, 0)).sealed).isTrue();
        assertThat(rig.store.get(segment(1, 0)).sealed).isTrue();
        assertThat(current(rig, S)).isEmpty();
        assertThat(rig.execute(new StreamCommand.IsSegmentValid(S, 0))).isEqualTo(new Valid(false));
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(EpochExamples.cut(0, 0, 1, 0)));
        assertThat(rig.execute(new StreamCommand.GetSuccessors(S, 0))).isEqualTo(new Successors(List.of()));
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(3))))
                .isEqualTo(UpdateStreamStatus.STREAM_SEALED);
        assertThat(rig.execute(new StreamCommand.TruncateStream(S, EpochExamples.cut(0, 0, 1, 0))))
                .isEqualTo(UpdateStreamStatus.STREAM_SEALED);
        assertThat(((StreamReply.ScaleStarted) rig.execute(
                                new StreamCommand.Scale(S, Set.of(0L), EpochExamples.ranges(0, 0.2, 0.2, 0.5))))
                        .status())
                .isEqualTo(StreamReply.ScaleStatus.FAILURE);
    }

    @Test
    void continuesSegmentNumbersAfterRecreation() {
        StreamsHarness rig = withStream(11);
        rig.execute(new StreamCommand.SealStream(S));
        assertThat(rig.execute(new StreamCommand.DeleteStream(S))).isEqualTo(DeleteStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.DeleteStream(S))).isEqualTo(DeleteStreamStatus.STREAM_NOT_FOUND);
        assertThat(rig.store.segments).isEmpty();
        rig.execute(createStream(S, 2));
        assertThat(current(rig, S)).containsExactly("11@0", "12@0");
        assertThat(rig.execute(new StreamCommand.GetSuccessors(S, 3)))
                .as("readers of the deleted stream get an error instead of end-of-stream")
                .isInstanceOfSatisfying(Failed.class, f -> {
                    assertThat(f.code()).isEqualTo(Code.NOT_FOUND);
                    assertThat(f.message())
                            .contains("segment 3.#epoch.0 does not belong to stream s/a", "was recreated", "reset");
                });
        assertThat(rig.store.segments.keySet()).containsExactly("s/a/11.#epoch.0", "s/a/12.#epoch.0");
    }

    @Test
    void neverReusesSegmentNamesAcrossRecreations() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        for (int round = 0; round < 6; round++) {
            assertThat(rig.execute(createStream(S, round + 1))).isEqualTo(CreateStreamStatus.SUCCESS);
            assertThat(current(rig, S)).hasSize(round + 1);
            rig.crash();
            assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(UpdateStreamStatus.SUCCESS);
            assertThat(rig.execute(new StreamCommand.DeleteStream(S))).isEqualTo(DeleteStreamStatus.SUCCESS);
        }
        assertThat(rig.store.everCreated.stream().filter(n -> n.startsWith("s/a/")))
                .hasSize(21);
    }

    @Test
    void updatesConfiguration() {
        StreamsHarness rig = withStream(2);
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(4)))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(current(rig, S)).containsExactly("2@1", "3@1", "4@1", "5@1");
        assertThat(rig.store.get(segment(0, 0)).sealed).isTrue();
        int logged = rig.loggedRecords();
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(4)))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.loggedRecords()).isEqualTo(logged);
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(1)))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(current(rig, S)).containsExactly("6@2");
        StreamConfiguration rate =
                StreamConfiguration.of(new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_KBYTES_PER_SEC, 10, 2, 1));
        rig.execute(new StreamCommand.UpdateStream(S, fixed(3)));
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, rate))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(current(rig, S)).containsExactly("7@3", "8@3", "9@3");
        assertThat(rig.store.get(segment(8, 3)).scaleType).isEqualTo(1);
        assertThat(rig.store.get(segment(8, 3)).targetRate).isEqualTo(10);
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(0)))).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(StreamsFixtures.configuration(rig, S)).isEqualTo(rate);
    }

    @Test
    void rejectsConflictingConcurrentUpdate() {
        StreamsHarness rig = withStream(1);
        StreamsHarness.ReplyCaptor<StreamReply> running = rig.submit(new StreamCommand.UpdateStream(S, fixed(2)));
        StreamsHarness.ReplyCaptor<StreamReply> same = rig.submit(new StreamCommand.UpdateStream(S, fixed(2)));
        StreamsHarness.ReplyCaptor<StreamReply> other = rig.submit(new StreamCommand.UpdateStream(S, fixed(3)));
        StreamsHarness.ReplyCaptor<StreamReply> seal = rig.submit(new StreamCommand.SealStream(S));
        rig.runUntilIdle();
        assertThat(running.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(same.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(other.reply).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(seal.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.store.get(segment(2, 1)).sealed).isTrue();
    }

    @Test
    void restoresFixedSegmentCountOnUpdate() {
        StreamsHarness rig = withStream(1);
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), EpochExamples.ranges(0, 0.5, 0.5, 1)));
        rig.runUntilIdle();
        assertThat(current(rig, S)).containsExactly("1@1", "2@1");
        assertThat(rig.execute(new StreamCommand.UpdateStream(S, fixed(1)))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(current(rig, S)).containsExactly("3@2");
    }

    @Test
    void handlesRepeatedCommandsIdempotently() {
        StreamsHarness rig = new StreamsHarness();
        List<StreamCommand> all = List.of(
                new StreamCommand.CreateScope("s"),
                createStream(S, 2),
                new StreamCommand.UpdateStream(S, fixed(3)),
                new StreamCommand.TruncateStream(S, EpochExamples.cut(id(2, 1), 0, id(3, 1), 0, id(4, 1), 0)),
                new StreamCommand.SealStream(S),
                new StreamCommand.DeleteStream(S));
        List<List<StreamReply>> later = List.of(
                List.of(StreamReply.CreateScopeStatus.SCOPE_EXISTS),
                List.of(CreateStreamStatus.SUCCESS, CreateStreamStatus.STREAM_EXISTS),
                List.of(UpdateStreamStatus.SUCCESS),
                List.of(UpdateStreamStatus.SUCCESS),
                List.of(UpdateStreamStatus.SUCCESS),
                List.of(DeleteStreamStatus.SUCCESS, DeleteStreamStatus.STREAM_NOT_FOUND));
        for (int i = 0; i < all.size(); i++) {
            List<StreamsHarness.ReplyCaptor<StreamReply>> captors = new ArrayList<>();
            for (int n = 0; n < 12; n++) {
                captors.add(rig.submit(all.get(i)));
                if (n > 5) {
                    rig.step();
                }
            }
            rig.runUntilIdle();
            for (StreamsHarness.ReplyCaptor<StreamReply> captor : captors.subList(1, 12)) {
                assertThat(later.get(i)).contains(captor.reply);
            }
        }
        assertThat(rig.store.segments).isEmpty();
    }
}
