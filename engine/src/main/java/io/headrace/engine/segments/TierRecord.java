/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.codec.TypeId;
import io.headrace.engine.segments.Chunk.Source;
import java.util.List;

/** The long-term storage records of a {@code segments} partition. */
public sealed interface TierRecord extends SegmentRecord {

    /**
     * Identifies the storage that holds the partition's chunks.
     *
     * @param tag a random value included in all chunk names, so that identically named partitions sharing a storage
     *     never garbage-collect each other's chunks
     */
    @TypeId(30)
    record Storage(long tag, String identity) implements TierRecord {}

    /** Records that whole extents were flushed to a chunk. Registers the chunk if it is new. */
    @TypeId(31)
    record Flushed(long segment, long from, long to, long chunk, long epoch, int chunkOffset) implements TierRecord {}

    /** Records that a chunk is complete. */
    @TypeId(32)
    record ChunkSealed(long chunk) implements TierRecord {}

    /** Marks an abandoned chunk, which may or may not exist in storage, for deletion. */
    @TypeId(33)
    record ChunkAbandoned(long chunk, long epoch) implements TierRecord {}

    /** Records that a chunk was deleted from storage. */
    @TypeId(34)
    record ChunkDeleted(long chunk) implements TierRecord {}

    /**
     * Names the sources and the target of a join. {@link JoinEnded} follows in the same batch, except in logs of version
     * 0.4.0 and earlier, which wrote this record before copying.
     */
    @TypeId(35)
    record JoinStarted(long segment, long chunk, long epoch, List<Source> sources) implements TierRecord {
        public JoinStarted {
            sources = List.copyOf(sources);
        }
    }

    /** Records that a join completed or was abandoned. */
    @TypeId(36)
    record JoinEnded(long chunk, boolean joined) implements TierRecord {}

    /** Precedes the first chunk, because 0.4.0 nodes require it. A number above 1 identifies unsupported older data. */
    @TypeId(40)
    record ChecksumsEnabled(long firstChunk) implements TierRecord {}

    /** Records a damaged range, or an operator's decision to skip it. Overwrites overlapping ranges. */
    @TypeId(41)
    record DamageRecorded(DamagedRange range) implements TierRecord {}

    /** Records that a previously damaged range is intact. */
    @TypeId(42)
    record DamageCleared(long segmentId, long from, long to) implements TierRecord {}

    /**
     * Replaces the complete chunk {@code source} with a copy of its untruncated bytes, in segment order. Only a standalone
     * server writes this record, so it needs no feature level.
     *
     * @param length the length of the copy, which may start with bytes that were truncated while it was being written
     */
    @TypeId(50)
    record ChunkRewritten(long segment, long source, long chunk, long epoch, int length) implements TierRecord {}

    /** Has no effect. Version 0.4.0 logs it before its first chunk write with a {@link SegmentLabel}. */
    @TypeId(51)
    record LabelsEnabled() implements TierRecord {}

    /**
     * Replaces inline chunks with a complete chunk.
     *
     * @param sources the inline chunks in segment order, each with the number of its <em>last</em> bytes that were copied
     */
    @TypeId(61)
    record Spilled(long segment, long chunk, long epoch, List<Source> sources) implements TierRecord {
        public Spilled {
            sources = List.copyOf(sources);
        }
    }
}
