/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.EventPointer;
import io.headrace.client.Header;
import io.headrace.client.HeadraceException;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.EventTracer;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.vertx.MessageSpan;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** An event or byte stream piece that is not yet durable. */
public final class PendingEvent {
    /** The approximate memory overhead per event. */
    private static final int OVERHEAD_BYTES = 64;

    /**
     * Receives the result of a write exactly once: on the writer's event loop, or on the calling thread if the event is
     * rejected immediately.
     */
    public interface Callback {
        /**
         * Called when the event is durable.
         *
         * @param heldBytes the event's memory footprint in bytes; always positive
         */
        void onDurable(long heldBytes);

        void onFailed(HeadraceException cause);

        /** Returns whether {@link #onLocated} should be called, which can require additional requests. */
        default boolean needsPointer() {
            return false;
        }

        /** Called before {@link #onDurable} if the callback {@link #needsPointer} and the event has been located. */
        default void onLocated(EventPointer pointer) {}

        /** Called instead of {@link #onFailed} if the stream's format cannot store the event. */
        default void onRejected(IllegalArgumentException cause) {
            onFailed(new RejectedException(String.valueOf(cause.getMessage()), cause));
        }

        /** Returns true if an earlier event with this callback has failed, so that this one would leave a gap. */
        default boolean hasFailed() {
            return false;
        }
    }

    private static final byte[] NO_BYTES = {};

    private final byte[] payload;

    /** The key and other metadata: either the routing key alone, or a record whose value is {@link #payload}. */
    private final @Nullable String routingKey;

    private final @Nullable StreamRecord<byte[]> record;

    private final long heldBytes;

    /** The encoded metadata, which follows the payload in a stream of records. Accessed only on the event loop. */
    private byte[] trailer = NO_BYTES;

    /** The span of the write and the headers that propagate it. Set before the event is passed to the loop. */
    private @Nullable MessageSpan span;

    private List<Header> traceHeaders = List.of();

    /** Whether the payload is stored with an event header. */
    private final boolean framed;

    private final double position;
    private final Callback callback;

    /** Accessed only on the event loop. */
    private long acceptedNanos;

    /** The event number that a producer has assigned, or 0 if the segment writer assigns it. */
    private long sequence;

    /** The link used by {@link PendingEventQueue}. */
    private @Nullable PendingEvent next;

    private PendingEvent(
            byte[] payload,
            @Nullable String routingKey,
            @Nullable StreamRecord<byte[]> record,
            boolean framed,
            double position,
            Callback callback) {
        this.routingKey = routingKey;
        this.record = record;
        this.heldBytes = (framed ? EventFrames.HEADER_BYTES : 0)
                + OVERHEAD_BYTES
                + (long) payload.length
                + (routingKey == null ? 0 : routingKey.length())
                + (record == null ? 0 : metadataBytes(record));
        this.payload = payload;
        this.framed = framed;
        this.position = position;
        this.callback = callback;
    }

    /** Creates an event. Without a routing key, it is routed to a random segment. */
    public static PendingEvent of(@Nullable String routingKey, byte[] payload, Callback callback) {
        double position =
                routingKey == null ? ThreadLocalRandom.current().nextDouble() : RoutingKeyHash.position(routingKey);
        return new PendingEvent(payload, routingKey, null, true, position, callback);
    }

    /** Creates an event from a record. Without a key, it is routed to a random segment. */
    public static <T> PendingEvent of(StreamRecord<T> record, Serializer<T> serializer, Callback callback) {
        return of(serialize(record, serializer), ThreadLocalRandom.current().nextDouble(), callback);
    }

    /** Creates an event from a record. Without a key, it is routed to {@code keylessPosition} in the key space. */
    public static PendingEvent of(StreamRecord<byte[]> record, double keylessPosition, Callback callback) {
        double position = record.keyBytes().map(RoutingKeyHash::position).orElse(keylessPosition);
        return new PendingEvent(
                record.isTombstone() ? NO_BYTES : record.value(), null, record, true, position, callback);
    }

    /** Serializes a record's value, if it has one. */
    @SuppressWarnings("unchecked") // a tombstone has no value of either type
    public static <T> StreamRecord<byte[]> serialize(StreamRecord<T> record, Serializer<T> serializer) {
        return record.isTombstone()
                ? (StreamRecord<byte[]>) record
                : record.withValue(serializer.serialize(record.value()));
    }

    private static long metadataBytes(StreamRecord<?> record) {
        long bytes = record.keyBytes().map(ByteBuffer::remaining).orElse(0);
        for (Header header : record.headers()) {
            bytes += OVERHEAD_BYTES + header.name().length() + header.size();
        }
        return bytes;
    }

    /** Creates a byte stream piece of at most {@link EventFrames#MAX_EVENT} bytes, which is stored without a header. */
    public static PendingEvent piece(byte[] bytes, Callback callback) {
        return new PendingEvent(bytes, null, null, false, 0, callback);
    }

