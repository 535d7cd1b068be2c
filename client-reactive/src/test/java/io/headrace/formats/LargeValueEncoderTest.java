/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamRecord;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LargeValueEncoderTest {

    private static Event<byte[]> eventOf(byte[] value) {
        return Event.of(
                StreamRecord.of(value).withKey("\"largeValue\":0"),
                new EventPointer("s/a/0.#epoch.0", 0, value.length + 8),
                () -> {
                    throw new AssertionError("the position is not encoded");
                });
    }

    private static String encode(EventEncoding encoding, byte[] value) {
        return new String(encoding.encode(eventOf(value)), StandardCharsets.UTF_8);
    }

    @Test
    void encodesTextAsSmallValuesAre() {
        String text = "a \"quoted\" back\\slash,\t\u0001 größe € \uD834\uDD1E and a line\n".repeat(30_000);
        byte[] value = text.getBytes(StandardCharsets.UTF_8);

        assertThat(new JsonObject(encode(EventEncoding.JSON, value))).isEqualTo(EventJson.compact(eventOf(value)));
        assertThat(encode(EventEncoding.SSE_VALUE, value))
                .isEqualTo("data: " + text.replace("\n", "\ndata: ") + "\n\n");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void usesBase64ForTextThatEndsInsideCharacter(int extraBytes) {
        byte[] value = "x".repeat((1 << 20) + extraBytes).getBytes(StandardCharsets.UTF_8);
        value[value.length - 1] = (byte) 0xc3;

        assertThat(new JsonObject(encode(EventEncoding.SSE_ENVELOPE, value).substring("data: ".length())))
                .isEqualTo(EventJson.withPointer(eventOf(value)));
        assertThat(encode(EventEncoding.SSE_VALUE, value))
                .isEqualTo("event: base64\ndata: " + Base64.getEncoder().encodeToString(value) + "\n\n");
    }
}
