/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Event;
import io.headrace.client.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects records by their key, by one header, or by both. Immutable. */
public final class EventFilter implements Predicate<Event<byte[]>> {
    /** Accepts every event. */
    public static final EventFilter NONE = new EventFilter(null, "");

    private static final String HEADER = "header";

    /** Bounds the memory that a subscription retains. */
    private static final int MAX_LENGTH = 1_024;

    private final @Nullable ByteBuffer key;
    private final String headerName;
    private final byte @Nullable [] headerValue;

    private EventFilter(byte @Nullable [] key, String header) {
        int equals = header.indexOf('=');
        this.key = key == null ? null : ByteBuffer.wrap(key);
        this.headerName = equals < 0 ? header : header.substring(0, equals);
        this.headerValue = equals < 0 ? null : header.substring(equals + 1).getBytes(StandardCharsets.UTF_8);
    }

    /** Reads {@code key} or {@code keyBase64}, and {@code header}, which is {@code NAME} or {@code NAME=VALUE}. */
    static EventFilter parse(JsonBody body) {
        byte[] key = EventJson.keyOf(body);
        String header = body.textOr(HEADER, "");
        if (key != null && key.length > MAX_LENGTH) {
            throw body.badField("key", "must be at most " + MAX_LENGTH + " bytes in a filter, got " + key.length);
        }
        if (body.has(HEADER) && (header.isEmpty() || header.startsWith("=") || header.length() > MAX_LENGTH)) {
            throw body.badField(HEADER, "must be NAME or NAME=VALUE, with at most " + MAX_LENGTH + " characters");
        }
        return new EventFilter(key, header);
    }

    public boolean acceptsAll() {
        return key == null && headerName.isEmpty();
    }

    @Override
    public boolean test(Event<byte[]> event) {
        return (key == null || key.equals(event.keyBytes().orElse(null)))
                && (headerName.isEmpty() || event.headers().stream().anyMatch(this::matches));
    }

    private boolean matches(Header header) {
        return header.name().equals(headerName)
                && (headerValue == null || (!header.isNull() && Arrays.equals(header.value(), headerValue)));
    }
}
