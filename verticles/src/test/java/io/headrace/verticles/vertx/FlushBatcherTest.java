/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

final class FlushBatcherTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private int flushes;

    @Test
    void flushesHeldMessagesTogetherWhileChannelStaysWritable() {
        channel.pipeline()
                .addLast(new ChannelOutboundHandlerAdapter() {
                    @Override
                    public void flush(ChannelHandlerContext ctx) {
                        flushes++;
                        ctx.flush();
                    }
                })
                .addLast(Channels.HANDLER, new ChannelInboundHandlerAdapter());
        FlushBatcher batcher = FlushBatcher.install(channel);

        // Outside a handler, an embedded channel runs its tasks after each write.
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                for (int i = 0; i < 1_000 && channel.isWritable(); i++) {
                    batcher.hold();
                    var unused = channel.pipeline().writeAndFlush(Unpooled.wrappedBuffer(new byte[100]));
                }
            }
        });
        channel.writeInbound("start");

        assertThat(channel.outboundMessages()).hasSize(1_000);
        assertThat(flushes).isBetween(2, 6);
        channel.finishAndReleaseAll();
    }
}
