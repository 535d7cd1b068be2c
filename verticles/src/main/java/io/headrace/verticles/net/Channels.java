/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.websocketx.Utf8FrameValidator;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.impl.ConnectionBase;

/** Access to the Netty channels beneath connections of Vert.x. */
public final class Channels {
    /** The name under which Vert.x adds its idle handler and finds it again. */
    private static final String IDLE = "idle";

    /** The name of the last handler, which is that of Vert.x. */
    private static final String HANDLER = "handler";

    private static final int SILENT_SECONDS = 1;

    private Channels() {}

    /**
     * The channel of an HTTP connection. It remains valid when the connection is upgraded to a WebSocket, after which
     * Vert.x no longer calls the close handler of the HTTP connection.
     */
    public static Channel of(HttpConnection connection) {
        return ((ConnectionBase) connection).channel();
    }

    /** Ends a connection at once, without waiting until the peer has taken what was written. On its event loop. */
    public static void abort(Channel channel) {
        // Not channel.close(), which Vert.x would delay.
        channel.unsafe().close(channel.voidPromise());
    }

    /**
     * Limits a connection to one read, of some 64 KiB at most, in a turn of its event loop, in place of sixteen. Vert.x
     * checks only between turns whether it has to stop reading. Must be called before any data has arrived.
     */
    public static void readLittleAtATime(HttpConnection connection) {
        MaxMessagesRecvByteBufAllocator buffers = of(connection).config().getRecvByteBufAllocator();
        buffers.maxMessagesPerRead(1);
    }

    /**
     * Has what the peer sends copied to memory that needs no release. Vert.x keeps messages that it cannot handle yet, as those
     * of a request behind another one, and forgets them when the connection ends. Must be called before any data has arrived.
     */
    public static void copyInput(HttpConnection connection) {
        of(connection).pipeline().addBefore(HANDLER, null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext here, Object received) {
                if (received instanceof ByteBufHolder message
                        && message.content().isReadable()) {
                    ByteBufHolder copy = message.replace(Unpooled.copiedBuffer(message.content()));
                    message.release();
                    here.fireChannelRead(copy);
                } else {
                    here.fireChannelRead(received);
                }
            }
        });
    }

    /**
     * Reports the number of bytes of each read to {@code receiver}, after the messages that they complete have been
     * handled. From now on nothing is read while auto-read is off, not even the rest of a message. Must be called on
     * the connection's context, where the receiver is called, too.
     */
    public static void onReceived(Channel channel, Handler<Integer> receiver) {
        ContextInternal loop = ContextInternal.current();
        channel.pipeline().addFirst(new ChannelDuplexHandler() {
            /** Decoders ask for the rest of a message even when auto-read is off. */
            @Override
            public void read(ChannelHandlerContext here) {
                if (here.channel().config().isAutoRead()) {
                    here.read();
                }
            }

            @Override
            public void channelRead(ChannelHandlerContext here, Object received) {
                int bytes = ((ByteBuf) received).readableBytes();
                here.fireChannelRead(received);
                loop.emit(bytes, receiver);
            }
        });
    }

    /**
     * Reports a frame that a WebSocket must not get, because it is too large, malformed, or text that is not UTF-8. Vert.x
     * would end the connection at once: then the peer, which is still sending, never sees the reason. To be called on the
     * connection's context, where the receiver is called, too.
     */
    public static void onBadFrame(Channel channel, Handler<DecoderException> receiver) {
        ContextInternal loop = ContextInternal.current();
        channel.pipeline().addBefore(HANDLER, null, new Utf8FrameValidator(false));
        channel.pipeline().addBefore(HANDLER, null, new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext here, Throwable cause) {
                if (cause instanceof DecoderException bad) {
                    loop.emit(bad, receiver);
                } else {
                    here.fireExceptionCaught(cause);
                }
            }
        });
    }

    /** Drops all that comes from now on, so that the peer can go on sending. On the connection's event loop. */
    public static void ignoreInput(Channel channel) {
        channel.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext here, Object received) {
                ReferenceCountUtil.release(received);
            }

            @Override
            public void userEventTriggered(ChannelHandlerContext here, Object event) {
                if (event instanceof IdleStateEvent) {
                    abort(here.channel());
                }
            }
        });
        channel.config().setAutoRead(true);
    }

    /**
     * Closes a connection whose input is ignored when the peer has sent nothing for a second. If it were closed before, the
     * peer might lose what it was sent last.
     */
    public static void closeWhenSilent(Channel channel) {
        channel.pipeline().addFirst(new IdleStateHandler(SILENT_SECONDS, 0, 0));
    }

    /**
     * Sets an idle timeout for one connection, in place of the one that its server has for all of them. The server must
     * have one. Must be called on the connection's event loop.
     */
    public static void setIdleTimeout(HttpConnection connection, int seconds) {
        of(connection).pipeline().replace(IdleStateHandler.class, IDLE, new IdleStateHandler(0, 0, seconds));
    }
}
