/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.platform.LogLimiter;
import io.headrace.verticles.vertx.Channels;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.nio.charset.StandardCharsets;
import org.slf4j.LoggerFactory;

/** Closes plaintext connections to a TLS port. HTTP clients first receive an error response. */
public final class RejectingPlainTextHandler implements PlainTextHandler {
    private static final int LOG_LINES_PER_INTERVAL = 5;
    private static final String REASON = "this port requires TLS: use https://\n";
    private static final byte[] RESPONSE =
            ("HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: " + REASON.length()
                            + "\r\nConnection: close\r\n\r\n" + REASON)
                    .getBytes(StandardCharsets.US_ASCII);

    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(RejectingPlainTextHandler.class), LOG_LINES_PER_INTERVAL);

    @Override
    public void accept(Channel channel, ByteBuf initialBytes) {
        log.warn(
                "Closed plaintext connection from {}: {} requires TLS; the client must use tls:// or" + " https://",
                channel.remoteAddress(),
                channel.localAddress());
        if (Character.isUpperCase(initialBytes.getByte(initialBytes.readerIndex()))) {
            channel.writeAndFlush(Unpooled.wrappedBuffer(RESPONSE)).addListener(ChannelFutureListener.CLOSE);
        } else {
            Channels.abort(channel);
        }
    }
}
