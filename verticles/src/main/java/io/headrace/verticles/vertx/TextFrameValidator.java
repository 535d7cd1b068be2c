/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.Utf8FrameValidator;

/**
 * Rejects WebSocket text that is not UTF-8. Most messages are ASCII, which this class checks eight bytes at a time. Netty's
 * validator reads single bytes, and took 4 to 7 % of a server's CPU time during publishing.
 */
final class TextFrameValidator extends Utf8FrameValidator {

    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;

    TextFrameValidator() {
        super(false);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
        // The decoder rejects a text frame inside a fragmented message, so skipping this one leaves no state behind.
        if (message instanceof TextWebSocketFrame frame && frame.isFinalFragment() && isAscii(frame.content())) {
            ctx.fireChannelRead(message);
        } else {
            super.channelRead(ctx, message);
        }
    }

    private static boolean isAscii(ByteBuf bytes) {
        long bits = 0;
        int index = bytes.readerIndex();
        int end = bytes.writerIndex();
        for (; index <= end - Long.BYTES; index += Long.BYTES) {
            bits |= bytes.getLong(index);
        }
        for (; index < end; index++) {
            bits |= bytes.getByte(index);
        }
        return (bits & HIGH_BITS) == 0;
    }
}
