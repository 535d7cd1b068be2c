/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import io.headrace.client.Event;
import io.headrace.formats.EventJson;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;

/** Prints one event per line. Output is buffered until {@link #flush} is called or 32 KiB have accumulated. */
public final class EventOutput {

    /** The output format of an event. */
    public enum Format {
        /** The raw bytes. */
        TEXT,
        /**
         * A JSON object with the payload ({@code text}, or {@code base64} if not valid UTF-8), any key, timestamp and headers, the event pointer and
         * the resume position.
         */
        JSON,
        HEX,
        BASE64
    }

    private static final int BUFFER_BYTES = 32 << 10;

    private final Console console;
    private final Format format;
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();

    public EventOutput(Console console, Format format) {
        this.console = console;
        this.format = format;
    }

    public void print(Event<byte[]> event) {
        byte[] value = event.isTombstone() ? new byte[0] : event.value();
        byte[] line = switch (format) {
            case TEXT -> value;
            case HEX -> ascii(HexFormat.of().formatHex(value));
            case BASE64 -> ascii(Base64.getEncoder().encodeToString(value));
            case JSON -> EventJson.of(event).encode().getBytes(StandardCharsets.UTF_8);
        };
        buffer.writeBytes(line);
        buffer.write('\n');
        if (buffer.size() >= BUFFER_BYTES) {
            flush();
        }
    }

    /**
     * Writes the buffered output.
     *
     * @throws ClosedOutputException if the consumer has closed the pipe
     */
    public void flush() {
        console.out().write(buffer.toByteArray(), 0, buffer.size());
        buffer.reset();
        console.checkOpen();
    }

    /** Adds the bytes as text under {@code name} if they are valid UTF-8, otherwise under {@code base64}. */
    public static JsonObject put(JsonObject json, String name, byte[] bytes) {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
            return json.put(name, text);
        } catch (CharacterCodingException e) {
            return json.put("base64", Base64.getEncoder().encodeToString(bytes));
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
