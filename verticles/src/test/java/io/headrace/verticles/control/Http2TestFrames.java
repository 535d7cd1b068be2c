/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.Message;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Minimal HTTP/2 framing for simulating misbehaving clients. */
final class Http2TestFrames {
    static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int WINDOW_UPDATE = 8;

    /** The header of a received frame. */
    record Frame(int type, int flags, int stream) {}

    private Http2TestFrames() {}

    /** Returns the connection preface. */
    static byte[] preface() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(PREFACE.getBytes(StandardCharsets.US_ASCII));
        frame(out, SETTINGS, 0, 0, new byte[0]);
        return out.toByteArray();
    }

    /** Returns the connection preface followed by an empty {@code checkScopeExists} call on stream 1. */
    static byte[] request(String authority) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(preface());
        frame(out, HEADERS, 4, 1, headers(authority));
        frame(out, 0, 1, 1, new byte[5]);
        return out.toByteArray();
    }

    /** Returns the header block for a {@code checkScopeExists} call. */
    static byte[] headers(String authority) {
        return headers(authority, "checkScopeExists");
    }

    static byte[] headers(String authority, String procedure) {
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        headers.write(0x83); // :method POST
        headers.write(0x86); // :scheme http
        header(headers, 4, "/io.pravega.controller.stream.api.grpc.v1.ControllerService/" + procedure);
        header(headers, 1, authority);
        header(headers, 31, "application/grpc");
        return headers.toByteArray();
    }

    static byte[] headers(String authority, String procedure, String authorization) {
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        headers.writeBytes(headers(authority, procedure));
        header(headers, 23, authorization);
        return headers.toByteArray();
    }

    /** Encodes an uncompressed gRPC message. */
    static byte[] message(Message message) {
        byte[] bytes = message.toByteArray();
        return ByteBuffer.allocate(5 + bytes.length)
                .putInt(1, bytes.length)
                .put(5, bytes)
                .array();
    }

    /** Writes an HPACK literal field without indexing, using a name from the static table. */
    private static void header(ByteArrayOutputStream out, int name, String value) {
        if (name < 15) {
            out.write(name);
        } else {
            out.write(15);
            out.write(name - 15);
        }
        out.write(value.length());
        out.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }

    static void frame(ByteArrayOutputStream out, int type, int flags, int stream, byte[] payload) {
        out.writeBytes(new byte[] {
            0,
            (byte) (payload.length >> 8),
            (byte) payload.length,
            (byte) type,
            (byte) flags,
            0,
            0,
            (byte) (stream >> 8),
            (byte) stream
        });
        out.writeBytes(payload);
    }

    /** Returns the type of the first frame that the server sends on a stream. */
    static int firstFrameOfStream(Socket socket, int stream) throws IOException {
        while (true) {
            Frame frame = nextFrame(socket);
            if (frame.stream == stream) {
                return frame.type;
            }
        }
    }

    static Frame nextFrame(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
        Frame frame = new Frame(in.readUnsignedByte(), in.readUnsignedByte(), in.readInt());
        in.readFully(new byte[length]);
        return frame;
    }
}
