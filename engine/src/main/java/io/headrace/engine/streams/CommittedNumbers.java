/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Operations on sets of commit numbers, stored as ranges that map the first number to the last. Owners use increasing
 * numbers, so a set is usually a single range. Above {@link #MAX_RANGES}, the two lowest ranges are merged and the
 * numbers between them become {@linkplain #isUncertain uncertain}.
 */
final class CommittedNumbers {
    static final int MAX_RANGES = 64;

    private CommittedNumbers() {}

    static boolean contains(SortedMap<Long, Long> ranges, long number) {
        Map.Entry<Long, Long> below = new TreeMap<>(ranges).floorEntry(number);
        return below != null && number <= below.getValue();
    }

    /** Returns whether a number may be contained only because ranges were merged. */
    static boolean isUncertain(SortedMap<Long, Long> ranges, long number) {
        if (ranges.size() < MAX_RANGES) {
            return false;
        }
        Map.Entry<Long, Long> lowest = ranges.entrySet().iterator().next();
        return lowest.getKey() < number && number < lowest.getValue();
    }

    static SortedMap<Long, Long> with(SortedMap<Long, Long> ranges, long number) {
        TreeMap<Long, Long> next = new TreeMap<>(ranges);
        if (contains(ranges, number)) {
            return next;
        }
        Map.Entry<Long, Long> below = next.lowerEntry(number);
        long first = below != null && below.getValue() + 1 == number ? below.getKey() : number;
        Map.Entry<Long, Long> above = next.higherEntry(number);
        long last = number;
        // A full set stays full, which shows that its lowest range may include gaps.
        if (above != null && above.getKey() - 1 == number && ranges.size() < MAX_RANGES) {
            last = above.getValue();
            next.remove(above.getKey());
        }
        next.put(first, last);
        if (next.size() > MAX_RANGES) {
            long lowest = next.firstKey();
            next.pollFirstEntry();
            next.put(lowest, next.pollFirstEntry().getValue());
        }
        return next;
    }
}
