/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.spi.Successor;
import java.util.List;
import java.util.OptionalLong;

/** Provides the lengths and successors of a stream's sealed segments, for computing batch end offsets. */
interface SegmentGraph {

    /** Returns a sealed segment's length in bytes, or empty if it was deleted. */
    OptionalLong end(long segment);

    /** Returns a segment's successors, or an empty list if the segment is active or the stream is sealed. */
    List<Successor> successors(long segment);
}
