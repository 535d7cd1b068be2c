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
 * @param minPartitions the minimum partition count, or empty for one per segment
 */
record InputPartitionPlanner(Optional<Long> minPartitions) {

    static InputPartitionPlanner of(SparkConnectorOptions options) {
        return new InputPartitionPlanner(options.getPositiveLong(SparkConnectorOptions.MIN_PARTITIONS));
    }

    /** Returns the input partitions for the given ranges. Runs on the driver. */
    InputPartition[] of(Administration admin, List<SegmentRange> ranges) {
        List<SegmentRange> parts = minPartitions
                .filter(number -> number > ranges.size())
                .map(number -> new SegmentRangeSplitter(admin).split(ranges, number))
                .orElse(ranges);
        return parts.stream().map(SegmentPartition::of).toArray(InputPartition[]::new);
    }
}
