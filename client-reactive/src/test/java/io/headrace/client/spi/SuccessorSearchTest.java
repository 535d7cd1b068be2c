/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.testkit.runner.TestTier;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class SuccessorSearchTest {
    /** Successors by segment ID. */
    private final Map<Long, List<Successor>> stream = new HashMap<>();

    private final List<Long> lookups = new ArrayList<>();

    /** Pending responses, each delivered in a separate turn. */
    private final Deque<Runnable> responses = new ArrayDeque<>();

    private final SuccessorSearch search = new SuccessorSearch(this::lookUp);

    private Future<List<Successor>> lookUp(long segment) {
        lookups.add(segment);
        Promise<List<Successor>> response = Promise.promise();
        responses.add(() -> response.complete(stream.getOrDefault(segment, List.of())));
        return response.future();
    }

    private void completeLookups() {
        while (!responses.isEmpty()) {
            responses.remove().run();
        }
    }

    private static Successor successor(long id, Long... predecessors) {
        return new Successor(new StreamSegment(id, 0, 1), List.of(predecessors));
    }

    /**
     * Many segments are merged in pairs. In each pair, one segment is fully read and the other succeeds a segment that
     * is still being read.
     */
    @Test
    @Tag("scaled")
    void looksUpEachSegmentOnce() {
        int merged = TestTier.size(100, 1_000, 1_000);
        Set<Long> known = new TreeSet<>();
        for (int i = 0; i < merged; i++) {
            long read = SegmentName.id(1, 2 * i);
            long late = SegmentName.id(1, 2 * i + 1);
            long before = SegmentName.id(0, i);
            Successor both = successor(SegmentName.id(2, i), read, late);
            stream.put(before, List.of(successor(late, before)));
            stream.put(read, List.of(both));
            stream.put(late, List.of(both));
            known.add(before);
            known.add(read);
        }
        List<Future<List<Successor>>> results = new ArrayList<>();
        for (int i = 0; i < merged; i++) {
            results.add(search.findSuccessors(SegmentName.id(1, 2 * i), known, Set.of()));
        }
        completeLookups();
        for (int i = 0; i < merged; i++) {
            assertThat(results.get(i).result())
                    .isEqualTo(stream.getOrDefault(SegmentName.id(1, 2 * i), List.of()))
                    .isNotEmpty();
        }
        assertThat(lookups).doesNotHaveDuplicates().hasSize(2 * merged);
    }

    @Test
    void repeatsLookupForPreviouslyUnsealedSegment() {
        long first = SegmentName.id(0, 0);
        long second = SegmentName.id(0, 1);
        long third = SegmentName.id(0, 2);
        long neverRead = SegmentName.id(1, 3);
        stream.put(second, List.of(successor(SegmentName.id(2, 4), second, neverRead)));
        Future<List<Successor>> early = search.findSuccessors(second, Set.of(first, second, third), Set.of());
        completeLookups();
        assertThat(early.result()).containsExactly(successor(SegmentName.id(2, 4), second));

        long afterFirst = SegmentName.id(3, 5);
        Successor merged = successor(SegmentName.id(4, 6), third, afterFirst);
        stream.put(first, List.of(successor(afterFirst, first)));
        stream.put(third, List.of(merged));
        Future<List<Successor>> late = search.findSuccessors(third, Set.of(first, third), Set.of());
        completeLookups();
        assertThat(late.result()).containsExactly(merged);
    }
}
