/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.state.Varint;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * When the data of a segment was appended, in whole seconds since the Unix epoch. An entry is an offset, and the first and the
 * last second in which the data from there up to the next entry came. All offsets are beginnings of appends, and
 * so of events.
 *
 * <p>There is a new entry in each second in which data comes, and after each MiB.
 * Whenever their number reaches 128 or a larger power of two, they
 * are thinned out: data of the last minute keeps an entry for each second, that of the last hour one for each minute, of two
 * days one for each hour, of a year one for each day, and older data one for each 30 days. So there are never many, and what
 * is asked for in such whole units is found exactly. More are kept where there is much data between two of them, so that an event
 * is known near each offset. When this happens depends on the entries alone, so that each owner has the same ones.
 *
 * <p>16 bytes per entry, in one array. Durable format, at the end of a segment's row; {@code var} is an unsigned {@link
 * Varint}:
 *
 * <pre>
 * var entry count | per entry: var offset - offset before | var first second - last second before | var last - first second
 * </pre>
 */
final class TimeIndex {
    private static final long MINUTE = 60;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    /** Entries that are never thinned out. */
    private static final int UNTHINNED_ENTRIES = 128;

    /** Bytes between two entries that are no reason to keep one between them; or this part of all bytes, if that is more. */
    private static final long NEAR_BYTES = 16L << 20;

    /** Distance of entries within one second. It limits the intact data that readers lose when they skip damage. */
    private static final long ENTRY_BYTES = 1 << 20;

    private static final int NEAR_PART = 512;

    private static final long[] NONE = {};

    /** Per entry: its offset, then the first and the last second, in 32 bits each. */
    private long[] packed = NONE;

    private int count;

    /** Entries that there is memory for. */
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
     * Data begins at {@code offset} that was appended at {@code millis}. If the clock was set back, it counts as appended in the
     * last second that is known.
     */
    void add(long offset, long millis) {
        long second = Math.max(millis / 1000, count == 0 ? 0 : last(count - 1));
        if (count == 0 || second > last(count - 1) || offset - offset(count - 1) >= ENTRY_BYTES) {
            add(offset, second, second);
            if (count >= UNTHINNED_ENTRIES && Integer.bitCount(count) == 1) {
                thinOut(second);
            }
        }
    }

    /** Data begins at {@code offset} that was appended from one second to another. */
    void add(long offset, long first, long last) {
        if (2 * count == packed.length) {
            packed = Arrays.copyOf(packed, Math.max(4, 2 * packed.length));
        }
        set(count++, offset, first, last);
    }

    private void thinOut(long now) {
        int kept = 1;
        long near = Math.max(NEAR_BYTES, (offset(count - 1) - offset(0)) / NEAR_PART);
        for (int i = 1; i < count; i++) {
            long unit = unit(now - first(i));
            boolean isNear = i + 1 == count || offset(i + 1) - offset(kept - 1) <= near;
            if (isNear && first(i) / unit == first(kept - 1) / unit) {
                set(kept - 1, offset(kept - 1), first(kept - 1), last(i));
            } else {
                set(kept++, offset(i), first(i), last(i));
            }
        }
        count = kept;
    }

    /** Seconds that share an entry when they are {@code age} seconds ago. Each is a multiple of the one before. */
    private static long unit(long age) {
        if (age < MINUTE) {
            return 1;
        } else if (age < HOUR) {
            return MINUTE;
        } else if (age < 2 * DAY) {
            return HOUR;
        }
        return age < 366 * DAY ? DAY : 30 * DAY;
    }

    /** Forgets data that is no longer there. */
    void dropBelow(long offset) {
        int gone = 0;
        while (gone + 1 < count && offset(gone + 1) <= offset) {
            gone++;
        }
        if (gone > 0) {
            count -= gone;
            System.arraycopy(packed, 2 * gone, packed, 0, 2 * count);
        }
    }

    /**
     * Where the data begins that was appended in the second of {@code millis} or later: never behind such data, but before it if
     * seconds share an entry. {@code length} if there is none.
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

    /** When the byte at an offset was appended, in milliseconds: the earliest time that is possible. There must be data. */
    long millisOf(long offset) {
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
        return 1000 * first(low);
    }

    /** The first known beginning of an event at an offset or behind it; {@code length} if none is known. */
    long eventFrom(long offset, long length) {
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

    /** Reads what {@link #write} wrote, into an empty index. */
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
