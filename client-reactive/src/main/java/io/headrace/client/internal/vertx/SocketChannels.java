/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;

/**
 * Provides access to the Netty channel underlying a Vert.x socket. No other client class accesses the channel directly.
 */
public final class SocketChannels {
    /**
     * The maximum size of a socket read. With Netty's default of up to sixteen 64 KiB reads per loop iteration,
     * catch-up reads are 10% slower.
     */
    private static final int MAX_RECEIVE_BYTES = 256 << 10;

    private static final int MIN_RECEIVE_BYTES = 64;
    private static final int INITIAL_RECEIVE_BYTES = 2048;

    private SocketChannels() {}

    /**
     * Passes received bytes to {@code receiver}, avoiding the copy made for the socket's regular handler. The buffer is
     * owned by the socket and is valid only until the receiver returns. Must be called on the socket's context, which
     * also runs the receiver.
     */
    public static void onBytes(NetSocket socket, Consumer<ByteBuf> receiver) {
        ContextInternal loop = ContextInternal.current();
        ChannelHandlerContext context = context(socket);
        context.channel()
                .config()
                .setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(MIN_RECEIVE_BYTES, INITIAL_RECEIVE_BYTES, MAX_RECEIVE_BYTES));
        context.pipeline().addBefore(context.name(), null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object received) {
                ByteBuf bytes = (ByteBuf) received;
                try {
                    loop.emit(bytes, receiver::accept);
                } finally {
                    bytes.release();
                }
            }
        });
    }

    /** Returns the pooled allocator for writes, whose buffers are passed to the OS without an extra copy. */
    public static ByteBufAllocator allocator(NetSocket socket) {
        return context(socket).alloc();
    }

    /** Queues bytes for the next {@link #flush}. The buffer is released even if the write fails. */
    public static void write(NetSocket socket, ByteBuf bytes) {
        ChannelHandlerContext context = context(socket);
        var unused = context.write(bytes, context.voidPromise());
    }

    public static void flush(NetSocket socket) {
        context(socket).flush();
    }

    /** Returns whether the socket's write queue has capacity. */
    public static boolean isWritable(NetSocket socket) {
        return context(socket).channel().isWritable();
    }

    /** Returns the number of written bytes not yet accepted by the OS. */
    public static long unsentBytes(NetSocket socket) {
        ChannelOutboundBuffer writes = context(socket).channel().unsafe().outboundBuffer();
        return writes == null ? 0 : writes.totalPendingWriteBytes() - writes.currentProgress();
    }

    /** Runs {@code task} each time the socket becomes writable again. */
    public static void onWritable(NetSocket socket, Runnable task) {
        ChannelHandlerContext context = context(socket);
        context.pipeline().addBefore(context.name(), null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelWritabilityChanged(ChannelHandlerContext ctx) {
                if (ctx.channel().isWritable()) {
                    task.run();
                }
                ctx.fireChannelWritabilityChanged();
            }
        });
    }

    private static ChannelHandlerContext context(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext();
    }

    /** Closes the socket immediately, without waiting for pending writes. */
    public static void abort(NetSocket socket) {
        var unused = context(socket).close();
    }
}
