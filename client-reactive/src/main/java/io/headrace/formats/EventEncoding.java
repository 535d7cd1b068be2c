/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Event;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** The encodings of an event that contain nothing specific to a subscriber, and can therefore be shared. */
public enum EventEncoding {
    /** An element of a WebSocket {@code events} message. */
    JSON,
    /** A server-sent event without its ID, whose data is the value. */
    SSE_VALUE,
    /** A server-sent event without its ID, whose data is a JSON object. */
    SSE_ENVELOPE;

    /** Returns the event in UTF-8. */
    public byte[] encode(Event<byte[]> event) {
        if (LargeValueEncoder.accepts(event)) {
            return encodeLarge(event);
        }
        String text = switch (this) {
            case JSON -> EventJson.compact(event).encode();
            case SSE_VALUE -> serverSentValue(event);
            case SSE_ENVELOPE -> "data: " + EventJson.withPointer(event).encode() + "\n\n";
        };
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private byte[] encodeLarge(Event<byte[]> event) {
        return switch (this) {
            case JSON ->
                LargeValueEncoder.insert(
                        LargeValueEncoder.withPlaceholder(event, EventJson::compact)
                                .encode(),
                        event.value());
            case SSE_VALUE -> LargeValueEncoder.serverSentValue(event.value());
            case SSE_ENVELOPE ->
                LargeValueEncoder.insert(
                        "data: "
                                + LargeValueEncoder.withPlaceholder(event, EventJson::withPointer)
                                        .encode() + "\n\n",
                        event.value());
        };
    }

    private static String serverSentValue(Event<byte[]> event) {
        if (event.isTombstone()) {
            return "event: tombstone\ndata: {}\n\n";
        }
        String text = EventJson.decodeUtf8(event.value());
        return text == null
                        || text.indexOf('\r') >= 0
                        || EventJson.isInflated(event.value(), control -> control == '\n' ? "data: ".length() : 0)
                ? "event: base64\ndata: " + Base64.getEncoder().encodeToString(event.value()) + "\n\n"
                : "data: " + text.replace("\n", "\ndata: ") + "\n\n";
    }
}
