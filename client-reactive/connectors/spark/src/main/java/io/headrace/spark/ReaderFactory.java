/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.SegmentRange;
import io.headrace.connector.ConnectionOptions;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;

/** Creates partition readers. Serialized to the executors. */
record ReaderFactory(ConnectionOptions connection, List<ReadColumn> columns, DataLossPolicy loss)
        implements PartitionReaderFactory {

    @Override
    public PartitionReader<InternalRow> createReader(InputPartition partition) {
        SegmentRange range = SegmentRange.parse(((SegmentPartition) partition).range());
        return range.toOffset() == Long.MAX_VALUE
                ? new RealTimePartitionReader(this, range)
                : new RangeReader(this, range);
    }
}
