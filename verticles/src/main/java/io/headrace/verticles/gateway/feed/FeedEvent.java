/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.bridge.flow.FeedBuffer;
import io.headrace.client.Event;
import io.headrace.formats.EventEncoding;
import io.headrace.formats.EventJson;
import io.headrace.formats.StreamCursor;
import io.vertx.core.Future;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An event with its encodings and position, each computed at most once however many subscribers need it. */
public final class FeedEvent implements FeedBuffer.Entry {
    /** The approximate size of the objects that represent one event. */
    private static final int OVERHEAD_BYTES = 320;

    /** What a header adds to its stored size, in memory and in JSON. */
    private static final long HEADER_BYTES = 32;

    private final Event<byte[]> event;
    private final long segment;
    private final Map<EventEncoding, byte[]> encodings = new EnumMap<>(EventEncoding.class);
    private @Nullable StreamCursor position;
    private @Nullable Future<Event<byte[]>> metadataFetch;

    /** When the event reached the event loop. */
    long receivedMillis;

    /** Whether subscriptions refresh their segments here, so that they drop those that were replaced without an event. */
    boolean isRefreshPoint;

    public FeedEvent(Event<byte[]> event) {
        this.event = event;
        this.segment = EventJson.segmentOf(event.pointer()).id();
    }

    public Event<byte[]> event() {
        return event;
    }

    /** Returns the encoded event. The caller must not modify it. */
    public byte[] encoded(EventEncoding encoding) {
        byte[] bytes = encodings.get(encoding);
        if (bytes == null) {
            bytes = encoding.encode(event);
            encodings.put(encoding, bytes);
        }
        return bytes;
    }

    long segment() {
        return segment;
    }

    long offset() {
        return event.pointer().offset();
    }

    long endOffset() {
        return offset() + event.pointer().length();
    }

    /** Returns whether the value is too large to have been read with the event. */
    boolean isLarge() {
        return !event.hasValue() && !event.isTombstone();
    }

    @Override
    public long receivedMillis() {
        return receivedMillis;
    }

    /** Estimates the memory for the event and one encoding. */
    @Override
    public long memoryBytes() {
        return OVERHEAD_BYTES
                + (isLarge()
                        ? 0
                        : 2L * event.pointer().length()
                                + HEADER_BYTES * event.headers().size());
    }

    /** Returns a new cursor at the reader's position after this event. */
    StreamCursor copyPosition() {
        if (position == null) {
            position = StreamCursor.after(event);
        }
        return position.copy();
    }

    /** Returns a new cursor at the reader's position before this event. */
    StreamCursor copyPositionBefore() {
        StreamCursor before = copyPosition();
        before.setOffsetAt(before.indexOf(segment), offset());
        return before;
    }

    /** Fetches the key and headers of a large event once for concurrent callers. They can be too large to retain. */
    Future<Event<byte[]>> fetchMetadata(FeedEnvironment environment) {
        Future<Event<byte[]>> fetch = metadataFetch;
        if (fetch == null) {
            fetch = environment.fetchMetadata(event);
            metadataFetch = fetch;
            fetch.onComplete(done -> metadataFetch = null);
        }
        return fetch;
    }
}
