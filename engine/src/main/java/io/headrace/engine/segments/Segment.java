/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.segments.tier.FlushPipeline;
import io.headrace.engine.segments.tier.RecentExtentCache;
import io.headrace.engine.tables.Table;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of a segment. Idle segments may exist only as rows; see {@link SegmentCache}. Durable fields
 * change only when {@link SegmentsState} applies a record.
 */
public final class Segment {
    /** High 64 bits of the attribute IDs reserved for the server. */
    static final long RESERVED_ID_PREFIX = Long.MIN_VALUE;

    private static final long TYPE_STREAM = 0;
    private static final long TYPE_TRANSIENT = 0x80;

    // Immutable state.
    public final long id;

    public final boolean isTransient;
    final long createdMillis;
    public final long rolloverBytes;

    // Durable state.
    /** Changed only by {@link SegmentsRepair}. */
    public String name;

    int scaleType;
    int targetRate;
    public boolean sealed;
    long startOffset;
    public long length;
    long lastModifiedMillis;

    /** The time from which the next write is reported to the stream. Not persisted. */
    long nextWriteReportMillis;

    long eventCount;

    /** Total size of the segment's log extents in bytes. */
    public long logBytes;

    /** Total size of the pieces in {@link InlineDataStore}, in bytes. */
    public long inlineBytes;

    @Nullable
    public ExtentList extents;

    /** The mirror with exclusive write access, or null if all writers are accepted. */
    @Nullable
    UUID mirror;

    /** The segment of the scope's combined stream that receives a copy of each event, or null. It has the same slot. */
    @Nullable
    String copyTarget;

    /** Whether the segment belongs to a combined stream, and therefore accepts only copies. */
    boolean isCombined;

    final SegmentAttributes attributes = new SegmentAttributes(this);

    final TimeIndex times = new TimeIndex();

    /** Null unless this is a table segment, which stores entries instead of bytes. */
    @Nullable
    Table table;

    // Volatile state, local to this owner.
    /** Frame of the last record that changed this segment, or 0 if unchanged since it was loaded. */
    long lastChangeFrame;

    /** Flush state, or null if no flush work is tracked. */
    @Nullable
    public FlushPipeline pipeline;

    /** The number of inline flushes since the segment was last idle. */
    public int inlineFlushes;

    public long lastInlineFlushMillis;

    /** Log locations of recently flushed data, or null if none are cached. */
    public RecentExtentCache.@Nullable CachedExtents recent;

    @Nullable
    SegmentBindings bindings;

    /** Number of explicit pins that prevent this object from being evicted. */
    int pinCount;

    // Segment cache bookkeeping.
    /** Sequence number of the change that made the segment dirty, or 0 if it is clean. See {@link DirtySegmentTracker}. */
    public long dirtySequence;

    /** Whether the segment has been written to rows. */
    boolean stored;

    /** The marks currently stored for the segment. See {@link SegmentRows}. */
    int marks;

    /**
     * Start of the range of pages that may have rows, which ends at {@link #pagesTo} (exclusive). See
     * {@link PieceRows}.
     */
    long pagesFrom;

    long pagesTo;

    /** Estimated heap usage in bytes, as accounted by {@link SegmentCache}. */
    long weight;

    /** Whether the segment has been accessed since it was last considered for eviction. */
    public boolean accessed;

    /** The time at which the segment was loaded or last considered for eviction. */
    long queuedMillis;

    @Nullable
    Segment older;

    @Nullable
    public Segment newer;

    public Segment(long id, String name, boolean isTransient, long createdMillis, long rolloverBytes) {
        this.id = id;
        this.name = name;
        this.isTransient = isTransient;
        this.createdMillis = createdMillis;
        this.rolloverBytes = rolloverBytes;
        this.lastModifiedMillis = createdMillis;
    }

    /**
     * Returns an attribute value, or {@link SegmentCommand#NO_VALUE} if it is not set. Also covers writer event numbers
     * and reserved attributes.
     *
     * @throws io.headrace.engine.state.NotInMemory if the attribute's row is not in memory
     */
    long attribute(long idHigh, long idLow) {
        if (idHigh == RESERVED_ID_PREFIX) {
            return reservedAttribute(idLow);
        }
        return attributes.get(idHigh, idLow);
    }

    /** Same as {@link #attribute(long, long)}, with the ID given as a UUID. */
    long attribute(UUID id) {
        return attribute(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /**
     * Returns whether the writer may append. Until released, a mirrored segment accepts only writers whose IDs share
     * their high 64 bits with the mirror ID. A mirror needs a distinct writer ID for each segment on a connection.
     */
    boolean acceptsWriter(UUID writer) {
        return mirror == null || mirror.getMostSignificantBits() == writer.getMostSignificantBits();
    }

    private long reservedAttribute(long idLow) {
        if (idLow < 0 || idLow > 9) {
            return SegmentCommand.NO_VALUE;
        }
        return switch ((int) idLow) {
            case 0 -> createdMillis;
            case 1 -> eventCount;
            case 2 -> scaleType;
            case 3 -> targetRate;
            case 4 -> rolloverBytes;
            case 9 -> isTransient ? TYPE_TRANSIENT : TYPE_STREAM;
            default -> SegmentCommand.NO_VALUE;
        };
    }

    ExtentList getOrCreateExtents() {
        if (extents == null) {
            extents = new ExtentList();
        }
        return extents;
    }

    /**
     * Returns a unique key for a segment ID in Netty's primitive maps. They probe linearly and do not mix keys, so
     * consecutive IDs would form one run, which each removal scans.
     */
    static long hashKey(long id) {
        return id * 0x9E3779B97F4A7C15L;
    }

    /** Returns the segment ID, which is unique within the partition. */
    public long id() {
        return id;
    }

    public String name() {
        return name;
    }

    /** Returns whether the segment is transient and therefore expected to be deleted soon. */
    public boolean isTransient() {
        return isTransient;
    }

    /** Returns the preferred chunk size in bytes, or 0 for the default. */
    public long rolloverBytes() {
        return rolloverBytes;
    }

    public boolean isSealed() {
        return sealed;
    }

    /** Returns the offset of the first byte that has not been truncated. */
    public long startOffset() {
        return startOffset;
    }

    /** Returns the offset of the next append. */
    public long length() {
        return length;
    }

    /**
     * Returns the length without uncommitted merges. Their data can be in committed frames, but a failover may give its
     * offsets to other data.
     */
    public long settledLength(long committedFrame) {
        return bindings != null && bindings.mergeFrame > committedFrame ? bindings.mergeOffset : length;
    }

    /** Returns the total size of the segment's log extents in bytes. */
    public long logBytes() {
        return logBytes;
    }

    /** Returns the locations of the segment's data, or null if it has no data. */
    public @Nullable ExtentList extents() {
        return extents;
    }

    /** Returns the flush state, or null if no flush work is tracked. */
    public @Nullable FlushPipeline pipeline() {
        return pipeline;
    }

    public void pipeline(@Nullable FlushPipeline next) {
        pipeline = next;
    }

    /** Returns the log locations of recently flushed data, or null if none are cached. */
    public RecentExtentCache.@Nullable CachedExtents recent() {
        return recent;
    }

    public void recent(RecentExtentCache.@Nullable CachedExtents next) {
        recent = next;
    }

    /** Pins this object in memory until a matching call to {@link #unpin}. */
    public void pin() {
        pinCount++;
    }

    public void unpin() {
        pinCount--;
    }
}
