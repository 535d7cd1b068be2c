/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.internal.loop.Loop;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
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
    public interface Outcome {
        /**
         * Called when the event is durable.
         *
         * @param heldBytes the event's memory footprint in bytes; always positive
         */
        void durable(long heldBytes);

        void failed(HeadraceException cause);
    }

    private final byte[] payload;

    /** Whether the payload is stored with an event header. */
    private final boolean framed;

    private final double position;
    private final Outcome outcome;

    /** Accessed only on the event loop. */
    private long acceptedNanos;

    /** The link used by {@link Inbox}. */
    private @Nullable PendingEvent next;

    private PendingEvent(byte[] payload, boolean framed, double position, Outcome outcome) {
        this.payload = payload;
        this.framed = framed;
        this.position = position;
        this.outcome = outcome;
    }

    /** Creates an event. Without a routing key, it is routed to a random segment. */
    public static PendingEvent of(@Nullable String routingKey, byte[] payload, Outcome outcome) {
        double position =
                routingKey == null ? ThreadLocalRandom.current().nextDouble() : RoutingKeyHash.position(routingKey);
        return new PendingEvent(payload, true, position, outcome);
    }

    /** Creates a byte stream piece of at most {@link EventFrames#MAX_EVENT} bytes, which is stored without a header. */
    public static PendingEvent piece(byte[] bytes, Outcome outcome) {
        return new PendingEvent(bytes, false, 0, outcome);
    }

    byte[] payload() {
        return payload;
    }

    /** Returns the event's position in the key space. */
    public double position() {
        return position;
    }

    /** Returns the {@link System#nanoTime} at which the event loop accepted the event. */
    public long acceptedNanos() {
        return acceptedNanos;
    }

    public void accepted(long nanos) {
        acceptedNanos = nanos;
    }

    void link(@Nullable PendingEvent to) {
        next = to;
    }

    /** Clears the link and returns the previously linked event. */
    @Nullable
    PendingEvent unlink() {
        PendingEvent linked = next;
        next = null;
        return linked;
    }

    public void durable() {
        Loop.call(told -> told.durable(heldBytes()), outcome);
    }

    public void failed(HeadraceException cause) {
        Loop.call(told -> told.failed(cause), outcome);
    }

    /** Returns the event's size in the segment. */
    long storedBytes() {
        return framed ? EventFrames.HEADER_BYTES + (long) payload.length : payload.length;
    }

    /** Writes the event in its stored form. */
    void write(ByteBuf out) {
        if (framed) {
            EventFrames.write(out, payload);
        } else {
            out.writeBytes(payload);
        }
    }

    /** Returns the event's approximate memory footprint in bytes. */
    public long heldBytes() {
        return storedBytes() + OVERHEAD_BYTES;
    }

    boolean isLarge() {
        return payload.length > EventFrames.MAX_EVENT;
    }
}
