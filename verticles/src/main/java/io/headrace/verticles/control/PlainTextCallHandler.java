/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.ServerResponse;
import io.headrace.platform.LogLimiter;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.PlainTextHandler;
import io.headrace.verticles.net.RejectingPlainTextHandler;
import io.headrace.verticles.vertx.Channels;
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
final class PlainTextCallHandler implements PlainTextHandler {
    static final String TLS_REQUIRED_MESSAGE = "this controller requires TLS: connect to tls://host:port";

    private static final Logger LOG = LoggerFactory.getLogger(PlainTextCallHandler.class);
    private static final int LOG_LINES_PER_INTERVAL = 5;

    /** The start of the HTTP/2 connection preface. */
    private static final ByteBuf PREFACE =
            Unpooled.unreleasableBuffer(Unpooled.copiedBuffer("PRI ", StandardCharsets.US_ASCII));

    private static final String DISCOVERY_PATH = ControlVerticle.SERVICE.pathOf("getControllerServerList");

    /** Maximum number of concurrent calls per connection. */
    private static final int MAX_CONCURRENT_CALLS = 10;

    private static final int MAX_HEADER_BYTES = 8 << 10;

    private final ConnectionLimiter limit;
    private final int idleSeconds;
    private final Supplier<ServerResponse> controllers;
    private final PlainTextHandler fallback = new RejectingPlainTextHandler();
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    /**
     * Creates the handler. It does not bind a port.
     *
     * @param idleSeconds the connection idle timeout
     * @param controllers supplies the controller list; called on any event loop
     */
    PlainTextCallHandler(ConnectionLimiter limit, int idleSeconds, Supplier<ServerResponse> controllers) {
        this.limit = limit;
        this.idleSeconds = idleSeconds;
        this.controllers = controllers;
    }

    @Override
    public void accept(Channel channel, ByteBuf initialBytes) {
        int prefixLength = Math.min(initialBytes.readableBytes(), PREFACE.readableBytes());
        if (!initialBytes.slice(initialBytes.readerIndex(), prefixLength).equals(PREFACE.slice(0, prefixLength))) {
            fallback.accept(channel, initialBytes);
        } else {
            limit.register(channel);
            channel.pipeline()
                    .addLast(
                            new IdleStateHandler(0, 0, idleSeconds),
                            Http2FrameCodecBuilder.forServer()
                                    .initialSettings(Http2Settings.defaultSettings()
                                            .maxConcurrentStreams(MAX_CONCURRENT_CALLS)
                                            .maxHeaderListSize(MAX_HEADER_BYTES))
                                    .gracefulShutdownTimeoutMillis(0)
                                    .build(),
                            new Http2MultiplexHandler(new ChannelInitializer<>() {
                                @Override
                                protected void initChannel(Channel call) {
                                    call.pipeline().addLast(new CallHandler());
                                }
                            }),
                            new CloseHandler());
        }
    }

    /** Closes the connection on idle timeout or error. */
    private static final class CloseHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof IdleStateEvent) {
                Channels.abort(ctx.channel());
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            LOG.debug("Error on connection from {}: {}", ctx.channel().remoteAddress(), cause.toString());
            Channels.abort(ctx.channel());
        }
    }

    /** Responds once the request is complete. The request body is ignored. */
    private final class CallHandler extends ChannelInboundHandlerAdapter {
        private String path = "";

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object frame) {
            boolean isEnd = false;
            if (frame instanceof Http2HeadersFrame headers) {
                isEnd = headers.isEndStream();
                CharSequence pathHeader = headers.headers().path();
                path = pathHeader == null ? path : pathHeader.toString();
            } else if (frame instanceof Http2DataFrame data) {
                isEnd = data.isEndStream();
            }
            ReferenceCountUtil.release(frame);
            if (!ctx.channel().parent().isWritable()) {
                // The peer is sending requests without reading the responses.
                Channels.abort(ctx.channel().parent());
            } else if (isEnd) {
                respond(ctx);
            }
        }

        private void respond(ChannelHandlerContext ctx) {
            Http2Headers headers = new DefaultHttp2Headers().status("200").set("content-type", "application/grpc");
            if (path.equals(DISCOVERY_PATH)) {
                byte[] message = controllers.get().toByteArray();
                // gRPC framing: compression flag, length, message.
                ByteBuf framed = Unpooled.buffer(5 + message.length)
                        .writeByte(0)
                        .writeInt(message.length)
                        .writeBytes(message);
                send(
                        ctx,
                        new DefaultHttp2HeadersFrame(headers),
                        new DefaultHttp2DataFrame(framed),
                        new DefaultHttp2HeadersFrame(status(new DefaultHttp2Headers(), GrpcStatus.OK), true));
            } else {
                log.warn(
                        "Rejected plaintext call from {} on a TLS port; the client must use tls://",
                        ctx.channel().parent().remoteAddress());
                // This is the only applicable status that clients do not retry.
                status(headers, GrpcStatus.UNAUTHENTICATED).set("grpc-message", TLS_REQUIRED_MESSAGE);
                send(ctx, new DefaultHttp2HeadersFrame(headers, true));
            }
        }

        private static void send(ChannelHandlerContext ctx, Http2Frame... frames) {
            for (Http2Frame frame : frames) {
                var unused = ctx.write(frame);
            }
            ctx.flush();
        }

        private static Http2Headers status(Http2Headers headers, GrpcStatus status) {
            return headers.set("grpc-status", status.toString());
        }
    }
}
