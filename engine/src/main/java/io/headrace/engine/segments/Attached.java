/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.segments.Connections.Connection;
import io.headrace.engine.segments.Connections.WaitingRead;
import io.headrace.engine.segments.Connections.Writer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Volatile per-segment state on the current owner: bound writers, waiting reads and possibly uncommitted merges. */
final class Attached {
    private static final Comparator<WaitingRead> BY_OFFSET = Comparator.comparingLong(
                    (WaitingRead read) -> read.command.offset())
            .thenComparingLong(read -> read.number);

    final Map<UUID, Writer> writers = new HashMap<>(2);
    final TreeSet<WaitingRead> reads = new TreeSet<>(BY_OFFSET);

    /** The connection that owns the segment, if the segment is transient. */
    @Nullable
    Connection owner;

    /**
     * Frame of the last merge into this segment. Data at or after {@link #mergedFrom} may be stored in older frames,
     * but becomes visible in this segment only when this frame is committed.
     */
    long mergedIn;

    /** Target offset of the first merge that was still uncommitted when {@link #mergedIn} was set. */
    long mergedFrom;

    /** Returns whether the segment has a bound writer, a waiting read or an owning connection. */
    boolean isInUse() {
        return !writers.isEmpty() || !reads.isEmpty() || owner != null;
    }

    static Attached of(Segment segment) {
        Attached attached = segment.attached;
        if (attached == null) {
            attached = new Attached();
            segment.attached = attached;
        }
        return attached;
    }
}
