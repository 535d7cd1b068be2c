/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.List;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.types.StructType;

/** A batch or streaming scan of the subscribed streams. */
final class StreamScan implements Scan {
    private final Options options;
    private final List<ReadColumn> columns;
    private final Subscription subscription;

    StreamScan(Options options, List<ReadColumn> columns) {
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
    public Batch toBatch() {
        options.refuse("is supported only in streaming queries", Options.MAX_BYTES_PER_TRIGGER);
        Bound start = Bound.of(options, Options.STARTING_OFFSETS, Options.STARTING_TIMESTAMP, Bound.EARLIEST);
        Bound end = Bound.of(options, Options.ENDING_OFFSETS, Options.ENDING_TIMESTAMP, Bound.LATEST);
        if (start == Bound.LATEST || end == Bound.EARLIEST) {
            throw new IllegalArgumentException("in a batch query, \"" + Options.STARTING_OFFSETS
                    + "\" must not be latest and \"" + Options.ENDING_OFFSETS + "\" must not be earliest");
        }
        return new SegmentBatch(subscription, start, end, Partitioning.of(options), readers());
    }

    @Override
    public MicroBatchStream toMicroBatchStream(String checkpoint) {
        options.refuse(
                "is supported only in batch queries; to end a streaming query, stop it or use the"
                        + " AvailableNow trigger",
                Options.ENDING_OFFSETS,
                Options.ENDING_TIMESTAMP);
        Bound start = Bound.of(options, Options.STARTING_OFFSETS, Options.STARTING_TIMESTAMP, Bound.LATEST);
        return new MicroBatches(
                subscription,
                start,
                options.bytes(Options.MAX_BYTES_PER_TRIGGER),
                Partitioning.of(options),
                readers(),
                new StartFile(checkpoint));
    }

    private ReaderFactory readers() {
        return new ReaderFactory(options.connection(), columns, DataLoss.of(options));
    }
}
