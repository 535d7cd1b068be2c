/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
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
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * SSL engine options that inspect the first byte of each connection and pass non-TLS connections to a
 * {@link PlainText}. Vert.x would close them silently. Uses BoringSSL if available, because it needs less CPU time than
 * the JDK provider.
 */
final class WatchedEngines extends SSLEngineOptions {
    /** The first byte of every TLS connection. */
    private static final byte HANDSHAKE = 0x16;

    private final PlainText plainText;

    WatchedEngines(PlainText plainText) {
        this.plainText = plainText;
    }

    /** Returns this instance, because it is immutable and needs no defensive copy. */
    @Override
    public WatchedEngines copy() {
        return this;
    }

    @Override
    public SslContextFactory sslContextFactory() {
        SslProvider provider = OpenSSLEngineOptions.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
        return new DefaultSslContextFactory(provider, false) {
            @Override
            public SslContext create() throws SSLException {
                return new WatchedContext(super.create());
            }
        };
    }

    private final class WatchedContext extends DelegatingSslContext {
        WatchedContext(SslContext context) {
            super(context);
        }

        @Override
        protected void initEngine(SSLEngine engine) {}

        @Override
        protected SslHandler newHandler(ByteBufAllocator buffers, boolean startTls, Executor executor) {
            return new WatchedHandler(newEngine(buffers), startTls, executor);
        }

        @Override
        protected SslHandler newHandler(
                ByteBufAllocator buffers, String host, int port, boolean startTls, Executor executor) {
            return new WatchedHandler(newEngine(buffers, host, port), startTls, executor);
        }
    }

    private final class WatchedHandler extends SslHandler {
        WatchedHandler(SSLEngine engine, boolean startTls, Executor executor) {
            super(engine, startTls, executor);
        }

        @Override
        public void handlerAdded(ChannelHandlerContext here) throws Exception {
            here.pipeline().addBefore(here.name(), null, new FirstByte());
            super.handlerAdded(here);
        }
    }

    private final class FirstByte extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext here, Object received) {
            ByteBuf first = (ByteBuf) received;
            ChannelPipeline pipeline = here.pipeline();
            if (first.getByte(first.readerIndex()) != HANDSHAKE) {
                while (pipeline.last() != this) {
                    pipeline.removeLast();
                }
                plainText.accept(here.channel(), first);
            }
            pipeline.remove(this);
            here.fireChannelRead(received);
        }
    }
}
