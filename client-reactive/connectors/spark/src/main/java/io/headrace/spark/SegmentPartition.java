/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.SegmentRange;
import org.apache.spark.sql.connector.read.InputPartition;

/**
 * What one task reads.
 *
 * @param range the text of a {@link SegmentRange}, which begins and ends between events; it ends at {@link Long#MAX_VALUE} in real-time mode
 */
record SegmentPartition(String range) implements InputPartition {

    static SegmentPartition of(SegmentRange range) {
        return new SegmentPartition(range.toString());
    }
}
