/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Successor;
import java.util.List;
import java.util.OptionalLong;

/** What the end of a batch depends on: where sealed segments of a stream have ended, and which ones have taken over. */
interface SegmentGraph {

    /** Where a sealed segment has ended, in bytes; empty if it was deleted. */
    OptionalLong end(long segment);

    /** The segments that have taken over from one; none if it takes data, or if the whole stream is sealed. */
    List<Successor> successors(long segment);
}
