/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Event;
import io.headrace.client.Header;
import io.headrace.codecs.record.KeySelection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects records by their key, by one header, or by both. Immutable. */
public final class EventFilter implements Predicate<Event<byte[]>> {
    /** Accepts every event. */
    public static final EventFilter NONE = new EventFilter(null, "");

    private static final String KEY = "key";
    private static final String KEY_PREFIX = "keyPrefix";
    private static final String BASE64 = "Base64";
    private static final String HEADER = "header";

    /** Bounds the memory that a subscription retains. */
    private static final int MAX_LENGTH = 1_024;

    private final @Nullable KeySelection keys;
    private final String headerName;
    private final byte @Nullable [] headerValue;

    private EventFilter(@Nullable KeySelection keys, String header) {
        int equals = header.indexOf('=');
        this.keys = keys;
        this.headerName = equals < 0 ? header : header.substring(0, equals);
        this.headerValue = equals < 0 ? null : header.substring(equals + 1).getBytes(StandardCharsets.UTF_8);
    }

    /** Reads the {@linkplain #parseKeys keys}, and {@code header}, which is {@code NAME} or {@code NAME=VALUE}. */
    public static EventFilter parse(JsonBody body) {

        String header = body.textOr(HEADER, "");

        if (body.has(HEADER) && (header.isEmpty() || header.startsWith("=") || header.length() > MAX_LENGTH)) {
            throw body.badField(HEADER, "must be NAME or NAME=VALUE, with at most " + MAX_LENGTH + " characters");
        }
        return new EventFilter(parseKeys(body), header);
    }

    /**
     * Reads {@code key}, {@code keyBase64}, {@code keyPrefix} or {@code keyPrefixBase64} from the fields of a message or
     * query. Returns null if all are absent.
     *
     * @throws ProblemException if a field is invalid, or several are present
     */
    public static @Nullable KeySelection parseKeys(JsonBody fields) {
        byte[] key = bytesOf(fields, KEY);
        byte[] prefix = bytesOf(fields, KEY_PREFIX);
        if (prefix == null) {
            return key == null ? null : KeySelection.key(ByteBuffer.wrap(key));
        }
        if (key != null) {
            throw fields.badField(KEY_PREFIX, "cannot be combined with " + KEY);
        }
        return KeySelection.prefix(ByteBuffer.wrap(prefix));
    }

    private static byte @Nullable [] bytesOf(JsonBody fields, String name) {
        byte[] value = EventJson.bytes(fields, name, name + BASE64);
        if (value != null && value.length > MAX_LENGTH) {
            throw fields.badField(name, "must be at most " + MAX_LENGTH + " bytes in a filter, got " + value.length);
        }
        return value;
    }

    /** Returns the selected keys, or null if the key does not matter. */
    public @Nullable KeySelection keys() {
        return keys;
    }

    /** Returns the keys that a reader with this filter must be allowed to read. */
    public KeySelection requiredKeys() {
        return keys == null ? KeySelection.ALL : keys;
    }

    public boolean acceptsAll() {
        return keys == null && headerName.isEmpty();
    }

    @Override
    public boolean test(Event<byte[]> event) {
        return (keys == null || keys.matches(event.keyBytes()))
                && (headerName.isEmpty() || event.headers().stream().anyMatch(this::matches));
    }

    private boolean matches(Header header) {
        return header.name().equals(headerName)
                && (headerValue == null || (!header.isNull() && Arrays.equals(header.value(), headerValue)));
    }
}