    /** Starts the span of this write, on the thread that offers the event. Pieces of a byte stream are not traced. */
    void startSpan(EventTracer tracer, StreamName stream) {
        if (framed) {
            traceHeaders = new ArrayList<>(1);
            span = tracer.startWrite(stream, traceHeaders::add);
        }
    }

    /** Returns the metadata with the trace headers, which replace those that a forwarded record already has. */
    private StreamRecord<byte[]> tracedRecord() {
        StreamRecord<byte[]> base = record;
        if (base == null) {
            base = routingKey == null
                    ? StreamRecord.of(payload)
                    : StreamRecord.of(payload).withKey(routingKey);
        }
        List<Header> headers = new ArrayList<>(base.headers());
        traceHeaders.forEach(trace -> headers.removeIf(header -> header.name().equals(trace.name())));
        headers.addAll(traceHeaders);
        return base.withHeaders(headers);
    }

    private void endSpan(@Nullable Throwable failure) {
        if (span != null) {
            ClientLoop.invokeSafely(started -> started.end(failure), span);
        }
    }

    /**
     * Encodes the metadata as the stream's format requires. Must be called once, before the event is routed.
     *
     * @param maxBytes the maximum size of the value and metadata
     * @return the reason why the event must not be stored, or null
     */
    public @Nullable IllegalArgumentException applyFormat(StreamName stream, StreamFormat format, int maxBytes) {
        if (callback.hasFailed()) {
            return new IllegalArgumentException("an earlier event for stream " + stream + " has failed");
        }
        try {
            if (format == StreamFormat.RECORDS && !traceHeaders.isEmpty()) {
                trailer = RecordEncoder.trailer(tracedRecord());
            } else if (format == StreamFormat.RECORDS) {
                trailer = record == null ? RecordEncoder.trailer(routingKey) : RecordEncoder.trailer(record);
            } else if (record != null) {
                RecordEncoder.checkBareValue(record);
            }
        } catch (IllegalArgumentException e) {
            return new IllegalArgumentException("cannot write to stream " + stream + ": " + e.getMessage());
        }
        return eventBytes() <= maxBytes
                ? null
                : new IllegalArgumentException(
                        "cannot write to stream " + stream + ": the event with its key and headers"
                                + " must be at most " + maxBytes + " bytes, got " + eventBytes());
    }

    private long eventBytes() {
        return (long) payload.length + trailer.length;
    }

    /** Returns the event in its stored form, without copying it. */
    ByteBuf storedForm() {
        return Unpooled.wrappedBuffer(
                Unpooled.buffer(EventFrames.HEADER_BYTES).writeInt(0).writeInt((int) eventBytes()),
                Unpooled.wrappedBuffer(payload),
                Unpooled.wrappedBuffer(trailer));
    }

    /** Returns the event's position in the key space. */
    public double position() {
        return position;
    }

    /** Returns the {@link System#nanoTime} at which the event loop accepted the event. */
    public long acceptedNanos() {
        return acceptedNanos;
    }

    public void markAccepted(long nanos) {
        acceptedNanos = nanos;
    }

    /** Returns the producer's sequence number, or 0 if the event has none. */
    public long sequence() {
        return sequence;
    }

    public void setSequence(long number) {
        sequence = number;
    }

    void link(@Nullable PendingEvent event) {
        next = event;
    }

    /** Clears the link and returns the previously linked event. */
    @Nullable
    PendingEvent unlink() {
        PendingEvent linked = next;
        next = null;
        return linked;
    }

    boolean needsPointer() {
        return callback.needsPointer();
    }

    /** Reports where the event is stored. The offset may be {@link AppendLocator#UNKNOWN_OFFSET}. */
    void onLocated(String segment, long offset) {
        if (callback.needsPointer() && offset != AppendLocator.UNKNOWN_OFFSET) {
            callback.onLocated(new EventPointer(segment, offset, (int) storedBytes()));
        }
    }

    public void onDurable() {
        endSpan(null);
        ClientLoop.invokeSafely(target -> target.onDurable(heldBytes()), callback);
    }

    public void onFailed(HeadraceException cause) {
        endSpan(cause);
        ClientLoop.invokeSafely(target -> target.onFailed(cause), callback);
    }

    void onRejected(IllegalArgumentException cause) {
        endSpan(cause);
        ClientLoop.invokeSafely(target -> target.onRejected(cause), callback);
    }

    /** Returns the event's size in the segment. */
    long storedBytes() {
        return framed ? EventFrames.HEADER_BYTES + eventBytes() : payload.length;
    }

    /** Writes the event in its stored form. */
    void write(ByteBuf out) {
        if (framed) {
            EventFrames.write(out, payload, trailer);
        } else {
            out.writeBytes(payload);
        }
    }

    /** Returns the event's approximate memory footprint in bytes. */
    public long heldBytes() {
        return heldBytes;
    }

    boolean isLarge() {
        return eventBytes() > EventFrames.MAX_EVENT;
    }
}
