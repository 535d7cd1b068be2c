/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.client.Event;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.StreamCursor;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends the events of a {@link FeedSubscription} to its peer. Cursors change later, so a sink must not keep them. */
public interface FeedSink {
    /** Called first, once the stream is known to exist. The start is null if it is the oldest data. */
    void onSubscribed(@Nullable StreamCursor start);

    /** Returns whether the connection is applying backpressure. Its owner calls {@link FeedSubscription#pump} afterwards. */
    boolean isFull();

    /** Returns the size of each buffer of this subscription's own reader. Subscriptions on one connection share the default. */
    default int bufferBytes() {
        return FeedEnvironment.BUFFER_BYTES;
    }

    /**
     * Adds an event to the current batch, and returns its encoded size in bytes.
     *
     * @param after the position after the event
     */
    int add(FeedEvent event, StreamCursor after);

    /**
     * Reports a position that does not follow from the events, because the segments have changed or events were filtered
     * out. It must reach the peer in order with the events.
     */
    void addPosition(StreamCursor position);

    /** Sends the current batch. The future completes successfully when it has been written or the connection has closed. */
    Future<Void> flush();

    /** Returns the owner of the subscription's memory and readers. */
    BudgetOwner owner();

    /**
     * Returns a future that completes when the peer's quota allows another batch.
     *
     * @param scannedBytes the size of the events that were read only for this peer since the last call, but not sent
     */
    Future<Void> awaitQuota(long scannedBytes);

    /**
     * Fetches a large event once memory is available for it.
     *
     * @param isWanted checked before and after the fetch; if false, the event is not delivered
     * @param delivery receives the event with its value; the memory stays reserved until the returned future completes
     */
    Future<Void> fetch(Event<byte[]> event, BooleanSupplier isWanted, Function<Event<byte[]>, Future<Void>> delivery);

    /** Called once, after all events that were stored before the subscription started. */
    void onCaughtUp(StreamCursor position);

    /** Called after the last event of a sealed stream. */
    void onEnd();

    void onFailure(Throwable cause);
}
