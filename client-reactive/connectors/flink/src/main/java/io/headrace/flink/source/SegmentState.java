/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import io.headrace.client.Header;
import io.headrace.flink.RawEvent;
import java.time.Instant;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A subtask's read position in a segment. Confined to the task thread. */
final class SegmentState {
    private final SegmentSplit split;
    private final String stream;
    private final long segment;
    private long offset;
    private long skippedTo;
    private long recordCount;
    private OptionalLong history;

    SegmentState(SegmentSplit split) {
        this.split = split;
        this.stream = SegmentNames.stream(split.splitId());
        this.segment = SegmentNames.id(split.splitId());
        this.offset = split.offset();
        this.history = split.history();
    }

    SegmentSplit toSplit() {
        return split.withOffset(offset).withHistory(history);
    }

    /** Like {@link #toSplit}, but past skipped data. Not suited for checkpoints, because the offset may belong to another history. */
    SegmentSplit unread() {
        return split.withOffset(Math.max(offset, skippedTo));
    }

    /** Records that the data before an offset was deleted. */
    void skipTo(long start) {
        skippedTo = start;
    }

    String name() {
        return split.splitId();
    }

    String stream() {
        return stream;
    }

    long offset() {
        return offset;
    }

    /** Returns the number of records that this subtask has emitted. An event can have none, or several. */
    long recordCount() {
        return recordCount;
    }

    void countRecords(int emitted) {
        recordCount += emitted;
    }

    /** Advances the position past a processed event. */
    void advancePast(Event<byte[]> event) {
        offset = event.pointer().offset() + event.pointer().length();
        history = event.history();
    }

    /** Wraps an event for the deserializer. */
    RawEvent toRawEvent(Event<byte[]> event) {
        return new RawEvent() {
            @Override
            public byte[] value() {
                return event.value();
            }

            @Override
            public boolean isTombstone() {
                return event.isTombstone();
            }

            @Override
            public byte @Nullable [] key() {
                return event.keyBytes()
                        .map(key -> {
                            byte[] bytes = new byte[key.remaining()];
                            key.get(bytes);
                            return bytes;
                        })
                        .orElse(null);
            }

            @Override
            public @Nullable Long timestamp() {
                return event.timestamp().map(Instant::toEpochMilli).orElse(null);
            }

            @Override
            public List<Map.Entry<String, byte @Nullable []>> headers() {
                List<Map.Entry<String, byte @Nullable []>> headers = new ArrayList<>();
                for (Header header : event.headers()) {
                    headers.add(new AbstractMap.SimpleImmutableEntry<String, byte @Nullable []>(
                            header.name(), header.isNull() ? null : header.value()));
                }
                return headers;
            }

            @Override
            public String stream() {
                return stream;
            }

            @Override
            public long segment() {
                return segment;
            }

            @Override
            public long offset() {
                return event.pointer().offset();
            }

            @Override
            public byte[] pointer() {
                return event.pointer().toBytes();
            }

            @Override
            public String toString() {
                return event.pointer().toString();
            }
        };
    }
}
