/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A group's progress in one segment beyond its first unprocessed event. Losing it, or any suffix of it, only causes events
 * to be repeated. Offsets are in bytes.
 *
 * @param offset the offset of the first unprocessed event
 * @param processed the end offset of each range of processed events, by start offset
 * @param failures the number of failed attempts, by event offset
 * @param owners the number of consecutive owners that have not advanced, including the current one; see {@link CrashGuard}
 * @param role the segment's relation to failing events in sealed segments
 */
public record SegmentProgress(
        long offset, NavigableMap<Long, Long> processed, NavigableMap<Long, Integer> failures, int owners, Role role) {
    public static final SegmentProgress NONE =
            new SegmentProgress(0, new TreeMap<>(), new TreeMap<>(), 0, Role.CURRENT);

    /** See {@link EarlySuccessors}. The stored format depends on the order. */
    public enum Role {
        /** The segment is assigned or unassigned, and is not stalled. */
        CURRENT,
        /** The segment has been read to its end, and one of its unfinished events has failed. */
        STALLED,
        /** The segment has an incomplete predecessor. Its progress is valid only together with the predecessor's. */
        EARLY
    }

    /** Bounds the size of a commit. An entry typically takes 2 to 6 bytes. */
    private static final int MAX_SEGMENT_ENTRIES = 1 << 13;

    /** Bounds the size of the group's snapshot. */
    private static final int MAX_GROUP_ENTRIES = 1 << 15;

    public SegmentProgress {
        processed = Collections.unmodifiableNavigableMap(processed);
        failures = Collections.unmodifiableNavigableMap(failures);
    }

    /** Returns how many ranges, and how many failure counts, each segment of a group may store. */
    static int maxEntries(int segments) {
        return Math.min(MAX_SEGMENT_ENTRIES, MAX_GROUP_ENTRIES / segments);
    }

    boolean isEmpty() {
        return processed.isEmpty() && failures.isEmpty() && owners == 0 && role != Role.STALLED;
    }

    SegmentProgress withOwners(int count) {
        SegmentProgress changed = new SegmentProgress(offset, processed, failures, count, role);
        return changed.isEmpty() ? NONE : changed;
    }

    SegmentProgress withRole(Role newRole) {
        SegmentProgress changed = new SegmentProgress(offset, processed, failures, owners, newRole);
        return changed.isEmpty() ? NONE : changed;
    }

    boolean isProcessed(long eventOffset) {
        return nextUnprocessed(eventOffset) > eventOffset;
    }

    /** Returns the end of the processed range that contains an offset, or else the offset itself. */
    long nextUnprocessed(long from) {
        Map.Entry<Long, Long> range = processed.floorEntry(from);
        return range == null ? from : Math.max(from, range.getValue());
    }

    /** Collects progress in offset order, and drops the entries that exceed a limit. */
    static final class Builder {
        private final int maxEntries;
        private final NavigableMap<Long, Long> processed = new TreeMap<>();
        private final NavigableMap<Long, Integer> failures = new TreeMap<>();

        Builder(int maxEntries) {
            this.maxEntries = maxEntries;
        }

        void addProcessed(long start, long end) {
            if (start >= end) {
                return;
            }
            Map.Entry<Long, Long> last = processed.lastEntry();
            if (last != null && last.getValue() == start) {
                processed.put(last.getKey(), end);
            } else if (processed.size() < maxEntries) {
                processed.put(start, end);
            }
        }

        void addFailures(long eventOffset, int count) {
            if (count > 0 && failures.size() < maxEntries) {
                failures.put(eventOffset, count);
            }
        }

        /** Adds the part of {@code other} that starts at {@code from}. */
        void addTail(SegmentProgress other, long from) {
            other.processed.forEach((start, end) -> addProcessed(Math.max(start, from), end));
            other.failures.tailMap(from).forEach(this::addFailures);
        }

        SegmentProgress build(long offset) {
            return processed.isEmpty() && failures.isEmpty()
                    ? NONE
                    : new SegmentProgress(offset, processed, failures, 0, Role.CURRENT);
        }
    }
}
