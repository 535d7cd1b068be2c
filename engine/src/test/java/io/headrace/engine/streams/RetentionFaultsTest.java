/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.RetentionFixtures.EACH_SECOND;
import static io.headrace.engine.streams.RetentionFixtures.GROUP;
import static io.headrace.engine.streams.RetentionFixtures.append;
import static io.headrace.engine.streams.RetentionFixtures.head;
import static io.headrace.engine.streams.RetentionFixtures.prepare;
import static io.headrace.engine.streams.RetentionFixtures.release;
import static io.headrace.engine.streams.RetentionFixtures.rig;
import static io.headrace.engine.streams.RetentionFixtures.subscribe;
import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests retention under random changes, faults and crashes. */
class RetentionFaultsTest {
    /** The head never moves backwards and, without a maximum, never passes a subscriber's reported position. */
    @Test
    @Seeded
    void preservesHeadInvariantsUnderRandomOperations() {
        Seeds.run(2, 40, RetentionFaultsTest::runRandomOperations);
    }

    @Test
    @Tag("long")
    void advancesHeadUnderRandomOperations() {
        Seeds.runFixed(
                40,
                seed -> assertThat(runRandomOperations(seed))
                        .as("seed %d", seed)
                        .isGreaterThan(2));
    }

    /** Returns how often the head has moved. */
    private static int runRandomOperations(long seed) {
        Random random = new Random(seed);
        boolean bySize = random.nextBoolean();
        RetentionPolicy.Type type = bySize ? RetentionPolicy.Type.SIZE : RetentionPolicy.Type.TIME;
        StreamsHarness rig = rig(1, type, bySize ? random.nextInt(20) : random.nextInt(4_000), Long.MAX_VALUE);
        List<UUID> groups = List.of(GROUP, new UUID(4, 4));
        Map<UUID, StreamCut> released = new HashMap<>();
        for (UUID group : groups) {
            subscribe(rig, "g" + group, group);
            StreamCut cut = tail(rig);
            release(rig, "g" + group, group, cut);
            released.put(group, cut);
        }
        StreamCut head = head(rig);
        int moved = 0;
        for (int step = 0; step < 60; step++) {
            List<SegmentRange> current = current(rig);
            SegmentRange segment = current.get(random.nextInt(current.size()));
            append(rig, SegmentNames.segment(S, segment.id()), random.nextInt(6));
            if (random.nextInt(6) == 0) {
                scale(rig, random, current);
            }
            if (random.nextInt(3) == 0) {
                UUID group = groups.get(random.nextInt(2));
                StreamCut cut = tail(rig);
                release(rig, "g" + group, group, cut);
                released.put(group, cut);
            }
            if (random.nextInt(10) == 0) {
                rig.crash();
            }
            rig.advanceTime(random.nextInt(1_500));
            EpochGraph graph = new EpochGraph();
            rig.rows(Row.EpochRow.class).stream()
                    .filter(row -> row.name().equals(S))
                    .forEach(row -> graph.add(row.epoch()));
            StreamCut newHead = head(rig);
            assertThat(StreamCuts.compare(graph, newHead, head))
                    .as("head %s must not precede %s", newHead, head)
                    .isEqualTo(StreamCuts.Order.EQUAL_OR_AFTER);
            released.forEach((group, cut) ->
                    assertThat(StreamCuts.compare(graph, cut, newHead)).isEqualTo(StreamCuts.Order.EQUAL_OR_AFTER));
            moved += newHead.equals(head) ? 0 : 1;
            head = newHead;
        }
        return moved;
    }

    private static List<SegmentRange> current(StreamsHarness rig) {
        return ((StreamReply.Segments) rig.execute(new StreamCommand.GetCurrentSegments(S))).segments();
    }

    private static StreamCut tail(StreamsHarness rig) {
        Map<Long, Long> offsets = new HashMap<>();
        for (SegmentRange segment : current(rig)) {
            offsets.put(segment.id(), (long)
                    rig.store.events(SegmentNames.segment(S, segment.id())).size());
        }
        return StreamCut.of(offsets);
    }

