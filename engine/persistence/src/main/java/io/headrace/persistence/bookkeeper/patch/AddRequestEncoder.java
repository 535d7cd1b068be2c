/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import java.nio.ByteBuffer;
import org.apache.bookkeeper.proto.AddRequest;
import org.apache.bookkeeper.proto.BookieProtoEncoding;
import org.apache.bookkeeper.proto.Request;

/**
 * Sends a large entry to a bookie from the frame's own memory. BookKeeper's encoder would copy it once per replica. The result
 * is an ordinary Protobuf message, which any bookie accepts. Confined to the connection's event loop.
 */
final class AddRequestEncoder extends BookieProtoEncoding.RequestEncoder {
    /** Below this size, a copy costs less than sharing a buffer. */
    static final int MIN_SHARED_BYTES = 16 << 10;

    // The field numbers of Request.addRequest and AddRequest.body.
    private static final int ADD_REQUEST_FIELD = 101;
    private static final int BODY_FIELD = 4;

    private static final int LENGTH_DELIMITED = 2;

    static void install(ChannelPipeline pipeline) {
        pipeline.replace(BookieProtoEncoding.RequestEncoder.class, null, new AddRequestEncoder());
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) throws Exception {
        if (message instanceof Request request
                && request.hasAddRequest()
                && request.getAddRequest().getBodySize() >= MIN_SHARED_BYTES) {
            writeShared(context, request, promise.unvoid());
        } else {
            super.write(context, message, promise);
        }
    }

    /** Writes one buffer, because after a partial message the bookie would store the next request as the rest of this entry. */
    private static void writeShared(ChannelHandlerContext context, Request request, ChannelPromise promise) {
        ByteBuf body = request.getAddRequest().getBodySlice();
        CompositeByteBuf message = context.alloc().compositeDirectBuffer();
        try {
            addDirect(message, prefix(request, body.readableBytes()).nioBuffer());
            for (ByteBuffer part : body.nioBuffers()) {
                addDirect(message, part);
            }
            body.retain();
            var unused = context.write(message.retain(), promise).addListener(written -> body.release());
        } finally {
            message.release();
        }
    }

    /** The transport would copy the whole message if any part, such as the digest, were on the heap. */
    private static void addDirect(CompositeByteBuf message, ByteBuffer part) {
        message.addComponent(
                true,
                part.isDirect()
                        ? Unpooled.wrappedBuffer(part)
                        : message.alloc().directBuffer(part.remaining()).writeBytes(part));
    }

    /** Returns the length of the message and all its bytes before the entry. Removes the entry from the request. */
    private static ByteBuf prefix(Request request, int bodyBytes) {
        // The body is a required field, so it is first written empty. In Protobuf, the last occurrence of a field wins.
        AddRequest add = request.getAddRequest().setBody(new byte[0]);
        ByteBuf fields = Unpooled.buffer().writeBytes(add.toByteArray());
        writeFieldHeader(fields, BODY_FIELD, bodyBytes);
        ByteBuf prefix = Unpooled.buffer()
                .writeInt(0)
                .writeBytes(new Request().copyFrom(request).clearAddRequest().toByteArray());
        writeFieldHeader(prefix, ADD_REQUEST_FIELD, fields.readableBytes() + bodyBytes);
        prefix.writeBytes(fields);

        return prefix.setInt(0, prefix.readableBytes() - Integer.BYTES + bodyBytes);
    }

    private static void writeFieldHeader(ByteBuf out, int field, int length) {
        writeVarint(out, (field << 3) | LENGTH_DELIMITED);
        writeVarint(out, length);
    }

    private static void writeVarint(ByteBuf out, int value) {
        int rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            out.writeByte(rest | 0x80);
        }
        out.writeByte(rest);
    }
}
