/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * A chunk in long-term storage. A complete chunk is immutable and stored as a row, and this object is a copy of that
 * row. A growing chunk is held in memory and modified only by {@link ChunkCatalog}.
 */
public final class Chunk {
    /** A join source: the first {@code length} bytes of a chunk. */
    public record Source(long chunk, int length) {}

    public final long number;

    /** Epoch of the owner that created the chunk. Part of the chunk name. */
    public final long epoch;

    /** Logged length in bytes. Any additional bytes in storage are ignored. */
    public int length;

    /** ID of the owning segment, or 0 if the chunk is complete and the ID is no longer needed. */
    public long segment;

    public Chunk(long number, long epoch, int length) {
        this.number = number;
        this.epoch = epoch;
        this.length = length;
    }

    public long number() {
        return number;
    }

    public long epoch() {
        return epoch;
    }

    public int length() {
        return length;
    }

    public long segment() {
        return segment;
    }
}
