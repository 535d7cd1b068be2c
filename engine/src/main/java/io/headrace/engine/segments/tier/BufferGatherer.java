/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * Combines buffer regions into one buffer. Large pieces are sliced; small pieces are copied, so that a few long-lived
 * bytes do not pin whole frames. Builds one buffer at a time.
 */
public final class BufferGatherer {
    /** Maximum number of pieces per buffer, which bounds the time spent gathering. */
    static final int MAX_PIECES = 4096;

    /** Minimum average piece length for slicing instead of copying. */
    private static final int MIN_SLICE_BYTES = 16 << 10;

    private final ByteBufAllocator allocator;
    private final IntFunction<ByteBuf> copyAllocator;
    private ByteBuf[] sources = new ByteBuf[16];
    private int[] positions = new int[16];
    private int[] lengths = new int[16];
    private int pieces;
    private int total;
    private boolean copyForced;

    /**
     * Creates a gatherer.
     *
     * @param copyAllocator allocates an empty buffer of the given size for a copy
     */
    public BufferGatherer(ByteBufAllocator allocator, IntFunction<ByteBuf> copyAllocator) {
        this.allocator = allocator;
        this.copyAllocator = copyAllocator;
    }

    public void reset() {
        pieces = 0;
        total = 0;
        copyForced = false;
    }

    public boolean isEmpty() {
        return pieces == 0;
    }

    public boolean isFull() {
        return pieces >= MAX_PIECES;
    }

    /** Returns the number of bytes gathered so far. */
    int total() {
        return total;
    }

    /** Forces the result to be a copy. */
    void forceCopy() {
        copyForced = true;
    }

    /** Returns whether the pieces are large enough on average to be sliced. */
    boolean shouldSlice() {
        return total / pieces >= MIN_SLICE_BYTES;
    }

    public void add(ByteBuf source, int position, int length) {
        if (pieces == lengths.length) {
            sources = Arrays.copyOf(sources, 2 * pieces);
            positions = Arrays.copyOf(positions, 2 * pieces);
            lengths = Arrays.copyOf(lengths, 2 * pieces);
        }
        sources[pieces] = source;
        positions[pieces] = position;
        lengths[pieces] = length;
        pieces++;
        total += length;
    }

    /** Returns the pieces as one buffer. At least one piece must have been added. */
    public ByteBuf build() {
        try {
            if (copyForced || !shouldSlice()) {
                ByteBuf copy = copyAllocator.apply(total);
                for (int i = 0; i < pieces; i++) {
                    copy.writeBytes(sources[i], positions[i], lengths[i]);
                }
                return copy;
            }
            if (pieces == 1) {
                return sources[0].retainedSlice(positions[0], lengths[0]);
            }
            CompositeByteBuf joined = allocator.compositeBuffer(pieces);
            for (int i = 0; i < pieces; i++) {
                joined.addComponent(true, sources[i].retainedSlice(positions[i], lengths[i]));
            }
            return joined;
        } finally {
            Arrays.fill(sources, 0, pieces, Unpooled.EMPTY_BUFFER);
            pieces = 0;
        }
    }
}