    /** Splits a segment, or merges it with the next one. */
    private static void scale(StreamsHarness rig, Random random, List<SegmentRange> current) {
        int first = random.nextInt(current.size());
        SegmentRange one = current.get(first);
        if (first + 1 < current.size() && random.nextBoolean()) {
            SegmentRange two = current.get(first + 1);
            rig.execute(new StreamCommand.Scale(S, Set.of(one.id(), two.id()), ranges(one.low(), two.high())));
        } else {
            double middle = (one.low() + one.high()) / 2;
            rig.execute(new StreamCommand.Scale(S, Set.of(one.id()), ranges(one.low(), middle, middle, one.high())));
        }
        rig.runUntilIdle();
    }

    @Test
    @Tag("scaled")
    void recoversFromCrashAtAnyStep() {
        int stride = TestTier.size(13, 1, 1);
        int points = 0;
        for (int crashAt = 1; ; crashAt += stride) {
            StreamsHarness rig = new StreamsHarness(0, EACH_SECOND);
            rig.crashAt = crashAt;
            runScenario(rig, "crash at step " + crashAt);
            if (rig.steps < crashAt) {
                break;
            }
            points += stride;
        }
        assertThat(points).isGreaterThan(50);
    }

    @Test
    @Seeded
    void toleratesRandomFaultsAndCrashes() {
        Seeds.run(3, 60, RetentionFaultsTest::runWithRandomFaults);
    }

    @Test
    void toleratesCrashThatDiscardsUncommittedSample() {
        runWithRandomFaults(112298870207300L);
    }

    private static void runWithRandomFaults(long seed) {
        StreamsHarness rig = new StreamsHarness(seed, EACH_SECOND);
        rig.faultRate = 0.15;
        rig.crashChance = seed % 3 == 0 ? 0 : 0.01;
        rig.snapshotEvery = seed % 2 == 0 ? 50 : 0;
        runScenario(rig, "seed " + seed);
    }

    /** Verifies that, despite faults, the head reaches the expected position and all earlier data is deleted. */
    private static void runScenario(StreamsHarness rig, String name) {
        prepare(rig, 2, RetentionPolicy.Type.SIZE, 4, 50);
        append(rig, segment(0, 0), 5);
        append(rig, segment(1, 0), 5);
        awaitSample(rig, 10);
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        while (rig.execute(new StreamCommand.CheckScale(S, 0)) != StreamReply.CheckScaleStatus.SUCCESS) {
            rig.step();
        }
        append(rig, segment(2, 1), 3);
        awaitSample(rig, 13);
        append(rig, segment(1, 0), 4);
        await(rig, cut(id(2, 1), 3, id(3, 1), 0, id(1, 0), 5), name);
        assertThat(rig.store.emptied()).as(name).containsExactly(segment(0, 0));
        assertThat(rig.store.get(segment(2, 1)).startOffset).as(name).isEqualTo(3);
        assertThat(rig.store.get(segment(1, 0)).startOffset).as(name).isEqualTo(5);

        rig.execute(new StreamCommand.CreateReaderGroup("s", "g", ReaderGroupConfiguration.forStreams(GROUP, 1, S)));
        StreamCut released = cut(id(2, 1), 3, id(3, 1), 0, id(1, 0), 6);
        rig.execute(new StreamCommand.UpdateSubscriberCut(S, "s/g", GROUP, 0, released));
        append(rig, segment(3, 1), 10);
        await(rig, released, name);
        rig.execute(new StreamCommand.SealStream(S));
        assertThat(rig.execute(new StreamCommand.DeleteStream(S)))
                .as(name)
                .isIn(StreamReply.DeleteStreamStatus.SUCCESS, StreamReply.DeleteStreamStatus.STREAM_NOT_FOUND);
        assertThat(rig.rows(SampleRow.class)).as(name).isEmpty();
    }

    private static void awaitSample(StreamsHarness rig, long size) {
        for (int steps = 0;
                rig.hasUncommittedRecords()
                        || rig.rows(SampleRow.class).stream().noneMatch(s -> s.size() == size);
                steps++) {
            assertThat(steps).isLessThan(100_000);
            rig.step();
        }
    }

    private static void await(StreamsHarness rig, StreamCut head, String name) {
        for (int steps = 0;
                !head(rig).equals(head) || !rig.rows(Row.WorkRow.class).isEmpty();
                steps++) {
            assertThat(steps)
                    .as("%s: head is %s, expected %s", name, head(rig), head)
                    .isLessThan(10_000);
            rig.step();
        }
    }
}
