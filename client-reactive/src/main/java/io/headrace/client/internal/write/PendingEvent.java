/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.internal.loop.ClientLoop;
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
    public interface Callback {
        /**
         * Called when the event is durable.
         *
         * @param heldBytes the event's memory footprint in bytes; always positive
         */
        void onDurable(long heldBytes);

        void onFailed(HeadraceException cause);
    }

    private final byte[] payload;

    /** Whether the payload is stored with an event header. */
    private final boolean framed;

    private final double position;
    private final Callback callback;

    /** Accessed only on the event loop. */
    private long acceptedNanos;

    /** The link used by {@link PendingEventQueue}. */
    private @Nullable PendingEvent next;

    private PendingEvent(byte[] payload, boolean framed, double position, Callback callback) {
        this.payload = payload;
        this.framed = framed;
        this.position = position;
        this.callback = callback;
    }

    /** Creates an event. Without a routing key, it is routed to a random segment. */
    public static PendingEvent of(@Nullable String routingKey, byte[] payload, Callback callback) {
        double position =
                routingKey == null ? ThreadLocalRandom.current().nextDouble() : RoutingKeyHash.position(routingKey);
        return new PendingEvent(payload, true, position, callback);
    }

    /** Creates a byte stream piece of at most {@link EventFrames#MAX_EVENT} bytes, which is stored without a header. */
    public static PendingEvent piece(byte[] bytes, Callback callback) {
        return new PendingEvent(bytes, false, 0, callback);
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

    public void markAccepted(long nanos) {
        acceptedNanos = nanos;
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

    public void onDurable() {
        ClientLoop.invokeSafely(target -> target.onDurable(heldBytes()), callback);
    }

    public void onFailed(HeadraceException cause) {
        ClientLoop.invokeSafely(target -> target.onFailed(cause), callback);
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
