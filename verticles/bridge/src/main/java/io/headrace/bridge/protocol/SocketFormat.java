/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

import io.headrace.client.Event;
import io.headrace.formats.EventJson;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * WebSocket message encodings, selected by subprotocol. The binary encoding carries raw event bytes:
 *
 * <pre>
 * u8   version, always 1
 * u8   op code
 * u32  length of the fields in bytes, big-endian
 * ...  JSON protocol fields except op, text and base64, as a UTF-8 JSON object; empty means {}
 * ...  the event, if any: all remaining bytes
 * </pre>
 */
public enum SocketFormat {
    JSON("headrace.json.v1"),
    /** Like {@link #JSON}, but events carry no position, and those of a subscription are batched. */
    JSON_V2("headrace.json.v2"),

    BINARY("headrace.binary.v1") {
        @Override
        public SocketFrame encode(JsonObject message) {
            return encode(message, new byte[0]);
        }

        @Override
        public SocketFrame encode(JsonObject message, byte[] event) {
            JsonObject fields = message.copy();
            Integer code = SocketOp.responseCodes().get(String.valueOf(fields.remove("op")));
            if (code == null) {
                throw new IllegalArgumentException("no op code for response " + message);
            }
            byte[] header = fields.encode().getBytes(StandardCharsets.UTF_8);
            return new SocketFrame.Binary(Buffer.buffer(HEADER_BYTES + header.length + event.length)
                    .appendUnsignedByte(VERSION)
                    .appendUnsignedByte((short) (int) code)
                    .appendInt(header.length)
                    .appendBytes(header)
                    .appendBytes(event));
        }
    };

    static final byte VERSION = 1;
    static final int HEADER_BYTES = 6;

    private final String subProtocol;

    SocketFormat(String subProtocol) {
        this.subProtocol = subProtocol;
    }

    public String subProtocol() {
        return subProtocol;
    }

    /** Returns the supported WebSocket subprotocols. */
    public static List<String> subProtocols() {
        return List.of(JSON_V2.subProtocol, JSON.subProtocol, BINARY.subProtocol);
    }

    /** Returns the format for the negotiated subprotocol, defaulting to JSON. */
    public static SocketFormat of(@Nullable String subProtocol) {
        return Arrays.stream(values())
                .filter(format -> format.subProtocol.equals(subProtocol))
                .findFirst()
                .orElse(JSON);
    }

    public SocketFrame encode(JsonObject message) {
        return new SocketFrame.Text(message.encode());
    }

    public SocketFrame encode(JsonObject message, byte[] event) {
        return encode(EventJson.put(message, event));
    }

    /** Encodes a message together with an event's value and metadata. */
    public SocketFrame encodeEvent(JsonObject message, Event<byte[]> event) {
        EventJson.putMetadata(message, event);
        return event.isTombstone() ? encode(message) : encode(message, event.value());
    }
}
