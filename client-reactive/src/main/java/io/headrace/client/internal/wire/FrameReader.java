/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import io.headrace.codecs.wire.FrameHeader;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Decodes frames from socket data, copying them out of the socket's buffers. Not thread-safe. */
final class FrameReader {
    private final Consumer<WireCommand> commands;
    private final ByteBuf header = Unpooled.buffer(FrameHeader.BYTES, FrameHeader.BYTES);

    /** The payload of an incomplete frame whose header has been read, allocated at its full length. */
    private @Nullable ByteBuf payload;

    FrameReader(Consumer<WireCommand> commands) {
        this.commands = commands;
    }

    /**
     * Decodes received bytes.
     *
     * @param received owned by the caller; not retained
     * @throws io.headrace.codecs.wire.WireFormatException if the bytes violate the protocol
     */
    void read(ByteBuf received) {
        if (payload != null) {
            fill(payload, received);
        }
        if (received.isReadable()) {
            readFrames(Unpooled.buffer(received.readableBytes()).writeBytes(received));
        }
    }

    /** @param bytes a heap buffer; decoded commands retain slices of it */
    private void readFrames(ByteBuf bytes) {
        while (bytes.isReadable()) {
            if (!header.isReadable() && bytes.readableBytes() >= FrameHeader.BYTES) {
                startFrame(bytes.readInt(), bytes.readInt(), bytes);
            } else {
                bytes.readBytes(header, Math.min(header.writableBytes(), bytes.readableBytes()));
                if (!header.isWritable()) {
                    startFrame(header.getInt(0), header.getInt(FrameHeader.LENGTH_OFFSET), bytes);
                }
            }
        }
    }

    private void startFrame(int type, int declaredLength, ByteBuf bytes) {
        int length = FrameHeader.checkPayloadLength(declaredLength);
        if (bytes.readableBytes() >= length) {
            header.clear();
            commands.accept(WireDecoder.decode(type, bytes.readSlice(length)));
            return;
        }
        header.clear().writeInt(type).writeInt(length);
        payload = Unpooled.buffer(length, length).writeBytes(bytes);
    }

    private void fill(ByteBuf partial, ByteBuf bytes) {
        bytes.readBytes(partial, Math.min(partial.writableBytes(), bytes.readableBytes()));
        if (!partial.isWritable()) {
            payload = null;
            int type = header.getInt(0);
            header.clear();
            commands.accept(WireDecoder.decode(type, partial));
        }
    }
}
