/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.SegmentRange;
import org.apache.spark.sql.connector.read.InputPartition;

/**
 * The input of one task.
 *
 * @param range a {@link SegmentRange} in text form, aligned to event boundaries; its end is {@link Long#MAX_VALUE} in
 *     real-time mode
 */
record SegmentPartition(String range) implements InputPartition {

    static SegmentPartition of(SegmentRange range) {
        return new SegmentPartition(range.toString());
    }
}
