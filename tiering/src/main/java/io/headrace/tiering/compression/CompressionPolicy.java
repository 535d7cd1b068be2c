/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.compression;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntPredicate;

/** Decides whether the writers of one destination may compress, and counts the result. Thread-safe. */
public final class CompressionPolicy {
    private final IntPredicate permit;
    private final LongAdder inputBytes = new LongAdder();
    private final LongAdder outputBytes = new LongAdder();

    /**
     * Creates a policy.
     *
     * @param permit is asked before each attempt whether the given number of bytes may be compressed; must be thread-safe
     */
    public CompressionPolicy(IntPredicate permit) {
        this.permit = permit;
    }

    /** Creates a policy that permits either every attempt or none. */
    public static CompressionPolicy fixed(boolean enabled) {
        return new CompressionPolicy(bytes -> enabled);
    }

    /** Returns the number of bytes written so far, measured before compression. */
    public long inputBytes() {
        return inputBytes.sum();
    }

    /** Returns the number of bytes written so far, measured after compression. Includes data that stayed uncompressed. */
    public long outputBytes() {
        return outputBytes.sum();
    }

    /** Counts data that was written without passing through a {@link Compressor}. */
    public void recordUncompressed(int bytes) {
        record(bytes, bytes);
    }

    void record(int input, int output) {
        inputBytes.add(input);
        outputBytes.add(output);
    }

    boolean permits(int bytes) {
        return permit.test(bytes);
    }
}
