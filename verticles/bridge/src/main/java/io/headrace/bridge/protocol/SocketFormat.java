/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

import io.headrace.bridge.table.ChangeBatch;
import io.headrace.client.Event;
import io.headrace.formats.EventJson;
import io.headrace.formats.LargeValueEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * WebSocket message encodings, selected by subprotocol. The binary encoding carries raw event bytes:
 *
 * <pre>
 * u8   version, always 2
 * u8   op code
 * u32  length of the fields in bytes, big-endian
 * ...  JSON protocol fields except op, text and base64, as a UTF-8 JSON object; empty means {}
 * ...  the event, if any: all remaining bytes
 * </pre>
 *
 * An {@code events} message concatenates its values, and gives each event a {@code length}.
 */
public enum SocketFormat {
    JSON("headrace.json.v2"),

    BINARY("headrace.binary.v2") {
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
            return binaryFrame(code, fields.encode().getBytes(StandardCharsets.UTF_8), event);
        }
    };

    /** Accepted in the handshake only to explain the rejection, because browsers hide why a handshake has failed. */
    private static final List<String> RETIRED = List.of("headrace.json.v1", "headrace.binary.v1");

    static final byte VERSION = 2;
    static final int HEADER_BYTES = 6;

    private final String subProtocol;

    SocketFormat(String subProtocol) {
        this.subProtocol = subProtocol;
    }

    public String subProtocol() {
        return subProtocol;
    }

    /** Returns the subprotocols to accept in a handshake. */
    public static List<String> subProtocols() {
        return Stream.concat(Arrays.stream(values()).map(SocketFormat::subProtocol), RETIRED.stream())
                .toList();
    }

    /** Returns whether the negotiated subprotocol belongs to version 1. */
    public static boolean isRetired(@Nullable String subProtocol) {
        return subProtocol != null && RETIRED.contains(subProtocol);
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
        EventJson.putCompactMetadata(message, event);
        if (this == JSON && LargeValueEncoder.accepts(event)) {
            byte[] json = LargeValueEncoder.insert(
                    LargeValueEncoder.withPlaceholder(event, empty -> message).encode(), event.value());
            return new SocketFrame.Utf8(Unpooled.wrappedBuffer(json), json.length);
        }
        return event.isTombstone() ? encode(message) : encode(message, event.value());
    }

    /** Encodes an {@code events} message of the binary protocol. */
    public static SocketFrame encodeBinaryBatch(String id, List<Event<byte[]>> events) {
        JsonArray metadata = new JsonArray();
        List<byte[]> values = new ArrayList<>();
        for (Event<byte[]> event : events) {
            byte[] value = event.isTombstone() ? new byte[0] : event.value();
            metadata.add(EventJson.putCompactMetadata(new JsonObject(), event).put("length", value.length));
            values.add(value);
        }
        return BINARY.encode(
                PeerMessage.response("events", id).put("events", metadata),
                values.size() == 1
                        ? values.get(0)
                        : ByteBufUtil.getBytes(Unpooled.wrappedBuffer(values.toArray(byte[][]::new))));
    }

    /** Returns the encoder for the {@code changes} messages of one watch. Both formats carry the values in JSON. */
    public Function<ChangeBatch, SocketFrame> changesEncoder(String id) {
        byte[] start = ((this == JSON ? "{\"op\":\"changes\"," : "{") + "\"id\":" + Json.encode(id) + ",")
                .getBytes(StandardCharsets.UTF_8);
        int code = Objects.requireNonNull(SocketOp.responseCodes().get("changes"));
        return batch -> {
            ByteBuf json = batch.encode(start);
            return this == JSON
                    ? new SocketFrame.Utf8(json, json.readableBytes())
                    : binaryFrame(code, ByteBufUtil.getBytes(json), new byte[0]);
        };
    }

    private static SocketFrame binaryFrame(int code, byte[] fields, byte[] event) {
        return new SocketFrame.Binary(Buffer.buffer(HEADER_BYTES + fields.length + event.length)
                .appendUnsignedByte(VERSION)
                .appendUnsignedByte((short) code)
                .appendInt(fields.length)
                .appendBytes(fields)
                .appendBytes(event));
    }
}
