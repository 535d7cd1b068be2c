/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.withCachedStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successor;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SuccessorQueryTest {

    /**
     * Reader groups store these answers, and combine those that different clients and releases received. A group that is
     * given an additional predecessor waits for it even if it has already been read.
     */
    @Test
    @Seeded
    void reportsExactlyTheOverlappingSuccessorsAndPredecessors() {
        Seeds.run(20, 200, seed -> {
            Random random = new Random(seed);
            StreamsHarness rig = withCachedStream(1);
            Map<Long, List<Successor>> expected = new HashMap<>();
            for (int i = 0; i < 8; i++) {
                List<SegmentRange> before = current(rig);
                scale(rig, before, random);
                List<SegmentRange> after = current(rig);
                assertThat(after).isNotEqualTo(before);
                after.forEach(open -> expected.put(open.id(), List.of()));
                before.stream()
                        .filter(segment -> !after.contains(segment))
                        .forEach(replaced -> expected.put(replaced.id(), successors(replaced, before, after)));

                expected.forEach((id, successors) -> assertThat(
                                ((Successors) rig.execute(new StreamCommand.GetSuccessors(S, id))).successors())
                        .containsExactlyInAnyOrderElementsOf(successors));
            }
        });
    }

    private static List<Successor> successors(
            SegmentRange replaced, List<SegmentRange> before, List<SegmentRange> after) {
        return after.stream()
                .filter(replaced::overlaps)
                .map(next -> new Successor(
                        next,
                        before.stream()
                                .filter(next::overlaps)
                                .map(SegmentRange::id)
                                .sorted()
                                .toList()))
                .toList();
    }

    private static List<SegmentRange> current(StreamsHarness rig) {
        return ((Segments) rig.execute(new StreamCommand.GetCurrentSegments(S))).segments();
    }

    /** Replaces adjacent segments with a random number of new ones. */
    private static void scale(StreamsHarness rig, List<SegmentRange> current, Random random) {
        int from = random.nextInt(current.size());
        List<SegmentRange> replaced = current.subList(from, Math.min(current.size(), from + 1 + random.nextInt(3)));
        double low = replaced.get(0).low();
        double high = replaced.get(replaced.size() - 1).high();
        List<SegmentRange> ranges = new ArrayList<>();
        for (int remaining = 1 + random.nextInt(3); remaining > 0; remaining--) {
            double end = remaining == 1 ? high : low + (high - low) / remaining;
            ranges.add(new SegmentRange(-1, low, end));
            low = end;
        }
        Set<Long> ids = Set.copyOf(replaced.stream().map(SegmentRange::id).toList());
        rig.execute(new StreamCommand.Scale(S, ids, ranges));
        rig.runUntilIdle();
    }
}
