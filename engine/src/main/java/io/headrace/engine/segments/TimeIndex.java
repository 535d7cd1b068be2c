/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.state.Varint;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * Maps segment offsets to append times, in seconds since the Unix epoch. Each entry holds an offset and the first and
 * last append second of the data up to the next entry. All offsets are append boundaries, and therefore event
 * boundaries.
 *
 * <p>An entry is added for each second with appends, and after each MiB. Whenever the entry count reaches 128 or a
 * higher power of two, the index is downsampled to one entry per second for the last minute, per minute for the last
 * hour, per hour for the last two days, per day for the last year, and per 30 days beyond that. This keeps the index
 * small, while lookups aligned to these units stay exact. Extra entries are kept across large byte ranges, so that
 * every offset is near a known event boundary. Downsampling depends only on the entries, so all owners build the same
 * index.
 *
 * <p>Uses 16 bytes per entry in a single array. Durable format, stored at the end of the segment row, where {@code var}
 * is an unsigned {@link Varint}:
 *
 * <pre>
 * var entry count
 * per entry: var offset - previous offset | var first second - previous last second | var last - first second
 * </pre>
 */
final class TimeIndex {
    private static final long MINUTE = 60;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    /** Minimum entry count that triggers downsampling. */
    private static final int DOWNSAMPLE_THRESHOLD = 128;

    /**
     * Downsampling may leave gaps of this many bytes, or of the total size divided by {@link #GAP_DIVISOR} if that is
     * larger.
     */
    private static final long BASE_GAP_BYTES = 16L << 20;

    /**
     * Entry spacing in bytes within one second. Limits the intact data that readers lose when they skip a damaged
     * range.
     */
    private static final long ENTRY_INTERVAL_BYTES = 1 << 20;

    private static final int GAP_DIVISOR = 512;

    private static final long[] NONE = {};

    /** Two longs per entry: the offset, then the first and last second in 32 bits each. */
    private long[] packed = NONE;

    private int count;

    /** Returns the number of entries that the backing array can hold. */
    int capacity() {
        return packed.length / 2;
    }

    private long offset(int index) {
        return packed[2 * index];
    }

    private long first(int index) {
        return packed[2 * index + 1] >>> Integer.SIZE;
    }

    private long last(int index) {
        return packed[2 * index + 1] & 0xFFFF_FFFFL;
    }

    private void set(int index, long offset, long first, long last) {
        packed[2 * index] = offset;
        packed[2 * index + 1] = first << Integer.SIZE | last;
    }

    /**
     * Records an append at {@code offset} and time {@code millis}. If the clock moved backwards, the latest recorded
     * second is used instead.
     */
    void add(long offset, long millis) {
        long second = Math.max(millis / 1000, count == 0 ? 0 : last(count - 1));
        if (count == 0 || second > last(count - 1) || offset - offset(count - 1) >= ENTRY_INTERVAL_BYTES) {
            add(offset, second, second);
            if (count >= DOWNSAMPLE_THRESHOLD && Integer.bitCount(count) == 1) {
                downsample(second);
            }
        }
    }

    /** Adds an entry for data starting at {@code offset} that was appended between the given seconds. */
    void add(long offset, long first, long last) {
        if (2 * count == packed.length) {
            packed = Arrays.copyOf(packed, Math.max(4, 2 * packed.length));
        }
        set(count++, offset, first, last);
    }

    private void downsample(long now) {
        int kept = 1;
        long maxGap = Math.max(BASE_GAP_BYTES, (offset(count - 1) - offset(0)) / GAP_DIVISOR);
        for (int i = 1; i < count; i++) {
            long resolution = resolution(now - first(i));
            boolean isNear = i + 1 == count || offset(i + 1) - offset(kept - 1) <= maxGap;
            if (isNear && first(i) / resolution == first(kept - 1) / resolution) {
                set(kept - 1, offset(kept - 1), first(kept - 1), last(i));
            } else {
                set(kept++, offset(i), first(i), last(i));
            }
        }
        count = kept;
    }

    /**
     * Returns the resolution in seconds for data that is {@code age} seconds old. Each resolution is a multiple of the
     * next finer one.
     */
    private static long resolution(long age) {
        if (age < MINUTE) {
            return 1;
        } else if (age < HOUR) {
            return MINUTE;
        } else if (age < 2 * DAY) {
            return HOUR;
        }
        return age < 366 * DAY ? DAY : 30 * DAY;
    }

    /**
     * Records data that a rebuild has recovered.
     *
     * @param boundary an event boundary in the data; the last entry absorbs the data unless this is beyond its offset
     */
    void addRecovered(long boundary, long firstSecond, long lastSecond) {
        long latest = count == 0 ? 0 : last(count - 1);
        if (count == 0 || boundary > offset(count - 1)) {
            add(boundary, Math.max(latest, firstSecond), Math.max(latest, lastSecond));
        } else {
            set(count - 1, offset(count - 1), first(count - 1), Math.max(latest, lastSecond));
        }
    }

    /** Drops the entries for data that a rebuild has cut off. */
    void dropFrom(long offset) {
        while (count > 1 && offset(count - 1) >= offset) {
            count--;
        }
    }

    /** Drops the entries for truncated data. */
    void dropBelow(long offset) {
        int dropped = 0;
        while (dropped + 1 < count && offset(dropped + 1) <= offset) {
            dropped++;
        }
        if (dropped > 0) {
            count -= dropped;
            System.arraycopy(packed, 2 * dropped, packed, 0, 2 * count);
        }
    }

    /**
     * Returns the offset of the first data appended in or after the second containing {@code millis}, or {@code length}
     * if there is none. The result never skips matching data, but may be earlier if the entry spans several seconds.
     */
    long offsetAt(long millis, long length) {
        long second = Math.floorDiv(millis, 1000);
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (last(middle) < second) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == count ? length : offset(low);
    }

    /**
     * Returns the earliest possible append time of the byte at an offset, in milliseconds. The index must not be empty.
     */
    long millisOf(long offset) {
        return 1000 * first(indexOf(offset));
    }

    /** Like {@link #millisOf}, but returns the start of the latest possible second. */
    long lastMillisOf(long offset) {
        return 1000 * last(indexOf(offset));
    }

    /** Returns the last known event boundary at or before an offset, or 0 if none is known. */
    long previousEventBoundary(long offset) {
        return count == 0 || offset(0) > offset ? 0 : offset(indexOf(offset));
    }

    private int indexOf(long offset) {
        int low = 0;
        int high = count - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (offset(middle) <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the first known event boundary at or after an offset, or {@code length} if none is known. */
    long nextEventBoundary(long offset, long length) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (offset(middle) < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == count ? length : offset(low);
    }

    void write(ByteBuf out) {
        Varint.write(out, count);
        long offset = 0;
        long second = 0;
        for (int i = 0; i < count; i++) {
            Varint.write(out, offset(i) - offset);
            Varint.write(out, first(i) - second);
            Varint.write(out, last(i) - first(i));
            offset = offset(i);
            second = last(i);
        }
    }

    /** Reads the output of {@link #write} into an empty index. */
    void read(ByteBuf in) {
        long offset = 0;
        long second = 0;
        for (long left = Varint.read(in); left > 0; left--) {
            offset += Varint.read(in);
            long first = second + Varint.read(in);
            second = first + Varint.read(in);
            add(offset, first, second);
        }
    }
}
