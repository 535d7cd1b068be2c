/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Administration;
import io.headrace.client.SegmentRange;
import java.util.List;
import java.util.Optional;
import org.apache.spark.sql.connector.read.InputPartition;

/**
 * Plans input partitions: one per segment, or more if the user requests more tasks.
 *
 * @param atLeast the minimum partition count, or empty for one per segment
 */
record Partitioning(Optional<Long> atLeast) {

    static Partitioning of(Options options) {
        return new Partitioning(options.number(Options.MIN_PARTITIONS));
    }

    /** Returns the input partitions for the given ranges. Runs on the driver. */
    InputPartition[] of(Administration streams, List<SegmentRange> ranges) {
        List<SegmentRange> parts = atLeast.filter(number -> number > ranges.size())
                .map(number -> new EventPlaces(streams).divide(ranges, number))
                .orElse(ranges);
        return parts.stream().map(SegmentPartition::of).toArray(InputPartition[]::new);
    }
}
