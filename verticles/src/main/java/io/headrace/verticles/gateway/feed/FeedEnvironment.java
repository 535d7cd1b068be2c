/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.client.Event;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.formats.EventFilter;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** The streams, event loop and clock of a {@link SubscriptionHub}. */
public interface FeedEnvironment extends FeedLoop {
    /** The default and maximum buffer size of a read. */
    int BUFFER_BYTES = 128 << 10;

    /** Looks up the current end of a stream. The future completes on the event loop, after this call has returned. */
    Future<StreamCut> tail(StreamName stream);

    /** Returns a cut in the stream's current history, or fails if it follows lost events. Completes as {@link #tail} does. */
    Future<StreamCut> toCurrentHistory(StreamCut cut);

    /**
     * Returns a stream's events, which may be emitted on any thread. Large events have no value.
     *
     * @param until the end, or null to read until the stream is sealed
     * @param filter lets a read with an end skip segments; other events that it rejects are still emitted
     * @param bufferBytes half of the read-ahead, and the size above which an event is large
     */
    Flowable<Event<byte[]>> read(
            StreamName stream, ReadFrom from, @Nullable StreamCut until, EventFilter filter, int bufferBytes);

    /**
     * Like {@link #read}, without an end or a filter.
     *
     * @param segmentListener receives the number of segments being read, on any thread
     */
    Flowable<Event<byte[]>> follow(StreamCut from, int bufferBytes, IntConsumer segmentListener);

    /** Fetches the key and headers of a large event. The future completes on the event loop. */
    Future<Event<byte[]>> fetchMetadata(Event<byte[]> event);
}
