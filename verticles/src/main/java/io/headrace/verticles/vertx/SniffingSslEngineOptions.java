/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.vertx.core.net.OpenSSLEngineOptions;
import io.vertx.core.net.SSLEngineOptions;
import io.vertx.core.spi.tls.DefaultSslContextFactory;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * SSL engine options that inspect the first byte of each connection and pass non-TLS connections to a
 * handler. Vert.x would close them silently. Uses BoringSSL if available, because it needs less CPU time than
 * the JDK provider.
 */
public final class SniffingSslEngineOptions extends SSLEngineOptions {
    /** The first byte of every TLS connection. */
    private static final byte HANDSHAKE = 0x16;

    private final BiConsumer<Channel, ByteBuf> plainText;

    /**
     * Creates the options.
     *
     * @param plainText takes ownership of a plaintext connection, and may inspect but not consume its first bytes
     */
    public SniffingSslEngineOptions(BiConsumer<Channel, ByteBuf> plainText) {
        this.plainText = plainText;
    }

    /** Returns this instance, because it is immutable and needs no defensive copy. */
    @Override
    public SniffingSslEngineOptions copy() {
        return this;
    }

    @Override
    public SslContextFactory sslContextFactory() {
        SslProvider provider = OpenSSLEngineOptions.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
        return new DefaultSslContextFactory(provider, false) {
            @Override
            public SslContext create() throws SSLException {
                return new SniffingSslContext(super.create());
            }
        };
    }

    private final class SniffingSslContext extends DelegatingSslContext {
        SniffingSslContext(SslContext context) {
            super(context);
        }

        @Override
        protected void initEngine(SSLEngine engine) {}

        @Override
        protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls, Executor executor) {
            return new SniffingSslHandler(newEngine(allocator), startTls, executor);
        }

        @Override
        protected SslHandler newHandler(
                ByteBufAllocator allocator, String host, int port, boolean startTls, Executor executor) {
            return new SniffingSslHandler(newEngine(allocator, host, port), startTls, executor);
        }
    }

    private final class SniffingSslHandler extends SslHandler {
        SniffingSslHandler(SSLEngine engine, boolean startTls, Executor executor) {
            super(engine, startTls, executor);
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) throws Exception {
            ctx.pipeline().addBefore(ctx.name(), null, new PlainTextDetector());
            super.handlerAdded(ctx);
        }
    }

    private final class PlainTextDetector extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object received) {
            ByteBuf first = (ByteBuf) received;
            ChannelPipeline pipeline = ctx.pipeline();
            if (first.getByte(first.readerIndex()) != HANDSHAKE) {
                while (pipeline.last() != this) {
                    pipeline.removeLast();
                }
                plainText.accept(ctx.channel(), first);
            }
            pipeline.remove(this);
            ctx.fireChannelRead(received);
        }
    }
}
