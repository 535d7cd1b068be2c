/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Event;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.connector.SharedClient;
import java.io.IOException;
import java.util.Objects;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.jspecify.annotations.Nullable;

/** Reads a segment range as rows. Confined to one executor thread. */
final class RangeReader implements PartitionReader<InternalRow> {
    private final SegmentRange range;
    private final EventRowConverter rows;
    private final SharedClient sharedClient;
    private final EventQueue<Event<byte[]>> events =
            new EventQueue<>(event -> event.pointer().length());

    /** The expected offset of the next event. */
    private long offset;

    private @Nullable InternalRow row;

    RangeReader(ReaderFactory settings, SegmentRange range) {
        this.range = range;
        this.rows = new EventRowConverter(settings, range.stream());
        this.offset = range.fromOffset();
        this.sharedClient = SparkClientProvider.acquire(settings.connection());
        sharedClient
                .client()
                .reader(range.stream(), Serializers.bytes())
                .with(ReaderOptions.defaults().withSkipTruncated(true))
                .events(range)
                .subscribe(events);
    }

    @Override
    public boolean next() throws IOException {
        Event<byte[]> event = events.next();
        if (event == null) {
            rows.checkGap(range.segmentId(), offset, range.toOffset());
            return false;
        }
        rows.checkGap(range.segmentId(), offset, event.pointer().offset());
        offset = event.pointer().offset() + event.pointer().length();
        row = rows.toRow(event, range.segmentId());
        return true;
    }

    @Override
    public InternalRow get() {
        return Objects.requireNonNull(row, "no current row");
    }

    @Override
    public void close() {
        events.close();
        sharedClient.close();
    }
}
