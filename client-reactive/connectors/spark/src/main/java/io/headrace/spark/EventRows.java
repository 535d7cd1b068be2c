/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Event;
import io.headrace.client.StreamName;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.unsafe.types.UTF8String;

/** Makes rows of the events of a stream, and notices if some are missing. */
final class EventRows {
    private final List<ReadColumn> columns;
    private final DataLoss loss;
    private final UTF8String stream;

    EventRows(ReaderFactory settings, StreamName stream) {
        this.columns = settings.columns();
        this.loss = settings.loss();
        this.stream = UTF8String.fromString(stream.toString());
    }

    InternalRow of(Event<byte[]> event, long segment) {
        Object[] values = new Object[columns.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = columns.get(i).of(event, stream, segment);
        }
        return new GenericInternalRow(values);
    }

    /** A segment is gone, and nobody knows how long it was. */
    void segmentDeleted(long segment) {
        loss.segmentDeleted(stream.toString(), segment);
    }

    /** Events follow each other without gaps, unless the oldest ones were deleted. */
    void checkGap(long segment, long expected, long found) {
        if (found > expected) {
            loss.found((found - expected) + " bytes of " + stream + " were deleted before they were read: those from "
                    + expected + " on in the segment " + segment);
        }
    }
}
