/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.List;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.types.StructType;

/** A batch or streaming scan of the subscribed streams. */
final class StreamScan implements Scan {
    private final SparkConnectorOptions options;
    private final List<ReadColumn> columns;
    private final Subscription subscription;

    StreamScan(SparkConnectorOptions options, List<ReadColumn> columns) {
        this.options = options;
        this.columns = columns;
        this.subscription = Subscription.of(options);
    }

    @Override
    public StructType readSchema() {
        return ReadColumn.schema(columns);
    }

    @Override
    public String description() {
        return "headrace " + subscription;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public Batch toBatch() {
        options.rejectIfSet("is supported only in streaming queries", SparkConnectorOptions.MAX_BYTES_PER_TRIGGER);
        ScanBound start = ScanBound.of(
                options,
                SparkConnectorOptions.STARTING_OFFSETS,
                SparkConnectorOptions.STARTING_TIMESTAMP,
                ScanBound.EARLIEST);
        ScanBound end = ScanBound.of(
                options,
                SparkConnectorOptions.ENDING_OFFSETS,
                SparkConnectorOptions.ENDING_TIMESTAMP,
                ScanBound.LATEST);
        if (start == ScanBound.LATEST || end == ScanBound.EARLIEST) {
            throw new IllegalArgumentException(
                    "in a batch query, \"" + SparkConnectorOptions.STARTING_OFFSETS + "\" must not be latest and \""
                            + SparkConnectorOptions.ENDING_OFFSETS + "\" must not be earliest");
        }
        return new SegmentBatch(subscription, start, end, InputPartitionPlanner.of(options), readerFactory());
    }

    @Override
    public MicroBatchStream toMicroBatchStream(String checkpoint) {
        options.rejectIfSet(
                "is supported only in batch queries; to end a streaming query, stop it or use the"
                        + " AvailableNow trigger",
                SparkConnectorOptions.ENDING_OFFSETS,
                SparkConnectorOptions.ENDING_TIMESTAMP);
        ScanBound start = ScanBound.of(
                options,
                SparkConnectorOptions.STARTING_OFFSETS,
                SparkConnectorOptions.STARTING_TIMESTAMP,
                ScanBound.LATEST);
        return new HeadraceMicroBatchStream(
                subscription,
                start,
                options.getByteSize(SparkConnectorOptions.MAX_BYTES_PER_TRIGGER),
                InputPartitionPlanner.of(options),
                readerFactory(),
                new SourceDirectory(checkpoint));
    }

    private ReaderFactory readerFactory() {
        return new ReaderFactory(options.connection(), columns, DataLossPolicy.of(options));
    }
}
