/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A segment that a member reads. Confined to the event loop. */
final class OwnedSegment {
    final String name;

    /** The member's incomplete segments that directly or transitively precede this one. */
    final Set<OwnedSegment> ancestors = new LinkedHashSet<>();

    /** Whether the segment is not assigned to the member yet; see {@link EarlySuccessors}. */
    boolean isEarly;

    boolean isFinished;
    boolean isReleasing;

    /** Null until the segment is finished and its successors have been resolved. */
    @Nullable
    Map<String, FutureSegment> successors;

    /** When the successors may start early. Valid once they have been resolved. */
    long stallsAtNanos;

    OwnedSegment(String name) {
        this.name = name;
    }
}
