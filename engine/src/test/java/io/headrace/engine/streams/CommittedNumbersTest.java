/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CommittedNumbersTest {

    private static SortedMap<Long, Long> of(long... numbers) {
        SortedMap<Long, Long> ranges = new TreeMap<>();
        for (long number : numbers) {
            ranges = CommittedNumbers.with(ranges, number);
        }
        return ranges;
    }

    @Test
    void coalescesConsecutiveNumbersAddedInAnyOrder() {
        List<Long> numbers = new ArrayList<>();
        for (long i = 100; i < 160; i++) {
            numbers.add(i);
        }
        Collections.shuffle(numbers, new Random(1));
        SortedMap<Long, Long> ranges = new TreeMap<>();
        for (long number : numbers) {
            assertThat(CommittedNumbers.contains(ranges, number)).isFalse();
            ranges = CommittedNumbers.with(ranges, number);
            assertThat(CommittedNumbers.contains(ranges, number)).isTrue();
            assertThat(CommittedNumbers.with(ranges, number)).isEqualTo(ranges);
        }
        assertThat(ranges).isEqualTo(new TreeMap<>(Collections.singletonMap(100L, 159L)));
        assertThat(CommittedNumbers.contains(ranges, 99)).isFalse();
        assertThat(CommittedNumbers.contains(ranges, 160)).isFalse();
    }

    @Test
    void doesNotWrapAroundAtLongBounds() {
        SortedMap<Long, Long> ranges = of(Long.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE - 1);
        assertThat(ranges).hasSize(2);
        assertThat(CommittedNumbers.contains(ranges, 0)).isFalse();
        assertThat(CommittedNumbers.contains(ranges, Long.MAX_VALUE - 1)).isTrue();
    }

    @Test
    void closesLowestGapWhenRangeLimitIsExceeded() {
        SortedMap<Long, Long> ranges = new TreeMap<>();
        for (long i = 0; i <= CommittedNumbers.MAX_RANGES; i++) {
            ranges = CommittedNumbers.with(ranges, 10 * i);
        }
        assertThat(ranges).hasSize(CommittedNumbers.MAX_RANGES).containsEntry(0L, 10L);
        assertThat(CommittedNumbers.contains(ranges, 5)).isTrue();
        assertThat(CommittedNumbers.contains(ranges, 15)).isFalse();
        assertThat(CommittedNumbers.contains(ranges, -1)).isFalse();
    }
}
