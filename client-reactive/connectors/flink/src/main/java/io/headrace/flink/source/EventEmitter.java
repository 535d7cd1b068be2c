/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import io.headrace.flink.EventDeserializer;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.connector.source.SourceOutput;
import org.apache.flink.connector.base.source.reader.RecordEmitter;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.groups.SourceReaderMetricGroup;
import org.apache.flink.util.Collector;
import org.jspecify.annotations.Nullable;

/** Deserializes events and emits the records. Runs on the task thread. */
final class EventEmitter<T> implements RecordEmitter<Event<byte[]>, T, SegmentState> {

    /** Buffers one event's records, so that downstream exceptions are not reported as deserialization errors. */
    private static final class RecordBuffer<T> implements Collector<T> {
        private final List<T> all = new ArrayList<>();

        @Override
        public void collect(@Nullable T record) {
            if (record != null) {
                all.add(record);
            }
        }

        @Override
        public void close() {
            // Never called.
        }
    }

    private final EventDeserializer<T> deserializer;
    private final Counter bytes;
    private final Counter errors;
    private final RecordBuffer<T> records = new RecordBuffer<>();
    private long recordCount;

    EventEmitter(EventDeserializer<T> deserializer, SourceReaderMetricGroup metrics) {
        this.deserializer = deserializer;
        this.bytes = metrics.getIOMetricGroup().getNumBytesInCounter();
        this.errors = metrics.getNumRecordsInErrorsCounter();
    }

    /** Returns the number of emitted records. */
    long recordCount() {
        return recordCount;
    }

    @Override
    public void emitRecord(Event<byte[]> event, SourceOutput<T> output, SegmentState state) throws IOException {
        records.all.clear();
        bytes.inc(event.pointer().length());
        try {
            deserializer.deserialize(state.toRawEvent(event), records);
        } catch (IOException | RuntimeException e) {
            errors.inc();
            throw new IOException("the event at " + event.pointer() + " could not be deserialized: " + e, e);
        }
        Instant timestamp = event.timestamp().orElse(null);
        for (T record : records.all) {
            if (timestamp == null) {
                output.collect(record);
            } else {
                output.collect(record, timestamp.toEpochMilli());
            }
        }
        recordCount += records.all.size();
        state.countRecords(records.all.size());
        state.advancePast(event);
    }
}
