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

    /** Returns the slot for a scope and its contents. */
    public static int ofScope(String scope) {
        return (int) (Murmur3.hash(scope, SEED).first() & (COUNT - 1));
    }
}
