/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import java.time.Duration;
import java.util.function.IntPredicate;

/**
 * Identifies partitions in transit, which are neither local nor known to be owned by another process. Requests
 * for these partitions are deferred. If they were rejected, a controller would direct the client back to this
 * node, and the Pravega client would use up five attempts in about a second and then back off for ten seconds. Waiting
 * for a reply uses no attempts.
 *
 * @param partitions tests whether the non-local partition with a given index is in transit; called on any event loop
 * @param timeout the time after which a deferred request is rejected, because an isolated node never discovers the new
 *     owner
 */
public record TransitPolicy(IntPredicate partitions, Duration timeout) {
    /** The policy for a server whose partitions never move. */
    static final TransitPolicy NONE = new TransitPolicy(partition -> false, Duration.ZERO);
}
