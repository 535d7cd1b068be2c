/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Lets small messages share a system call. Vert.x combines only the writes made while it reads from the same connection,
 * and Netty's {@code FlushConsolidationHandler} would add a task to every delivery of a fan-out. Confined to the channel's
 * event loop.
 */
public final class FlushBatcher extends ChannelOutboundHandlerAdapter {
    /** Flushes this far below the high-water mark, so that held messages do not look like a slow peer. */
    private static final int HEADROOM_BYTES = 16 << 10;

    private final Channel channel;
    private boolean isHolding;

    private FlushBatcher(Channel channel) {
        this.channel = channel;
    }

    /** Adds a batcher to a channel. It has no effect until {@link #hold} is called. */
    public static FlushBatcher install(Channel channel) {
        FlushBatcher batcher = new FlushBatcher(channel);
        // Above TLS, so that the messages also share a record. A closed channel has no handlers.
        if (channel.pipeline().get(Channels.HANDLER) != null) {
            channel.pipeline().addBefore(Channels.HANDLER, null, batcher);
        }
        return batcher;
    }

    /** Postpones flushes until the tasks that are already queued on the event loop have run. */
    public void hold() {
        if (!isHolding) {
            isHolding = true;
            channel.eventLoop().execute(() -> {
                isHolding = false;
                channel.flush();
            });
        }
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        if (!isHolding || channel.bytesBeforeUnwritable() < HEADROOM_BYTES) {
            ctx.flush();
        }
    }

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        var unused = ctx.flush().close(promise);
    }
}
