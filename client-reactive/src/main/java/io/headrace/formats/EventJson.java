/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.RecordTrailer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Converts events to and from JSON. Values, including those of headers, are in a {@code text} field if they are valid
 * UTF-8, unless they are long and consist mostly of control characters, and in {@code base64} otherwise.
 * Keys are in {@code key} or {@code keyBase64}.
 */
public final class EventJson {
    public static final String TEXT = "text";
    public static final String BASE64 = "base64";
    public static final String POSITION = "position";
    public static final String POINTER = "pointer";
    public static final String RECEIVED = "received";

    private static final String KEY = "key";
    private static final String KEY_BASE64 = "keyBase64";
    private static final String TIMESTAMP = "timestamp";
    private static final String HEADERS = "headers";
    private static final String TOMBSTONE = "tombstone";
    private static final String SEGMENT = "segment";
    private static final String OFFSET = "offset";
    private static final String SIZE = "size";
    private static final String NAME = "name";

    /** Includes the fields that only reads produce, so that their output can be written again. */
    private static final Set<String> ENVELOPE_FIELDS = Set.of(
            TEXT,
            BASE64,
            KEY,
            KEY_BASE64,
            TIMESTAMP,
            HEADERS,
            TOMBSTONE,
            POINTER,
            POSITION,
            SEGMENT,
            OFFSET,
            SIZE,
            RECEIVED);

    private static final Set<String> HEADER_FIELDS = Set.of(NAME, TEXT, BASE64);

    /** The length of an empty header in JSON. */
    private static final int HEADER_OVERHEAD = 11;

    /** Exceeds the length of table keys, whose padding consists of zero bytes. */
    private static final int MAX_UNCHECKED_TEXT_BYTES = 1 << 10;

    private EventJson() {}

    /** Returns an event with its pointer and position. */
    public static JsonObject of(Event<byte[]> event) {
        return withPointer(event).put(POSITION, StreamCursor.after(event).toString());
    }

    /** Returns an event with its pointer. */
    public static JsonObject withPointer(Event<byte[]> event) {
        return putPointer(putRecordFields(valueOf(event), event), event.pointer());
    }

    /** Returns an event with the parts of its pointer, whose size depends neither on the stream's name nor on its segments. */
    public static JsonObject compact(Event<byte[]> event) {
        return putCompactMetadata(valueOf(event), event);
    }

    /** Adds the fields of {@link #compact} other than the value. */
    public static JsonObject putCompactMetadata(JsonObject json, Event<byte[]> event) {
        return putLocation(putRecordFields(json, event), event.pointer());
    }

    /** Adds the segment ID, offset and size of an event. */
    public static JsonObject putLocation(JsonObject json, EventPointer pointer) {
        return json.put(SEGMENT, segmentOf(pointer).id())
                .put(OFFSET, pointer.offset())
                .put(SIZE, pointer.length());
    }

    private static JsonObject valueOf(Event<byte[]> event) {
        return event.isTombstone() ? new JsonObject() : put(new JsonObject(), event.value());
    }

    /** Returns the segment of an event that was read from a stream. */
    public static SegmentName segmentOf(EventPointer pointer) {
        return SegmentName.parse(pointer.segment()).orElseThrow();
    }

    private static JsonObject putRecordFields(JsonObject json, Event<byte[]> event) {
        if (event.isTombstone()) {
            json.put(TOMBSTONE, true);
        }
        event.keyBytes().ifPresent(key -> {
            byte[] bytes = new byte[key.remaining()];
            key.get(bytes);
            put(json, KEY, KEY_BASE64, bytes);
        });
        event.timestamp().ifPresent(time -> json.put(TIMESTAMP, time.toEpochMilli()));
        if (!event.headers().isEmpty()) {
            JsonArray headers = new JsonArray();
            for (Header header : event.headers()) {
                JsonObject entry = new JsonObject().put(NAME, header.name());
                headers.add(header.isNull() ? entry : put(entry, header.value()));
            }
            json.put(HEADERS, headers);
        }
        return json;
    }

    /** Adds a pointer. */
    public static JsonObject putPointer(JsonObject json, EventPointer pointer) {
        return json.put(POINTER, pointer.toString());
    }

    /** Adds the pointer of a written event, if it is known. */
    public static JsonObject putPointer(JsonObject json, WriteResult result) {
        return result.pointer().map(pointer -> putPointer(json, pointer)).orElse(json);
    }

    /** Estimates the length of an encoded event in characters. The estimate is never too high. */
    public static int lengthOf(JsonObject event) {
        int length = 0;
        for (Map.Entry<String, Object> field : event) {
            if (field.getValue() instanceof String text) {
                length += text.length();
            } else if (field.getValue() instanceof JsonArray headers) {
                for (int i = 0; i < headers.size(); i++) {
                    length += HEADER_OVERHEAD + lengthOf(headers.getJsonObject(i));
                }
            }
        }
        return length;
    }

    /**
     * Parses a JSON object in the form that {@link #of} produces.
     *
     * @throws IllegalArgumentException if it is invalid; the message is meant to follow a subject such as "line 5"
     */
    public static StreamRecord<byte[]> parseEnvelope(byte[] json) {
        String text = decodeUtf8(json);
        if (text == null) {
            throw new IllegalArgumentException("is not valid UTF-8");
        }
        try {
            return parseEnvelope(JsonBody.parse(text));
        } catch (ProblemException e) {
            throw new IllegalArgumentException("is not a valid envelope: " + e.getMessage(), e);
        }
    }

