/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import io.headrace.client.Event;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a large event value straight into an array of its final size. By way of strings and Jackson's buffers, a value
 * of 32 MiB would need more than ten times that. Text that escapes would more than double is sent as base64.
 */
public final class LargeValueEncoder {

    private static final int MIN_BYTES = 1 << 20;

    /** A multiple of three, so that only the last piece of base64 is padded. */
    private static final int PIECE_BYTES = 12 << 10;

    private static final String PLACEHOLDER = "largeValue";

    /** Cannot match inside a JSON string, where the second quote would be escaped. */
    private static final Pattern PLACEHOLDER_FIELD = Pattern.compile('"' + PLACEHOLDER + "\" ?: ?0");

    // The replacements of ASCII characters. An empty one keeps the character.
    private static final byte[][] JSON_ESCAPES = escapes(character -> {
        String quoted = Json.encode(Character.toString(character));
        return quoted.length() == 3 ? "" : quoted.substring(1, quoted.length() - 1);
    });
    private static final byte[][] SERVER_SENT_ESCAPES = escapes(character -> character == '\n' ? "\ndata: " : "");

    private LargeValueEncoder() {}

    private static byte[][] escapes(IntFunction<String> escape) {
        return IntStream.rangeClosed(0, Byte.MAX_VALUE)
                .mapToObj(escape)
                .map(LargeValueEncoder::utf8)
                .toArray(byte[][]::new);
    }

    /** Returns whether an event has a value of at least 1 MiB. */
    public static boolean accepts(Event<byte[]> event) {
        return event.hasValue() && event.value().length >= MIN_BYTES;
    }

    /** Converts an event to JSON with a placeholder for its value. */
    public static JsonObject withPlaceholder(Event<byte[]> event, Function<Event<byte[]>, JsonObject> converter) {
        JsonObject json = converter.apply(event.map(value -> new byte[0]));
        json.remove(EventJson.TEXT);
        return json.put(PLACEHOLDER, 0);
    }

    /** Returns a text in UTF-8, with a value in place of the one {@linkplain #withPlaceholder placeholder} in its JSON. */
    public static byte[] insert(String text, byte[] value) {
        MatchResult field =
                PLACEHOLDER_FIELD.matcher(text).results().findFirst().orElseThrow();
        String before = text.substring(0, field.start());
        String after = '"' + text.substring(field.end());
        byte[] escaped = escape(before + "\"text\":\"", value, JSON_ESCAPES, after);
        return escaped != null ? escaped : base64(before + "\"base64\":\"", value, after);
    }

    /** See {@link EventEncoding#SSE_VALUE}. */
    static byte[] serverSentValue(byte[] value) {
        boolean hasReturn = IntStream.range(0, value.length).anyMatch(index -> value[index] == '\r');
        byte[] escaped = hasReturn ? null : escape("data: ", value, SERVER_SENT_ESCAPES, "\n\n");
        return escaped != null ? escaped : base64("event: base64\ndata: ", value, "\n\n");
    }

    /** Returns null if the value needs base64. */
    private static byte @Nullable [] escape(String before, byte[] value, byte[][] escapes, String after) {
        long length = 0;
        for (byte next : value) {
            length += next < 0 ? 1 : Math.max(1, escapes[next].length);
        }
        if (length > 2L * value.length || !isUtf8(value)) {
            return null;
        }
        byte[] bytes = surround(before, (int) length, after);
        int index = utf8(before).length;
        for (byte next : value) {
            if (next < 0 || escapes[next].length == 0) {
                bytes[index++] = next;
            } else {
                for (byte part : escapes[next]) {
                    bytes[index++] = part;
                }
            }
        }
        return bytes;
    }

    private static byte[] base64(String before, byte[] value, String after) {
        byte[] bytes = surround(before, (value.length + 2) / 3 * 4, after);
        ByteBuffer out = ByteBuffer.wrap(bytes).position(utf8(before).length);
        for (int from = 0; from < value.length; from += PIECE_BYTES) {
            out.put(Base64.getEncoder()
                    .encode(ByteBuffer.wrap(value, from, Math.min(PIECE_BYTES, value.length - from))));
        }
        return bytes;
    }

    /** Returns two texts with a gap between them. */
    private static byte[] surround(String before, int gap, String after) {
        byte[] start = utf8(before);
        byte[] end = utf8(after);
        byte[] bytes = new byte[start.length + gap + end.length];
        ByteBuffer.wrap(bytes).put(start).put(start.length + gap, end);
        return bytes;
    }

    private static boolean isUtf8(byte[] value) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(value);
        CharBuffer out = CharBuffer.allocate(PIECE_BYTES);
        CoderResult result;
        do {
            result = decoder.decode(in, out.clear(), true);
        } while (result.isOverflow());
        return !result.isError();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
