/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

/**
 * Maps segments to hash slots. All epochs of a segment number, and the transaction and transient segments that merge
 * into it, share one slot, so a merge never crosses partitions. The hash function must never change, because it
 * determines where data is stored.
 */
public final class Slots {
    /** Number of slots. Slots are numbered from 0 to {@code COUNT - 1}. */
    public static final int COUNT = 1024;

    private static final long SEED = 0x48656164L;

    private Slots() {}

    /** Returns the slot for a qualified segment name of any type. */
    public static int of(String segment) {
        return (int) (Murmur3.hash(SegmentName.slotName(segment), SEED).first() & (COUNT - 1));
    }

    /**
     * Returns the lowest segment number from {@code from} that puts a segment of a stream into a slot, or a number of at least
     * {@link Integer#MAX_VALUE} if there is none. Takes {@link #COUNT} hashes on average.
     *
     * @param stream the scoped name of the stream
     */
    public static long firstNumberIn(int slot, String stream, long from) {
        byte[] name = {};
        long number = from;
        for (; number < Integer.MAX_VALUE; number++) {
            if (number == from || number % 10 == 0) {
                name = Murmur3.codeUnits(stream + '/' + number);
            } else {
                // Only the last digit has changed.
                name[name.length - 2]++;
            }
            if ((Murmur3.hash(name, SEED).first() & (COUNT - 1)) == slot) {
                break;
            }
        }
        return number;
    }

    /** Returns the slot for a scope and its contents. */
    public static int ofScope(String scope) {
        return (int) (Murmur3.hash(scope, SEED).first() & (COUNT - 1));
    }
}
