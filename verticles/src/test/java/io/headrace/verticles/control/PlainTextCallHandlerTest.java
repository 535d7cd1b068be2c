/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.control.ServerResponse;
import io.headrace.verticles.net.ConnectionLimiter;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests unauthenticated plaintext input on a TLS port. */
final class PlainTextCallHandlerTest {
    private static final int CONNECTIONS = 2;
    private static final int SOCKET_BUFFER_BYTES = 4_096;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final ConnectionLimiter limit = new ConnectionLimiter("test", CONNECTIONS);
    private volatile PlainTextCallHandler calls =
            new PlainTextCallHandler(limit, 1, ServerResponse::getDefaultInstance);
    private int port;

    @BeforeEach
    void open() {
        Channel server = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.SO_SNDBUF, SOCKET_BUFFER_BYTES)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new FirstReadHandler());
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
        port = ((InetSocketAddress) server.localAddress()).getPort();
    }

    @AfterEach
    void close() {
        loop.shutdownGracefully(0, 30, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class FirstReadHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object received) {
            calls.accept(ctx.channel(), (ByteBuf) received);
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(received);
        }
    }

    private Socket connect(byte[] first) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(SOCKET_BUFFER_BYTES);
        socket.setSoTimeout(HANG_MILLIS);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        socket.getOutputStream().write(first);
        return socket;
    }

    private static void assertCloses(Socket socket) throws IOException {
        try {
            socket.getInputStream().readAllBytes();
        } catch (SocketException reset) {
            // A reset also counts as a close.
        }
    }

    private void awaitAllClosed() {
        eventually("no open connections", limit::openConnections, open -> open <= 0);
    }

    @Test
    void closesIdleConnection() throws IOException {
        try (Socket socket = connect(Http2TestFrames.preface())) {
            assertCloses(socket);
        }
        awaitAllClosed();
    }

    @Test
    void enforcesConnectionLimit() throws IOException {
        calls = new PlainTextCallHandler(limit, 2 * HANG_MILLIS / 1_000, ServerResponse::getDefaultInstance);
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i <= CONNECTIONS + ConnectionLimiter.RESERVE; i++) {
            sockets.add(connect(Http2TestFrames.preface()));
            assertThat(Http2TestFrames.nextFrame(sockets.get(i)).type()).isEqualTo(Http2TestFrames.SETTINGS);
        }
        assertCloses(sockets.get(0));
        for (Socket socket : sockets) {
            socket.close();
        }
        awaitAllClosed();
    }

    @Test
    void closesConnectionOnMalformedInput() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2TestFrames.preface());
        // A DATA frame on stream 0 is a protocol error.
        Http2TestFrames.frame(out, 0, 0, 0, new byte[3]);
        try (Socket socket = connect(out.toByteArray())) {
            assertCloses(socket);
        }
        awaitAllClosed();
    }

    @Test
    void disconnectsPeerThatDoesNotReadResponses() throws IOException {
        // Use a long idle timeout, so that it cannot cause the disconnect.
        calls = new PlainTextCallHandler(limit, 3_600, ServerResponse::getDefaultInstance);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int call = 1; call < 60_000; call += 2) {
            // The flags are END_STREAM and END_HEADERS, so the call has no body.
            Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 5, call, Http2TestFrames.headers("a"));
        }
        try (Socket socket = connect(Http2TestFrames.preface())) {
            try {
                socket.getOutputStream().write(out.toByteArray());
            } catch (SocketException closed) {
                // The server closed the connection before the write completed.
            }
            awaitAllClosed();
        }
    }
}
