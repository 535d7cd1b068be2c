/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.codecs.wire.AppendBlockEncoder;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;
import java.util.UUID;

/** A blocking segment store connection. Outgoing frames are buffered until {@link #flush} or the next read. */
public final class StoreClient implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final Socket socket;
    private final OutputStream out;
    private final DataInputStream in;

    /** Connects and performs the Hello handshake. */
    public StoreClient(String address) throws IOException {
        Endpoint store = Endpoint.parse(address);
        socket = new Socket(store.host(), store.port());
        socket.setSoTimeout(HANG_MILLIS);
        socket.setTcpNoDelay(true);
        out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
        send(WireCommand.Hello.CURRENT);
        assertThat(read()).isEqualTo(WireCommand.Hello.CURRENT);
    }

    public void send(WireCommand command) throws IOException {
        write(WireEncoder.encode(command, UnpooledByteBufAllocator.DEFAULT));
    }

    /** Appends one event for a writer that was set up with {@code requestId}. */
    public void append(UUID writer, long eventNumber, byte[] event, long requestId) throws IOException {
        write(AppendBlockEncoder.encode(
                UnpooledByteBufAllocator.DEFAULT,
                writer,
                List.of(Unpooled.wrappedBuffer(event)),
                eventNumber,
                requestId));
    }

    void send(byte[] bytes) throws IOException {
        out.write(bytes);
    }

    void flush() throws IOException {
        out.flush();
    }

    WireCommand read() throws IOException {
        flush();
        int type = in.readInt();
        byte[] payload = new byte[FrameHeader.checkPayloadLength(in.readInt())];
        in.readFully(payload);
        return WireDecoder.decode(type, Unpooled.wrappedBuffer(payload));
    }

    public <T extends WireCommand> T read(Class<T> type) throws IOException {
        WireCommand command = read();
        assertThat(command).isInstanceOf(type);
        return type.cast(command);
    }

    private void write(ByteBuf frames) throws IOException {
        try {
            frames.readBytes(out, frames.readableBytes());
        } finally {
            frames.release();
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
