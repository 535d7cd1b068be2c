/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.bridge.member.WorkerEvent;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The form in which a client's event travels between nodes.
 *
 * @param isLoaded false if the event has only its pointer
 * @param value null for a tombstone
 */
@SuppressWarnings("ArrayRecordComponent") // Snapshots are never compared.
record EventSnapshot(
        String segment,
        long offset,
        int length,
        boolean isLoaded,
        byte @Nullable [] value,
        byte @Nullable [] key,
        @Nullable Long timestamp,
        List<Field> headers) {

    /** A header, whose value may be null. */
    record Field(String name, byte @Nullable [] value) {}

    static EventSnapshot of(Event<?> event) {
        return new EventSnapshot(
                event.pointer().segment(),
                event.pointer().offset(),
                event.pointer().length(),
                WorkerEvent.isLoaded(event),
                event.hasValue() ? (byte[]) event.value() : null,
                event.keyBytes()
                        .map(bytes -> ByteBufUtil.getBytes(Unpooled.wrappedBuffer(bytes)))
                        .orElse(null),
                event.timestamp().map(Instant::toEpochMilli).orElse(null),
                event.headers().stream()
                        .map(header -> new Field(header.name(), header.isNull() ? null : header.value()))
                        .toList());
    }

    Event<byte[]> toEvent() {
        EventPointer pointer = new EventPointer(segment, offset, length);
        if (!isLoaded) {
            return new Event<>(null, pointer, WorkerEvent::noPosition);
        }
        StreamRecord<byte[]> record = value == null ? StreamRecord.tombstone() : StreamRecord.of(value);
        record = key == null ? record : record.withKey(key);
        record = timestamp == null ? record : record.withTimestamp(Instant.ofEpochMilli(timestamp));
        return Event.of(
                record.withHeaders(headers.stream()
                        .map(field ->
                                field.value == null ? Header.ofNull(field.name) : Header.of(field.name, field.value))
                        .toList()),
                pointer,
                WorkerEvent::noPosition);
    }
}
