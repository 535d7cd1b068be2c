/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.segments.Chunk.Source;
import java.util.List;

/**
 * A join between its {@link TierRecord.JoinStarted} and {@link TierRecord.JoinEnded} records. Modified only by {@link
 * ChunkCatalog}.
 */
public final class ChunkJoin {
    /** Number of the target chunk. */
    public final long number;

    /** Epoch of the owner that started the join. Part of the target chunk's name. */
    public final long epoch;

    public final List<Source> sources;

    /** ID of the owning segment, or 0 if the segment was removed. Updated when the segment is merged. */
    public long segment;

    public ChunkJoin(long number, long epoch, long segment, List<Source> sources) {
        this.number = number;
        this.epoch = epoch;
        this.segment = segment;
        this.sources = List.copyOf(sources);
    }

    boolean hasSource(long chunk) {
        return sources.stream().anyMatch(source -> source.chunk() == chunk);
    }

    public long number() {
        return number;
    }

    public long epoch() {
        return epoch;
    }

    public List<Source> sources() {
        return sources;
    }

    public long segment() {
        return segment;
    }
}
