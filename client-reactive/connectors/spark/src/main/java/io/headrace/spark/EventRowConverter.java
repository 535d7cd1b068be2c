/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Event;
import io.headrace.client.StreamName;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.jspecify.annotations.Nullable;

/** Converts a stream's events to rows and detects gaps. */
final class EventRowConverter {
    private final List<ReadColumn> columns;
    private final DataLossPolicy loss;
    private final UTF8String stream;

    EventRowConverter(ReaderFactory settings, StreamName stream) {
        this.columns = settings.columns();
        this.loss = settings.loss();
        this.stream = UTF8String.fromString(stream.toString());
    }

    InternalRow toRow(Event<byte[]> event, long segment) {
        @Nullable Object[] values = new @Nullable Object[columns.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = columns.get(i).of(event, stream, segment);
        }
        return new GenericInternalRow(values);
    }

    /** Reports a deleted segment of unknown length. */
    void reportDeletedSegment(long segment) {
        loss.reportDeletedSegment(stream.toString(), segment);
    }

    /** Reports data loss if there is a gap. Events are contiguous unless the segment was truncated. */
    void checkGap(long segment, long expected, long actual) {
        if (actual > expected) {
            loss.report((actual - expected) + " bytes of " + stream + " were deleted before they were read (segment "
                    + segment + ", offset " + expected + ")");
        }
    }
}
