/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Position;
import io.headrace.client.StreamName;
import io.headrace.formats.ProblemException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Pins the wire format of the binary protocol. */
final class SocketFormatTest {
    private static Buffer bytes(String hex, String fields, String eventHex) {
        return Buffer.buffer(HexFormat.of().parseHex(hex.replace(" ", "")))
                .appendString(fields)
                .appendBytes(HexFormat.of().parseHex(eventHex.replace(" ", "")));
    }

    private static Buffer bytesOf(SocketFrame frame) {
        return ((SocketFrame.Binary) frame).bytes();
    }

    @Test
    void parsesBinaryPublish() {
        String fields = "{\"id\":\"p\",\"stream\":\"a/b\",\"key\":\"k\",\"producer\":\"q\",\"sequence\":7}";
        assertThat(fields).hasSize(0x3f);
        PeerMessage message = PeerMessage.parse(bytes("02 01 0000003f", fields, "ff 00 fe"));
        assertThat(message.op()).isEqualTo(SocketOp.PUBLISH);
        assertThat(message.id()).isEqualTo("p");
        assertThat(message.stream()).isEqualTo(StreamName.of("a/b"));
        assertThat(message.record().key()).contains("k");
        assertThat(message.hasProducer()).isTrue();
        assertThat(message.sequence()).isEqualTo(7);
        assertThat(message.record().value()).containsExactly(0xff, 0, 0xfe);
    }

    @Test
    void acceptsEmptyFields() {
        PeerMessage message = PeerMessage.parse(bytes("02 04 00000000", "", ""));
        assertThat(message.op()).isEqualTo(SocketOp.UNSUBSCRIBE);
        assertThat(message.id()).isEmpty();
    }

    @Test
    void encodesBinaryResponses() {
        JsonObject published = PeerMessage.response("published", "p").put("sequence", 7);
        assertThat(bytesOf(SocketFormat.BINARY.encode(published)))
                .isEqualTo(bytes("02 81 00000017", "{\"id\":\"p\",\"sequence\":7}", ""));
        JsonObject event = PeerMessage.response("event", "s").put("position", "position:AA");
        assertThat(bytesOf(SocketFormat.BINARY.encode(event, new byte[] {1, (byte) 0x80})))
                .isEqualTo(bytes("02 fe 00000023", "{\"id\":\"s\",\"position\":\"position:AA\"}", "01 80"));
        // Encoding must not modify its input.
        assertThat(event.getString("op")).isEqualTo("event");
    }

    @Test
    void concatenatesValuesOfBinaryBatch() {
        Event<byte[]> event =
                new Event<>(new byte[] {1, 2}, new EventPointer("a/b/3.#epoch.0", 5, 10), () -> new Position(Map.of()));
        String metadata = "{\"segment\":3,\"offset\":5,\"size\":10,\"length\":2}";

        assertThat(bytesOf(SocketFormat.encodeBinaryBatch("s", List.of(event, event))))
                .isEqualTo(bytes(
                        "02 fb 00000071",
                        "{\"id\":\"s\",\"events\":[" + metadata + "," + metadata + "]}",
                        "01 02 01 02"));
    }

    @Test
    void encodesJsonEvents() {
        JsonObject event = PeerMessage.response("event", "s");
        assertThat(SocketFormat.JSON.encode(event.copy(), "\u00e4".getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(new SocketFrame.Text("{\"op\":\"event\",\"id\":\"s\",\"text\":\"\u00e4\"}"));
        assertThat(SocketFormat.JSON.encode(event.copy(), new byte[] {(byte) 0xff}))
                .isEqualTo(new SocketFrame.Text("{\"op\":\"event\",\"id\":\"s\",\"base64\":\"/w==\"}"));
    }

    @Test
    void rejectsMalformedMessages() {
        assertRejected("", "", "at least 6 bytes");
        assertRejected("02 01 000000", "", "at least 6 bytes");
        assertRejected("01 01 00000000", "", "version must be 2");
        assertRejected("02 00 00000000", "", "code 0");
        assertRejected("02 63 00000000", "", "code 99");
        assertRejected("02 01 00000003", "{}", "do not fit");
        assertRejected("02 01 ffffffff", "{}", "do not fit");
        assertRejected("02 01 00000002", "[]", "not a JSON object");
        assertRejected("02 04 0000000b", "{\"op\":\"pu\"}", "binary message must not contain the fields");
        assertRejected("02 04 00000000", "{}", "must not contain an event");
    }

    private static void assertRejected(String hex, String fields, String expectedMessage) {
        assertThatThrownBy(() -> PeerMessage.parse(bytes(hex, fields, "")).op())
                .isInstanceOfSatisfying(
                        ProblemException.class,
                        problem -> assertThat(problem.status()).isEqualTo(400))
                .hasMessageContaining(expectedMessage);
    }

    @Test
    void usesUniqueOpCodes() {
        Set<Integer> codes = new HashSet<>(SocketOp.responseCodes().values());
        assertThat(codes).hasSize(SocketOp.responseCodes().size());
        for (SocketOp op : SocketOp.values()) {
            assertThat(codes.add(op.code())).as(op.text()).isTrue();
            assertThat(SocketOp.forCode(op.code())).isEqualTo(op);
            assertThat(SocketOp.forName(op.text())).isEqualTo(op);
        }
    }
}
