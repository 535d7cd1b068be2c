/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.internal.group.SegmentProgress;
import io.headrace.client.internal.group.SegmentProgress.Role;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedWriter;
import io.headrace.codecs.wire.WireFormatException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Serializes {@link SegmentProgress} by segment name, as an additional revision that other clients skip. All numbers are
 * compact. Each value has the offset; the ranges, each as its distance from the previous end and its length; and the
 * failures, each as its distance from the previous one and its count. The first distances start at the offset. The
 * number of owners comes last.
 *
 * <p>The revision has one map for each {@link Role}, in their order; empty maps at the end are omitted. Version 0.4.0 reads only
 * the first, because it would keep an early segment's progress after discarding that of its predecessor.
 */
final class SegmentProgressFormat {
    private static final int MIN_SEGMENT_BYTES = 6;
    private static final int MIN_ENTRY_BYTES = 2;

    private SegmentProgressFormat() {}

    static void write(VersionedWriter fields, Map<String, SegmentProgress> bySegment) {
        Map<String, SegmentProgress> remaining = new TreeMap<>(bySegment);
        for (Role role : Role.values()) {
            Map<String, SegmentProgress> inRole = new TreeMap<>(remaining);
            inRole.values().removeIf(progress -> progress.role() != role);
            fields.map(inRole, (segment, progress) -> writeOne(fields.utf(segment), progress));
            remaining.keySet().removeAll(inRole.keySet());
            if (remaining.isEmpty()) {
                return;
            }
        }
    }

    private static void writeOne(VersionedWriter fields, SegmentProgress progress) {
        long previous = progress.offset();
        fields.compactLong(previous).compactInt(progress.processed().size());
        for (Map.Entry<Long, Long> range : progress.processed().entrySet()) {
            fields.compactLong(range.getKey() - previous).compactLong(range.getValue() - range.getKey());
            previous = range.getValue();
        }
        previous = progress.offset();
        fields.compactInt(progress.failures().size());
        for (Map.Entry<Long, Integer> failure : progress.failures().entrySet()) {
            fields.compactLong(failure.getKey() - previous)
                    .compactInt(Math.min(failure.getValue(), VersionedWriter.MAX_COMPACT_INT));
            previous = failure.getKey();
        }
        fields.compactInt(progress.owners());
    }

    static SortedMap<String, SegmentProgress> read(VersionedReader fields) {
        SortedMap<String, SegmentProgress> bySegment = new TreeMap<>();
        for (Role role : Role.values()) {
            for (int remaining = fields.count(MIN_SEGMENT_BYTES); remaining > 0; remaining--) {
                bySegment.put(fields.utf(), readOne(fields, role));
            }
            if (!fields.buffer().isReadable()) {
                break;
            }
        }
        return bySegment;
    }

    private static SegmentProgress readOne(VersionedReader fields, Role role) {
        long offset = readOffset(fields, 0);
        NavigableMap<Long, Long> processed = new TreeMap<>();
        long previous = offset;
        for (int remaining = fields.count(MIN_ENTRY_BYTES); remaining > 0; remaining--) {
            long start = readOffset(fields, previous);
            previous = readOffset(fields, start);
            processed.put(start, previous);
        }
        NavigableMap<Long, Integer> failures = new TreeMap<>();
        previous = offset;
        for (int remaining = fields.count(MIN_ENTRY_BYTES); remaining > 0; remaining--) {
            previous = readOffset(fields, previous);
            failures.put(previous, fields.compactInt());
        }
        return new SegmentProgress(offset, processed, failures, fields.compactInt(), role);
    }

    private static long readOffset(VersionedReader fields, long previous) {
        long offset = previous + fields.compactLong();
        if (offset > VersionedWriter.MAX_COMPACT_LONG) {
            throw new WireFormatException("offset " + offset + " in a reader group's progress is out of range");
        }
        return offset;
    }
}
