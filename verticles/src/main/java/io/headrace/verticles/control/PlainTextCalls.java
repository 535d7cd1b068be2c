/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.ServerResponse;
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.ConnectionLimit;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.net.PlainText;
import io.headrace.verticles.net.PlainTextRefusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Frame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import io.vertx.grpc.common.GrpcStatus;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles plaintext calls on a TLS port. Clients configured with {@code pravegas://} discover the controllers in
 * plaintext before switching to TLS. All other calls are rejected with a hint to use TLS; otherwise clients would retry
 * them for 90 seconds. No plaintext call reaches the procedures.
 */
final class PlainTextCalls implements PlainText {
    static final String REFUSAL = "this controller requires TLS: connect to tls://host:port";

    private static final Logger LOG = LoggerFactory.getLogger(PlainTextCalls.class);
    private static final int LOG_LINES_PER_INTERVAL = 5;

    /** The start of the HTTP/2 connection preface. */
    private static final ByteBuf PREFACE =
            Unpooled.unreleasableBuffer(Unpooled.copiedBuffer("PRI ", StandardCharsets.US_ASCII));

    private static final String LIST = ControlVerticle.SERVICE.pathOf("getControllerServerList");

    /** Maximum number of concurrent calls per connection. */
    private static final int CALLS = 10;

    private static final int HEADER_BYTES = 8 << 10;

    private final ConnectionLimit limit;
    private final int idleSeconds;
    private final Supplier<ServerResponse> controllers;
    private final PlainText others = new PlainTextRefusal();
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    /**
     * Creates the handler. It does not bind a port.
     *
     * @param idleSeconds the connection idle timeout
     * @param controllers supplies the controller list; called on any event loop
     */
    PlainTextCalls(ConnectionLimit limit, int idleSeconds, Supplier<ServerResponse> controllers) {
        this.limit = limit;
        this.idleSeconds = idleSeconds;
        this.controllers = controllers;
    }

    @Override
    public void accept(Channel channel, ByteBuf first) {
        int known = Math.min(first.readableBytes(), PREFACE.readableBytes());
        if (!first.slice(first.readerIndex(), known).equals(PREFACE.slice(0, known))) {
            others.accept(channel, first);
        } else if (limit.tryReserve(channel.remoteAddress())) {
            channel.closeFuture().addListener(closed -> limit.release());
            channel.pipeline()
                    .addLast(
                            new IdleStateHandler(0, 0, idleSeconds),
                            Http2FrameCodecBuilder.forServer()
                                    .initialSettings(Http2Settings.defaultSettings()
                                            .maxConcurrentStreams(CALLS)
                                            .maxHeaderListSize(HEADER_BYTES))
                                    .gracefulShutdownTimeoutMillis(0)
                                    .build(),
                            new Http2MultiplexHandler(new ChannelInitializer<>() {
                                @Override
                                protected void initChannel(Channel call) {
                                    call.pipeline().addLast(new Call());
                                }
                            }),
                            new End());
        } else {
            Channels.abort(channel);
        }
    }

    /** Closes the connection on idle timeout or error. */
    private static final class End extends ChannelInboundHandlerAdapter {
        @Override
        public void userEventTriggered(ChannelHandlerContext here, Object event) {
            if (event instanceof IdleStateEvent) {
                Channels.abort(here.channel());
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext here, Throwable cause) {
            LOG.debug("Error on connection from {}: {}", here.channel().remoteAddress(), cause.toString());
            Channels.abort(here.channel());
        }
    }

    /** Responds once the request is complete. The request body is ignored. */
    private final class Call extends ChannelInboundHandlerAdapter {
        private String path = "";

        @Override
        public void channelRead(ChannelHandlerContext here, Object frame) {
            boolean isEnd = false;
            if (frame instanceof Http2HeadersFrame headers) {
                isEnd = headers.isEndStream();
                CharSequence named = headers.headers().path();
                path = named == null ? path : named.toString();
            } else if (frame instanceof Http2DataFrame data) {
                isEnd = data.isEndStream();
            }
            ReferenceCountUtil.release(frame);
            if (!here.channel().parent().isWritable()) {
                // The peer is sending requests without reading the responses.
                Channels.abort(here.channel().parent());
            } else if (isEnd) {
                answer(here);
            }
        }

        private void answer(ChannelHandlerContext here) {
            Http2Headers headers = new DefaultHttp2Headers().status("200").set("content-type", "application/grpc");
            if (path.equals(LIST)) {
                byte[] message = controllers.get().toByteArray();
                // gRPC framing: compression flag, length, message.
                ByteBuf framed = Unpooled.buffer(5 + message.length)
                        .writeByte(0)
                        .writeInt(message.length)
                        .writeBytes(message);
                send(
                        here,
                        new DefaultHttp2HeadersFrame(headers),
                        new DefaultHttp2DataFrame(framed),
                        new DefaultHttp2HeadersFrame(status(new DefaultHttp2Headers(), GrpcStatus.OK), true));
            } else {
                log.warn(
                        "Rejected plaintext call from {} on a TLS port; the client must use tls://",
                        here.channel().parent().remoteAddress());
                // This is the only applicable status that clients do not retry.
                status(headers, GrpcStatus.UNAUTHENTICATED).set("grpc-message", REFUSAL);
                send(here, new DefaultHttp2HeadersFrame(headers, true));
            }
        }

        private static void send(ChannelHandlerContext here, Http2Frame... frames) {
            for (Http2Frame frame : frames) {
                var unused = here.write(frame);
            }
            here.flush();
        }

        private static Http2Headers status(Http2Headers headers, GrpcStatus status) {
            return headers.set("grpc-status", status.toString());
        }
    }
}
