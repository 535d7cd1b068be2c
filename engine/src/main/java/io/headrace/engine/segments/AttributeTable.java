/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import java.util.Arrays;
import java.util.Comparator;

/**
 * Maps 16-byte IDs to 64-bit values, using a flat hash table (open addressing, linear probing) with no per-entry
 * objects. A slot whose value is {@link SegmentCommand#NO_VALUE} is free.
 */
final class AttributeTable {
    private static final int WIDTH = 3;
    private static final int MIN_CAPACITY = 2;

    /** Callback invoked for each attribute. */
    interface Visitor {
        void visit(long idHigh, long idLow, long value);
    }

    /** Three longs per slot: high ID bits, low ID bits and value. The slot count is a power of two. */
    private long[] slots = emptySlots(MIN_CAPACITY);

    private int count;

    int count() {
        return count;
    }

    /** Returns the value, or {@link SegmentCommand#NO_VALUE} if the attribute is not set. */
    long get(long idHigh, long idLow) {
        return slots[find(idHigh, idLow) + 2];
    }

    /** Sets a value; {@link SegmentCommand#NO_VALUE} removes the attribute. */
    void put(long idHigh, long idLow, long value) {
        int index = find(idHigh, idLow);
        boolean present = slots[index + 2] != SegmentCommand.NO_VALUE;
        if (value == SegmentCommand.NO_VALUE) {
            if (present) {
                removeAt(index / WIDTH);
            }
            return;
        }
        if (!present) {
            if ((count + 1) * 4L > capacity() * 3L) {
                grow();
                index = find(idHigh, idLow);
            }
            slots[index] = idHigh;
            slots[index + 1] = idLow;
            count++;
        }
        slots[index + 2] = value;
    }

    /** Visits all attributes in ascending ID order, so that equal states produce identical snapshots. */
    void forEach(Visitor visitor) {
        Integer[] used = new Integer[count];
        int next = 0;
        for (int index = 0; index < slots.length; index += WIDTH) {
            if (slots[index + 2] != SegmentCommand.NO_VALUE) {
                used[next++] = index;
            }
        }
        Arrays.sort(
                used,
                Comparator.<Integer>comparingLong(index -> slots[index]).thenComparingLong(index -> slots[index + 1]));
        for (int index : used) {
            visitor.visit(slots[index], slots[index + 1], slots[index + 2]);
        }
    }

    /** Returns the index in {@link #slots} of the ID's slot, or of the free slot where it would be inserted. */
    private int find(long idHigh, long idLow) {
        int mask = capacity() - 1;
        int slot = hash(idHigh, idLow) & mask;
        while (true) {
            int index = slot * WIDTH;
            if (slots[index + 2] == SegmentCommand.NO_VALUE || (slots[index] == idHigh && slots[index + 1] == idLow)) {
                return index;
            }
            slot = (slot + 1) & mask;
        }
    }

    /** Frees a slot and shifts later entries back to keep their probe chains intact. */
    private void removeAt(int slot) {
        int mask = capacity() - 1;
        int hole = slot;
        int next = slot;
        while (true) {
            next = (next + 1) & mask;
            int index = next * WIDTH;
            if (slots[index + 2] == SegmentCommand.NO_VALUE) {
                break;
            }
            int home = hash(slots[index], slots[index + 1]) & mask;
            if (((next - home) & mask) >= ((next - hole) & mask)) {
                System.arraycopy(slots, index, slots, hole * WIDTH, WIDTH);
                hole = next;
            }
        }
        slots[hole * WIDTH + 2] = SegmentCommand.NO_VALUE;
        count--;
    }

    private void grow() {
        long[] old = slots;
        slots = emptySlots(capacity() * 2);
        for (int index = 0; index < old.length; index += WIDTH) {
            if (old[index + 2] != SegmentCommand.NO_VALUE) {
                System.arraycopy(old, index, slots, find(old[index], old[index + 1]), WIDTH);
            }
        }
    }

    private int capacity() {
        return slots.length / WIDTH;
    }

    private static long[] emptySlots(int capacity) {
        long[] slots = new long[Math.multiplyExact(capacity, WIDTH)];
        Arrays.fill(slots, SegmentCommand.NO_VALUE);
        return slots;
    }

    private static int hash(long idHigh, long idLow) {
        long mixed = (idHigh ^ Long.rotateLeft(idLow, 32)) * 0x9E3779B97F4A7C15L;
        return (int) (mixed >>> 32) ^ (int) (mixed >>> 12);
    }
}
