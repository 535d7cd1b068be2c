/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SerializersTest {

    record Point(int x, List<String> names) {}

    record Order(Instant placed, OffsetDateTime due, Duration hold, JsonObject details, JsonArray tags, Buffer label) {}

    @Test
    void encodesStringsAsUtf8() {
        byte[] bytes = "éß漢".getBytes(StandardCharsets.UTF_8);
        assertThat(Serializers.utf8().serialize("éß漢")).isEqualTo(bytes);
        assertThat(Serializers.utf8().deserialize(ByteBuffer.wrap(bytes))).isEqualTo("éß漢");
    }

    @Test
    void copiesByteArrays() {
        byte[] bytes = {1, 2, 3};
        byte[] written = Serializers.bytes().serialize(bytes);
        assertThat(written).isEqualTo(bytes).isNotSameAs(bytes);
        assertThat(Serializers.bytes().deserialize(ByteBuffer.wrap(bytes, 1, 2)))
                .containsExactly(2, 3);
    }

    @Test
    void roundTripsObjectsAsJson() {
        JsonSerializer<Point> json = JsonSerializer.of(Point.class);
        Point point = new Point(1, List.of("a", "ü"));
        byte[] bytes = json.serialize(point);
        assertThat(new String(bytes, StandardCharsets.UTF_8)).isEqualTo("{\"x\":1,\"names\":[\"a\",\"ü\"]}");
        assertThat(json.deserialize(ByteBuffer.wrap(bytes))).isEqualTo(point);
        assertThatThrownBy(() -> json.deserialize(ByteBuffer.wrap(new byte[] {'{'})))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void copiesBuffers() {
        assertThat(Serializers.buffer().serialize(Buffer.buffer("abc").slice(1, 3)))
                .containsExactly('b', 'c');
        assertThat(Serializers.buffer().deserialize(utf8("abc").position(1))).isEqualTo(Buffer.buffer("bc"));
    }

    @Test
    void roundTripsJsonObjects() {
        JsonObject event = JsonObject.of("id", 1, "tags", JsonArray.of("ü😀", JsonObject.of("a", null)));
        String json = "{\"id\":1,\"tags\":[\"ü😀\",{\"a\":null}]}";
        for (Serializer<JsonObject> serializer :
                List.of(Serializers.jsonObject(), JsonSerializer.of(JsonObject.class))) {
            assertThat(new JsonObject(Buffer.buffer(serializer.serialize(event))))
                    .isEqualTo(event);
            assertThat(serializer.deserialize(utf8(json))).isEqualTo(event);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "[1]", "1", "null", "{} {}"})
    void rejectsEventThatIsNoJsonObject(String event) {
        assertThatThrownBy(() -> Serializers.jsonObject().deserialize(utf8(event)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void roundTripsTimeAndVertxTypesInFields() {
        Order order = new Order(
                Instant.parse("2026-01-02T03:04:05.000000006Z"),
                OffsetDateTime.parse("2026-01-02T03:04:05+02:00"),
                Duration.ofMinutes(1),
                JsonObject.of("id", 1),
                JsonArray.of("a"),
                Buffer.buffer(new byte[] {-1, -1}));
        JsonSerializer<Order> serializer = JsonSerializer.of(Order.class);
        String json = "{\"placed\":\"2026-01-02T03:04:05.000000006Z\",\"due\":\"2026-01-02T03:04:05+02:00\","
                + "\"hold\":\"PT1M\",\"details\":{\"id\":1},\"tags\":[\"a\"],\"label\":\"__8\"}";
        assertThat(serializer.serialize(order)).asString(StandardCharsets.UTF_8).isEqualTo(json);
        assertThat(serializer.deserialize(utf8(json))).isEqualTo(order);
    }

    @Test
    void ignoresUnknownFields() {
        assertThat(JsonSerializer.of(Point.class).deserialize(utf8("{\"x\":1,\"names\":[],\"note\":{}}")))
                .isEqualTo(new Point(1, List.of()));
    }

    @Test
    void keepsStandardBase64ForByteArrays() {
        JsonSerializer<byte[]> serializer = JsonSerializer.of(byte[].class);
        assertThat(serializer.serialize(new byte[] {-1, -1}))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("\"//8=\"");
    }

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }
}
