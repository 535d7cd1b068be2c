/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.segment;
import static io.headrace.engine.streams.RetainedStreams.EACH_SECOND;
import static io.headrace.engine.streams.RetainedStreams.GROUP;
import static io.headrace.engine.streams.RetainedStreams.append;
import static io.headrace.engine.streams.RetainedStreams.head;
import static io.headrace.engine.streams.RetainedStreams.prepare;
import static io.headrace.engine.streams.RetainedStreams.release;
import static io.headrace.engine.streams.RetainedStreams.rig;
import static io.headrace.engine.streams.RetainedStreams.subscribe;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests retention under random changes, faults and crashes. */
class RetentionFaultsTest {
    /** The head never moves backwards and, without a maximum, never passes a subscriber's reported position. */
    @Test
    void anythingMayHappen() {
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            boolean bySize = random.nextBoolean();
            RetentionPolicy.Type type = bySize ? RetentionPolicy.Type.SIZE : RetentionPolicy.Type.TIME;
            Rig rig = rig(1, type, bySize ? random.nextInt(20) : random.nextInt(4_000), Long.MAX_VALUE);
            List<UUID> groups = List.of(GROUP, new UUID(4, 4));
            Map<UUID, StreamCut> needed = new HashMap<>();
            for (UUID group : groups) {
                subscribe(rig, "g" + group, group);
                StreamCut cut = tail(rig);
                release(rig, "g" + group, group, cut);
                needed.put(group, cut);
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
                    needed.put(group, cut);
                }
                if (random.nextInt(10) == 0) {
                    rig.crash();
                }
                rig.pass(random.nextInt(1_500));
                EpochGraph graph = new EpochGraph();
                rig.rows(Row.EpochRow.class).stream()
                        .filter(row -> row.name().equals(S))
                        .forEach(row -> graph.add(row.epoch()));
                StreamCut now = head(rig);
                assertThat(StreamCuts.compare(graph, now, head))
                        .as("seed %d: head %s must not precede %s", seed, now, head)
                        .isEqualTo(StreamCuts.Order.EQUAL_OR_AFTER);
                needed.forEach((group, cut) ->
                        assertThat(StreamCuts.compare(graph, cut, now)).isEqualTo(StreamCuts.Order.EQUAL_OR_AFTER));
                moved += now.equals(head) ? 0 : 1;
                head = now;
            }
            assertThat(moved).as("seed %d", seed).isGreaterThan(2);
        }
    }

    private static List<SegmentRange> current(Rig rig) {
        return ((StreamReply.Segments) rig.ask(new StreamCommand.GetCurrentSegments(S))).segments();
    }

    private static StreamCut tail(Rig rig) {
        Map<Long, Long> offsets = new HashMap<>();
        for (SegmentRange segment : current(rig)) {
            offsets.put(segment.id(), (long)
                    rig.store.events(SegmentNames.segment(S, segment.id())).size());
        }
        return StreamCut.of(offsets);
    }

    /** Splits a segment, or merges it with the next one. */
    private static void scale(Rig rig, Random random, List<SegmentRange> current) {
        int first = random.nextInt(current.size());
        SegmentRange one = current.get(first);
        if (first + 1 < current.size() && random.nextBoolean()) {
            SegmentRange two = current.get(first + 1);
            rig.ask(new StreamCommand.Scale(S, Set.of(one.id(), two.id()), ranges(one.low(), two.high())));
        } else {
            double middle = (one.low() + one.high()) / 2;
            rig.ask(new StreamCommand.Scale(S, Set.of(one.id()), ranges(one.low(), middle, middle, one.high())));
        }
        rig.settle();
    }

    @Test
    void crashAtAnyStep() {
        int points = 0;
        for (int crashAt = 1; ; crashAt++) {
            Rig rig = new Rig(0, EACH_SECOND);
            rig.crashAt = crashAt;
            story(rig, "crash at step " + crashAt);
            if (rig.steps < crashAt) {
                break;
            }
            points++;
        }
        assertThat(points).isGreaterThan(50);
    }

    @Test
    void faultsAndCrashes() {
        for (long seed = 1; seed <= 60; seed++) {
            Rig rig = new Rig(seed, EACH_SECOND);
            rig.faults = 0.15;
            rig.crashChance = seed % 3 == 0 ? 0 : 0.01;
            rig.snapshotEvery = seed % 2 == 0 ? 50 : 0;
            story(rig, "seed " + seed);
        }
    }

    /** Verifies that, despite faults, the head reaches the expected position and all earlier data is deleted. */
    private static void story(Rig rig, String name) {
        prepare(rig, 2, RetentionPolicy.Type.SIZE, 4, 50);
        append(rig, segment(0, 0), 5);
        append(rig, segment(1, 0), 5);
        awaitSample(rig, 10);
        rig.ask(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        while (rig.ask(new StreamCommand.CheckScale(S, 0)) != StreamReply.CheckScaleStatus.SUCCESS) {
            rig.step();
        }
        append(rig, segment(2, 1), 3);
        awaitSample(rig, 13);
        append(rig, segment(1, 0), 4);
        await(rig, cut(id(2, 1), 3, id(3, 1), 0, id(1, 0), 5), name);
        assertThat(rig.store.segments.keySet())
                .as(name)
                .containsExactly("s/_MARKa/0.#epoch.0", segment(1, 0), segment(2, 1), segment(3, 1));
        assertThat(rig.store.get(segment(2, 1)).startOffset).as(name).isEqualTo(3);
        assertThat(rig.store.get(segment(1, 0)).startOffset).as(name).isEqualTo(5);

        rig.ask(new StreamCommand.CreateReaderGroup("s", "g", ReaderGroupConfiguration.over(GROUP, 1, S)));
        StreamCut needed = cut(id(2, 1), 3, id(3, 1), 0, id(1, 0), 6);
        rig.ask(new StreamCommand.UpdateSubscriberCut(S, "s/g", GROUP, 0, needed));
        append(rig, segment(3, 1), 10);
        await(rig, needed, name);
        rig.ask(new StreamCommand.SealStream(S));
        assertThat(rig.ask(new StreamCommand.DeleteStream(S)))
                .as(name)
                .isIn(StreamReply.DeleteStreamStatus.SUCCESS, StreamReply.DeleteStreamStatus.STREAM_NOT_FOUND);
        assertThat(rig.rows(SampleRow.class)).as(name).isEmpty();
    }

    private static void awaitSample(Rig rig, long size) {
        for (int steps = 0; rig.rows(SampleRow.class).stream().noneMatch(s -> s.size() == size); steps++) {
            assertThat(steps).isLessThan(100_000);
            rig.step();
        }
    }

    private static void await(Rig rig, StreamCut head, String name) {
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
