/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Determines which watermarks a mark stream retains: the last two days, up to 64 MiB. A reader that lags further
 * receives no watermark until it reaches the oldest retained one.
 *
 * <p>A milestone maps a time to the offset of the watermark written at that time. One is added every six hours or 8
 * MiB, which keeps their number small but retains up to that much extra data. All methods are pure functions.
 */
final class WatermarkMilestones {
    static final long RETENTION_MILLIS = 48 * 3_600_000L;
    static final long RETENTION_BYTES = 64 << 20;
    private static final long INTERVAL_MILLIS = 6 * 3_600_000L;
    private static final long INTERVAL_BYTES = 8 << 20;

    private WatermarkMilestones() {}

    /**
     * Returns the updated milestones after a watermark is written. Data before the first milestone may be truncated.
     *
     * @param existing the existing milestones, mapping time to offset
     * @param offset the start offset of the watermark
     * @param end the end offset of the watermark
     */
    static SortedMap<Long, Long> update(SortedMap<Long, Long> existing, long nowMillis, long offset, long end) {
        TreeMap<Long, Long> milestones = new TreeMap<>(existing);
        Map.Entry<Long, Long> last = milestones.lastEntry();
        if (last == null) {
            milestones.put(nowMillis, offset);
        } else if (nowMillis - last.getKey() >= INTERVAL_MILLIS || offset - last.getValue() >= INTERVAL_BYTES) {
            milestones.put(Math.max(nowMillis, last.getKey() + 1), offset);
        }
        while (milestones.size() > 1 && canDropFirst(milestones, nowMillis, end)) {
            milestones.pollFirstEntry();
        }
        return milestones;
    }

    /** Returns the offset of the oldest retained watermark. Requires at least one milestone. */
    static long startOffset(SortedMap<Long, Long> milestones) {
        return milestones.values().iterator().next();
    }

    /** Returns whether the first milestone is redundant because the second already covers the retention limit. */
    private static boolean canDropFirst(NavigableMap<Long, Long> milestones, long nowMillis, long end) {
        Iterator<Map.Entry<Long, Long>> entries = milestones.entrySet().iterator();
        entries.next();
        Map.Entry<Long, Long> second = entries.next();
        return nowMillis - second.getKey() >= RETENTION_MILLIS || end - second.getValue() >= RETENTION_BYTES;
    }
}
