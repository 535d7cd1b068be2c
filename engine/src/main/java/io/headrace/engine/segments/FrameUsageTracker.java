/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * Counts the extents in each frame to determine which part of the log must be retained. A sorted array holds one entry
 * per referenced frame. Frames arrive in ascending order, so new entries are appended. Unreferenced entries in the
 * middle are swept once they make up half of the array, so its size is proportional to the number of referenced frames
 * rather than to the log length.
 */
final class FrameUsageTracker {
    /**
     * Low bits of an entry that hold the count, enough for all records of a 1 MiB frame. The high bits hold the frame
     * number.
     */
    private static final int COUNT_BITS = 20;

    private static final long COUNT_MASK = (1L << COUNT_BITS) - 1;
    private static final int MIN_CAPACITY = 16;

    private long[] entries = new long[MIN_CAPACITY];
    private int head;
    private int tail;
    private int unused;
    private long extents;

    /** Index of the last search result. Extents that are dropped together tend to be in adjacent frames. */
    private int hint;

    /** Returns the oldest referenced frame, or {@link Long#MAX_VALUE} if there is none. */
    long oldest() {
        return head == tail ? Long.MAX_VALUE : frameAt(head);
    }

    /** Increments the extent count of {@code frame}, which must not precede any previously added frame. */
    void add(long frame) {
        extents++;
        if (tail > head && frameAt(tail - 1) == frame) {
            if ((entries[tail - 1] & COUNT_MASK) == 0) {
                unused--;
            }
            entries[tail - 1]++;
            return;
        }
        if (tail > head && frameAt(tail - 1) > frame) {
            throw new IllegalStateException("frame " + frame + " added out of order after frame " + frameAt(tail - 1));
        }
        if (tail == entries.length) {
            ensureCapacity();
        }
        entries[tail++] = frame << COUNT_BITS | 1;
    }

    /** Decrements the extent count of {@code frame}. */
    void remove(long frame) {
        int index = find(frame);
        hint = index;
        extents--;
        entries[index]--;
        if ((entries[index] & COUNT_MASK) != 0) {
            return;
        }
        unused++;
        while (head < tail && (entries[head] & COUNT_MASK) == 0) {
            head++;
            unused--;
        }
        if (unused > (tail - head) / 2 && tail - head > MIN_CAPACITY) {
            sweep(entries);
        }
    }

    /** Callback invoked for each referenced frame. */
    interface Visitor {
        void visit(long frame, long extents);
    }

    /** Visits the referenced frames in ascending order. */
    void forEach(Visitor visitor) {
        for (int index = head; index < tail; index++) {
            if ((entries[index] & COUNT_MASK) != 0) {
                visitor.visit(frameAt(index), entries[index] & COUNT_MASK);
            }
        }
    }

    int count() {
        return tail - head - unused;
    }

    /** Returns the total extent count across all frames. */
    long extents() {
        return extents;
    }

    /** Restores a frame's extent count. Frames must be restored in ascending order. */
    void restore(long frame, long count) {
        if (count < 1 || count > COUNT_MASK || frame < 0 || frame >= 1L << (Long.SIZE - COUNT_BITS - 1)) {
            throw new IllegalStateException("invalid frame entry: frame " + frame + " with " + count + " extents");
        }
        add(frame);
        entries[tail - 1] += count - 1;
        extents += count - 1;
    }

    private int find(long frame) {
        for (int index = hint; index <= hint + 1; index++) {
            if (index >= head && index < tail && frameAt(index) == frame) {
                return index;
            }
        }
        int low = head;
        int high = tail - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long found = frameAt(middle);
            if (found < frame) {
                low = middle + 1;
            } else if (found > frame) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        throw new IllegalStateException("frame " + frame + " is not in use");
    }

    private void ensureCapacity() {
        int live = tail - head - unused;
        sweep(
                live > entries.length / 2
                        ? new long[Math.max(MIN_CAPACITY, entries.length + entries.length / 2)]
                        : entries);
    }

    /** Compacts the live entries to the start of {@code target}. */
    private void sweep(long[] target) {
        int to = 0;
        for (int from = head; from < tail; from++) {
            if ((entries[from] & COUNT_MASK) != 0) {
                target[to++] = entries[from];
            }
        }
        entries = target;
        head = 0;
        tail = to;
        unused = 0;
        hint = 0;
    }

    private long frameAt(int index) {
        return entries[index] >>> COUNT_BITS;
    }
}
