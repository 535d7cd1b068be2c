/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import io.headrace.platform.TcpKeepAlive;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.nio.NioChannelOption;
import io.vertx.core.Future;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;

/** Utilities for the Netty channel underlying a Vert.x socket. */
public final class Sockets {
    private Sockets() {}

    /** Sets a read handler that takes ownership of the socket's pooled buffers. */
    public static void onRead(NetSocket socket, Consumer<ByteBuf> handler) {
        // Avoid handler(Buffer), because Vert.x would copy every buffer to the heap.
        ((NetSocketInternal) socket).messageHandler(read -> handler.accept((ByteBuf) read));
    }

    /**
     * Writes a buffer and takes ownership of it. The buffer is released even if the write fails.
     */
    public static Future<Void> write(NetSocket socket, ByteBuf bytes) {
        // Avoid write(Buffer), because a Vert.x buffer never releases the wrapped ByteBuf.
        return ((NetSocketInternal) socket).writeMessage(bytes).onFailure(cause -> {
            // With this exception, Vert.x has dropped the message without passing it to Netty, which would release it.
            if (NetSocketInternal.CLOSED_EXCEPTION.equals(cause)) {
                bytes.release();
            }
        });
    }

    /** Returns the number of bytes of the current write that the operating system has accepted. */
    public static long progress(NetSocket socket) {
        ChannelOutboundBuffer writes = ((NetSocketInternal) socket)
                .channelHandlerContext()
                .channel()
                .unsafe()
                .outboundBuffer();
        return writes == null ? 0 : writes.currentProgress();
    }

    /** Starts or stops reading at once. After {@link NetSocket#pause}, Vert.x would queue another MiB outside any budget. */
    public static void setReading(NetSocket socket, boolean isReading) {
        ((NetSocketInternal) socket).channelHandlerContext().channel().config().setAutoRead(isReading);
    }

    /** Applies {@link TcpKeepAlive#OPTIONS}. */
    public static void shortenKeepAlive(NetSocket socket) {
        ChannelConfig config =
                ((NetSocketInternal) socket).channelHandlerContext().channel().config();
        TcpKeepAlive.OPTIONS.forEach((option, value) -> config.setOption(NioChannelOption.of(option), value));
    }

    /** Closes the socket immediately, without waiting for pending writes. */
    public static void abort(NetSocket socket) {
        var unused = ((NetSocketInternal) socket).channelHandlerContext().close();
    }
}
