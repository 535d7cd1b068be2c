/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.concurrent.CompletableFuture;

/** Utilities for the Netty channels underlying Vert.x connections. */
public final class Channels {
    /** The pipeline name of the Vert.x idle handler, which Vert.x looks up by name. */
    private static final String IDLE = "idle";

    /** The pipeline name of the Vert.x handler, which is last in the pipeline. */
    static final String HANDLER = "handler";

    private static final int LINGER_IDLE_SECONDS = 1;

    private static final AttributeKey<Boolean> IS_OBSERVED = AttributeKey.valueOf(Channels.class, "isObserved");

    private Channels() {}

    /** Cancels a result if the connection closes first, so that the work behind it does not retain the request. */
    public static void cancelOnClose(Channel channel, CompletableFuture<?> result) {
        ChannelFutureListener cancellation = closed -> result.cancel(false);
        channel.closeFuture().addListener(cancellation);
        var unused =
                result.whenComplete((value, failure) -> channel.closeFuture().removeListener(cancellation));
    }

    /**
     * Reports each further connection to the listening socket that has accepted {@code channel}, on the new connection's event loop
     * and before any data arrives. Only the first call for a listening socket has an effect.
     */
    public static void onSiblingAccepted(Channel channel, Handler<Channel> receiver) {
        Channel listening = channel.parent();
        if (listening == null || listening.attr(IS_OBSERVED).setIfAbsent(true) != null) {
            return;
        }
        ChannelInitializer<Channel> initializer = new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel accepted) {
                receiver.handle(accepted);
            }
        };
        listening.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object accepted) {
                ((Channel) accepted).pipeline().addFirst(initializer);
                ctx.fireChannelRead(accepted);
            }
        });
    }

    /** Returns the channel of a TCP connection. */
    public static Channel of(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext().channel();
    }

    /**
     * Returns the channel of an HTTP connection. The channel remains valid after a WebSocket upgrade, when Vert.x no
     * longer calls the HTTP connection's close handler.
     */
    public static Channel of(HttpConnection connection) {
        return ((ConnectionBase) connection).channel();
    }

    /**
     * Closes a connection immediately, without waiting for pending writes. Must be called on the connection's event
     * loop.
     */
    public static void abort(Channel channel) {
        // Bypass channel.close(), which Vert.x would delay.
        channel.unsafe().close(channel.voidPromise());
    }

    /**
     * Limits a connection to one read (up to about 64 KiB) per event loop iteration instead of 16. Vert.x applies
     * back-pressure only between iterations. Must be called before any data arrives.
     */
    public static void limitReadBatch(HttpConnection connection) {
        MaxMessagesRecvByteBufAllocator buffers = of(connection).config().getRecvByteBufAllocator();
        buffers.maxMessagesPerRead(1);
    }

    /**
     * Copies inbound data to memory that does not need to be released. Vert.x queues messages that it cannot handle
     * yet, such as pipelined requests, and leaks them when the connection closes. Must be called before any data
     * arrives.
     */
    public static void copyInput(HttpConnection connection) {
        of(connection).pipeline().addBefore(HANDLER, null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object received) {
                if (received instanceof ByteBufHolder message
                        && message.content().isReadable()) {
                    ByteBufHolder copy = message.replace(Unpooled.copiedBuffer(message.content()));
                    message.release();
                    ctx.fireChannelRead(copy);
                } else {
                    ctx.fireChannelRead(received);
                }
            }
        });
    }

    /**
     * Reports the size of each read to {@code receiver} after the messages completed by that read have been handled.
     * Also suppresses all reads while auto-read is off, even in the middle of a message. Must be called on the
     * connection's context, which also runs the receiver.
     */
    public static void onReceived(Channel channel, Handler<Integer> receiver) {
        ContextInternal loop = ContextInternal.current();
        channel.pipeline().addFirst(new ChannelDuplexHandler() {
            // Decoders request the rest of a message even when auto-read is off.
            @Override
            public void read(ChannelHandlerContext ctx) {
                if (ctx.channel().config().isAutoRead()) {
                    ctx.read();
                }
            }

            @Override
            public void channelRead(ChannelHandlerContext ctx, Object received) {
                int bytes = ((ByteBuf) received).readableBytes();
                ctx.fireChannelRead(received);
                loop.emit(bytes, receiver);
            }
        });
    }

    /**
     * Reports WebSocket frames that are oversized, malformed or contain invalid UTF-8 text. Vert.x would close the
     * connection immediately, so a peer that is still sending would never receive the reason. Must be called on the
     * connection's context, which also runs the receiver.
     */
    public static void onInvalidFrame(Channel channel, Handler<DecoderException> receiver) {
        ContextInternal loop = ContextInternal.current();
        channel.pipeline().addBefore(HANDLER, null, new TextFrameValidator());
        channel.pipeline().addBefore(HANDLER, null, new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                if (cause instanceof DecoderException error) {
                    loop.emit(error, receiver);
                } else {
                    ctx.fireExceptionCaught(cause);
                }
            }
        });
    }

    /**
     * Discards all further input, so that the peer's writes do not block. Must be called on the connection's event
     * loop.
     */
    public static void discardInput(Channel channel) {
        channel.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object received) {
                ReferenceCountUtil.release(received);
            }

            @Override
            public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                if (event instanceof IdleStateEvent) {
                    abort(ctx.channel());
                }
            }
        });
        channel.config().setAutoRead(true);
    }

    /**
     * Closes a connection whose input is being discarded once the peer has been idle for one second. Closing earlier
     * could make the peer lose the last data sent to it.
     */
    public static void closeWhenIdle(Channel channel) {
        channel.pipeline().addFirst(new IdleStateHandler(LINGER_IDLE_SECONDS, 0, 0));
    }

    /**
     * Overrides the server's idle timeout for one connection. The server must have an idle timeout configured. Must be
     * called on the connection's event loop.
     */
    public static void setIdleTimeout(HttpConnection connection, int seconds) {
        of(connection).pipeline().replace(IdleStateHandler.class, IDLE, new IdleStateHandler(0, 0, seconds));
    }
}
