/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.EventScanner;
import io.headrace.engine.segments.BindingRegistry.Connection;
import io.headrace.engine.segments.BindingRegistry.WaitingRead;
import io.headrace.engine.segments.BindingRegistry.Writer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Volatile per-segment state on the current owner: bound writers, waiting reads and possibly uncommitted merges. */
final class SegmentBindings {
    private static final Comparator<WaitingRead> BY_OFFSET = Comparator.comparingLong(
                    (WaitingRead read) -> read.command.offset())
            .thenComparingLong(read -> read.number);

    final Map<UUID, Writer> writers = new HashMap<>(2);
    final TreeSet<WaitingRead> reads = new TreeSet<>(BY_OFFSET);

    /** The connection that owns the segment, if the segment is transient. */
    @Nullable
    Connection owner;

    /** The {@link Segment#copyTarget}, which is pinned while a writer is bound. */
    @Nullable
    Segment copyTarget;

    /** Has seen every append, if the segment is transient and was created by this owner. */
    @Nullable
    EventScanner stagedEvents;

    /**
     * Frame of the last merge into this segment. Data at or after {@link #mergeOffset} may be stored in older frames,
     * but becomes visible in this segment only when this frame is committed.
     */
    long mergeFrame;

    /** Target offset of the first merge that was still uncommitted when {@link #mergeFrame} was set. */
    long mergeOffset;

    /** Returns whether the segment has a bound writer, a waiting read or an owning connection. */
    boolean isInUse() {
        return !writers.isEmpty() || !reads.isEmpty() || owner != null;
    }

    static SegmentBindings of(Segment segment) {
        SegmentBindings attached = segment.bindings;
        if (attached == null) {
            attached = new SegmentBindings();
            segment.bindings = attached;
        }
        return attached;
    }
}
