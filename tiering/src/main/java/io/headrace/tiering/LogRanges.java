/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.util.Arrays;

/**
 * The places in a partition's log that hold the bytes of a chunk write, in the order of those bytes. Not thread-safe;
 * must not be modified after it has been passed to a {@link ChunkWriter}.
 */
public final class LogRanges {

    private final String log;
    private long[] frames = new long[4];
    private int[] positions = new int[4];
    private int[] lengths = new int[4];
    private int count;
    private long bytes;

    /** Creates an empty list for the log of the named partition. */
    public LogRanges(String log) {
        this.log = log;
    }

    /** Adds {@code length} bytes that start {@code position} bytes into a durable frame. */
    public void add(long frame, int position, int length) {
        if (count == frames.length) {
            frames = Arrays.copyOf(frames, 2 * count);
            positions = Arrays.copyOf(positions, 2 * count);
            lengths = Arrays.copyOf(lengths, 2 * count);
        }
        frames[count] = frame;
        positions[count] = position;
        lengths[count] = length;
        count++;
        bytes += length;
    }

    public String log() {
        return log;
    }

    public int count() {
        return count;
    }

    /** Returns the total length of the ranges. */
    public long bytes() {
        return bytes;
    }

    public long frame(int index) {
        return frames[index];
    }

    public int position(int index) {
        return positions[index];
    }

    public int length(int index) {
        return lengths[index];
    }
}
