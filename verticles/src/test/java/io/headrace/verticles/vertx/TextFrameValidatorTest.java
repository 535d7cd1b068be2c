/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class TextFrameValidatorTest {

    private static final String TEXT = "two words and a bit";

    @Test
    void passesValidText() {
        EmbeddedChannel channel = new EmbeddedChannel(new TextFrameValidator());
        channel.writeInbound(new TextWebSocketFrame(TEXT), new TextWebSocketFrame(TEXT + "é"));
        assertThat(channel.inboundMessages()).hasSize(2);
        channel.finishAndReleaseAll();
    }

    @Test
    void rejectsInvalidByteAtEveryPosition() {
        for (int position = 0; position < TEXT.length(); position++) {
            byte[] bytes = TEXT.getBytes(StandardCharsets.US_ASCII);
            bytes[position] = (byte) 0x80;
            EmbeddedChannel channel = new EmbeddedChannel(new TextFrameValidator());
            assertThatThrownBy(() -> channel.writeInbound(new TextWebSocketFrame(Unpooled.wrappedBuffer(bytes))))
                    .isInstanceOf(CorruptedWebSocketFrameException.class);
            assertThat(channel.finishAndReleaseAll()).isFalse();
        }
    }
}