    /**
     * Parses an envelope that is part of a larger message.
     *
     * @throws ProblemException if the envelope is invalid
     */
    public static StreamRecord<byte[]> parseEnvelope(JsonBody envelope) {
        return parse(envelope.allowOnly(ENVELOPE_FIELDS), null);
    }

    /**
     * Reads a record from the fields of a request.
     *
     * @param rawValue the value if it is sent outside the JSON object
     * @throws ProblemException if a field is invalid
     */
    public static StreamRecord<byte[]> parse(JsonBody body, byte @Nullable [] rawValue) {
        byte[] value = rawValue == null ? bytes(body, TEXT, BASE64) : rawValue;
        StreamRecord<byte[]> record;
        if (body.flag(TOMBSTONE)) {
            if (value != null && (rawValue == null || rawValue.length > 0)) {
                throw body.badField(TOMBSTONE, "cannot be combined with a value");
            }
            record = StreamRecord.tombstone();
        } else if (value == null) {
            throw body.badField(TEXT, "or base64 is required, but not both");
        } else {
            record = StreamRecord.of(value);
        }
        byte[] key = bytes(body, KEY, KEY_BASE64);
        if (key != null) {
            record = record.withKey(key);
        }
        if (body.has(TIMESTAMP)) {
            record = record.withTimestamp(Instant.ofEpochMilli(body.number(TIMESTAMP, Long.MIN_VALUE, Long.MAX_VALUE)));
        }
        return body.has(HEADERS) ? record.withHeaders(parseHeaders(body)) : record;
    }

    private static List<Header> parseHeaders(JsonBody body) {
        List<JsonBody> entries = body.objects(HEADERS);
        if (entries.size() > RecordTrailer.MAX_HEADERS) {
            throw body.badField(
                    HEADERS, "must have at most " + RecordTrailer.MAX_HEADERS + " elements, got " + entries.size());
        }
        List<Header> headers = new ArrayList<>();
        for (JsonBody entry : entries) {
            String name = entry.allowOnly(HEADER_FIELDS).text(NAME);
            byte[] value = bytes(entry, TEXT, BASE64);
            headers.add(value == null ? Header.ofNull(name) : Header.of(name, value));
        }
        return headers;
    }

    /** Returns the bytes in either of two fields, or null if both are absent. */
    static byte @Nullable [] bytes(JsonBody body, String textField, String base64Field) {
        if (body.has(textField)) {
            if (body.has(base64Field)) {
                throw body.badField(textField, "or " + base64Field + " is required, but not both");
            }
            byte[] bytes = encodeUtf8(body.text(textField));
            if (bytes == null) {
                throw body.badField(
                        textField, "contains an unpaired surrogate; send the bytes as " + base64Field + " instead");
            }
            return bytes;
        }
        try {
            return body.has(base64Field) ? Base64.getDecoder().decode(body.text(base64Field)) : null;
        } catch (IllegalArgumentException e) {
            throw body.badField(base64Field, "is invalid: " + e.getMessage());
        }
    }

    public static JsonObject put(JsonObject json, byte[] bytes) {
        return put(json, TEXT, BASE64, bytes);
    }

    private static JsonObject put(JsonObject json, String textField, String base64Field, byte[] bytes) {
        String text = decodeUtf8(bytes);
        return text == null || isInflated(bytes, control -> "\b\t\n\f\r".indexOf(control) >= 0 ? 1 : 5)
                ? json.put(base64Field, Base64.getEncoder().encodeToString(bytes))
                : json.put(textField, text);
    }

    /**
     * Returns whether escapes would make a long text more than four times as long. Zero bytes, for example, are valid UTF-8.
     *
     * @param addedBytes the number of bytes by which the encoding lengthens a control character
     */
    static boolean isInflated(byte[] text, IntUnaryOperator addedBytes) {
        if (text.length <= MAX_UNCHECKED_TEXT_BYTES) {
            return false;
        }
        long added = 0;
        for (byte next : text) {
            if (next >= 0 && next < ' ') {
                added += addedBytes.applyAsInt(next);
            }
        }
        return added > 3L * text.length;
    }

    /** Encodes text as UTF-8, or returns null if it contains an unpaired surrogate. */
    public static byte @Nullable [] encodeUtf8(String text) {
        // Unlike a CharsetEncoder, getBytes is vectorized, but it silently replaces unpaired surrogates.
        int index = 0;
        while (index < text.length()) {
            int codePoint = text.codePointAt(index);
            if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
                return null;
            }
            index += Character.charCount(codePoint);
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes bytes as UTF-8, or returns null if they are not valid UTF-8. */
    public static @Nullable String decodeUtf8(byte[] bytes) {
        // A decoder is slower and needs a buffer of twice the size, so it only checks text with replacement characters.
        String lenient = new String(bytes, StandardCharsets.UTF_8);
        if (lenient.indexOf('\uFFFD') < 0) {
            return lenient;
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }
}
