/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.codec.TypeId;
import io.headrace.engine.segments.Chunk.Source;
import java.util.List;

/** The records of a {@code segments} partition about long-term storage. */
public sealed interface TierRecord extends SegmentRecord {

    /**
     * The storage that chunks are in from here on.
     *
     * @param tag drawn at random; the names of all chunks of this partition contain it, so that two partitions of one name
     *     that share a storage never take each other's chunks for garbage
     */
    @TypeId(30)
    record Storage(long tag, String identity) implements TierRecord {}

    /** Whole extents of a segment have moved into a chunk, which is new if it is not known yet. */
    @TypeId(31)
    record Flushed(long segment, long from, long to, long chunk, long epoch, int chunkOffset) implements TierRecord {}

    /** Nothing more comes into a chunk. */
    @TypeId(32)
    record ChunkSealed(long chunk) implements TierRecord {}

    /** A chunk that may be in the storage is of no use, and is to be deleted. */
    @TypeId(33)
    record ChunkGivenUp(long chunk, long epoch) implements TierRecord {}

    /** The storage has no such chunk any more. */
    @TypeId(34)
    record ChunkDeleted(long chunk) implements TierRecord {}

    /** Chunks of a segment are about to be joined into a new one, which may consume them. */
    @TypeId(35)
    record JoinBegun(long segment, long chunk, long epoch, List<Source> sources) implements TierRecord {
        public JoinBegun {
            sources = List.copyOf(sources);
        }
    }

    /** Chunks have been joined, or will not be. */
    @TypeId(36)
    record JoinEnded(long chunk, boolean joined) implements TierRecord {}

    /** Chunks from this number on are stored with checksums. Earlier ones were written by version 0.1.0. */
    @TypeId(40)
    record ChecksumsEnabled(long firstChunk) implements TierRecord {}

    /** A range is damaged, or an operator has skipped it. Replaces the ranges that it overlaps. */
    @TypeId(41)
    record DamageRecorded(DamagedRange range) implements TierRecord {}

    /** Bytes of a segment are intact again. */
    @TypeId(42)
    record DamageCleared(long segmentId, long from, long to) implements TierRecord {}
}
