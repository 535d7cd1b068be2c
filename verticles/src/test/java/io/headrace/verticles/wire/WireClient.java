/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AppendCommand.AppendBlock;
import io.headrace.codecs.wire.AppendCommand.AppendBlockEnd;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentRequest.CreateSegment;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.UUID;

/** A blocking wire protocol client that writes and reads frames on the calling thread. */
final class WireClient implements AutoCloseable {
    final Socket socket;
    private final DataInputStream in;

    WireClient(int port) {
        this(port, 0);
    }

    /**
     * Creates a client with the given socket receive buffer size, or the system default if {@code receiveBuffer} is 0.
     */
    WireClient(int port, int receiveBuffer) {
        try {
            socket = new Socket();
            if (receiveBuffer > 0) {
                socket.setReceiveBufferSize(receiveBuffer);
            }
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), HANG_MILLIS);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(HANG_MILLIS);
            in = new DataInputStream(socket.getInputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static byte[] bytes(WireCommand... commands) {
        ByteBuf out = Unpooled.buffer();
        for (WireCommand command : commands) {
            WireEncoder.encode(command, out);
        }
        return ByteBufUtil.getBytes(out);
    }

    static byte[] appendBytes(UUID writer, long eventNumber, int count, byte[] data, long requestId) {
        return bytes(
                new AppendBlock(writer, Unpooled.wrappedBuffer(data)),
                new AppendBlockEnd(writer, data.length, Unpooled.EMPTY_BUFFER, count, eventNumber, requestId));
    }

    WireClient send(WireCommand... commands) {
        return sendBytes(bytes(commands));
    }

    WireClient append(UUID writer, long eventNumber, int count, byte[] data, long requestId) {
        return sendBytes(appendBytes(writer, eventNumber, count, data, requestId));
    }

    WireClient sendBytes(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    WireCommand read() {
        try {
            int type = in.readInt();
            byte[] payload = new byte[FrameHeader.checkPayloadLength(in.readInt())];
            in.readFully(payload);
            return WireDecoder.decode(type, Unpooled.wrappedBuffer(payload));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads the next command and asserts its type. Skips unsolicited keep-alives. */
    <T extends WireCommand> T read(Class<T> type) {
        WireCommand command = read();
        while (command instanceof WireCommand.KeepAlive && type != WireCommand.KeepAlive.class) {
            command = read();
        }
        assertThat(command).isInstanceOf(type);
        return type.cast(command);
    }

    /** Sends a request and reads one command. */
    WireCommand call(WireCommand request) {
        return send(request).read();
    }

    void assertReply(WireCommand request, WireCommand expected) {
        assertThat(call(request)).isEqualTo(expected);
    }

    /** Asserts that the server closes the connection without sending more data. */
    void assertClosed() {
        try {
            assertThat(in.read()).isEqualTo(-1);
        } catch (EOFException | SocketException e) {
            // A reset also counts as a close; it occurs when the server has unread input.
            assertThat(e).isNotNull();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void createSegment(String segment) {
        assertReply(new CreateSegment(1, segment, 0, 0, "", 0), new SegmentCreated(1, segment));
    }

    void setUp(UUID writer, String segment, long requestId, long lastEventNumber) {
        assertReply(
                new SetupAppend(requestId, writer, segment, ""),
                new AppendSetup(requestId, segment, writer, lastEventNumber));
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
