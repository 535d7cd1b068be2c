/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.segments.tier.Pipeline;
import io.headrace.engine.segments.tier.Recent;
import io.headrace.engine.tables.Table;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A segment in memory. Segments that are not in use may be rows only, see {@link HotSegments}. Durable fields change only
 * when {@link SegmentsState} applies a record.
 */
public final class Segment {
    /** Upper half of the ids of those attributes that the server itself keeps. */
    static final long SERVER_KEPT = Long.MIN_VALUE;

    private static final long TYPE_STREAM = 0;
    private static final long TYPE_TRANSIENT = 0x80;

    // Fixed for life.
    public final long id;

    public final boolean isTransient;
    final long createdMillis;
    public final long rolloverBytes;

    // Durable.
    /** Changed only by {@link SegmentsRepair}. */
    public String name;

    int scaleType;
    int targetRate;
    public boolean sealed;
    long startOffset;
    public long length;
    long lastModifiedMillis;
    long eventCount;

    /** Bytes of its extents in the log. */
    public long logBytes;

    @Nullable
    public Extents extents;

    /** The mirror whose writers it takes; null if it takes all. */
    @Nullable
    UUID mirror;

    final Attributes attributes = new Attributes(this);

    final TimeIndex times = new TimeIndex();

    /** Null unless this is a table segment, which has entries and no bytes. */
    @Nullable
    Table table;

    // Volatile, of this owner only.
    /** Frame of the last record that changed this segment; 0 if that was before this owner restored it. */
    long changedIn;

    /** Its data on the way to long-term storage; null if there is nothing to do. */
    @Nullable
    public Pipeline pipeline;

    /** Where data that was moved to chunks lately stood in the log; null if nothing is remembered. */
    public Recent.@Nullable Of recent;

    @Nullable
    Attached attached;

    /** How many other parts of this owner's work need this very object, so that it must not be evicted. */
    int holds;

    // About this object in memory, see HotSegments.
    /** Number of the change that made it newer than its rows, see {@link ChangedSegments}; 0 if it is not. */
    public long changed;

    /** Whether there are rows of it. */
    boolean stored;

    /** The marks in its row, see {@link SegmentRows}. */
    int marks;

    /** Pages of its pieces that may have rows, see {@link PieceRows}: from this one up to {@link #pagesTo}, exclusive. */
    long pagesFrom;

    long pagesTo;

    /** About how much heap it takes, as {@link HotSegments} has counted it. */
    long weight;

    /** Whether it was asked for since it was last considered for eviction. */
    public boolean used;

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
     * Value of any attribute, writer number or server-kept fact; {@link SegmentCommand#NO_VALUE} if there is none.
     *
     * @throws io.headrace.engine.state.NotInMemory if the attribute's row is not in memory
     */
    long attribute(long idHigh, long idLow) {
        if (idHigh == SERVER_KEPT) {
            return serverKept(idLow);
        }
        return attributes.get(idHigh, idLow);
    }

    /** The same, given a whole id. */
    long attribute(UUID id) {
        return attribute(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /**
     * Whether a writer may write to it: until its release, a mirrored segment takes no others than those of its mirror. Their ids
     * have the same upper half as the mirror's. Over one connection a mirror needs one for each segment.
     */
    boolean takes(UUID writer) {
        return mirror == null || mirror.getMostSignificantBits() == writer.getMostSignificantBits();
    }

    private long serverKept(long idLow) {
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

    Extents extentsToAdd() {
        if (extents == null) {
            extents = new Extents();
        }
        return extents;
    }

    /** Its number, unique in the partition. */
    public long id() {
        return id;
    }

    public String name() {
        return name;
    }

    /** Whether it is expected to be deleted soon. */
    public boolean isTransient() {
        return isTransient;
    }

    /** Size at which it wants its chunks to end; 0 if it does not mind. */
    public long rolloverBytes() {
        return rolloverBytes;
    }

    public boolean isSealed() {
        return sealed;
    }

    /** Offset of the first byte that has not been truncated. */
    public long startOffset() {
        return startOffset;
    }

    /** Offset at which the next append goes. */
    public long length() {
        return length;
    }

    /** Bytes of its extents in the log. */
    public long logBytes() {
        return logBytes;
    }

    /** Where its data is; null if it never had any. */
    public @Nullable Extents extents() {
        return extents;
    }

    /** Its data on the way to long-term storage; null if there is nothing to do. */
    public @Nullable Pipeline pipeline() {
        return pipeline;
    }

    public void pipeline(@Nullable Pipeline next) {
        pipeline = next;
    }

    /** Where data that was moved to chunks lately stood in the log; null if nothing is remembered. */
    public Recent.@Nullable Of recent() {
        return recent;
    }

    public void recent(Recent.@Nullable Of next) {
        recent = next;
    }

    /** Keeps this very object in memory until {@link #release} is called as often. */
    public void hold() {
        holds++;
    }

    public void release() {
        holds--;
    }
}
