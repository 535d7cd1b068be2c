/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.WrappedByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import org.apache.bookkeeper.proto.AddRequest;
import org.apache.bookkeeper.proto.BookieProtoEncoding;
import org.apache.bookkeeper.proto.Request;

/**
 * Passes a large entry to a bookie's write cache and journal in the buffer that received it. BookKeeper's decoder would
 * first copy it to the heap. Confined to the connection's event loop.
 *
 * <p>The buffer is valid only during the read, so the bookie must have no add worker threads. Requests with a priority, which
 * ledger recovery sends, always run on another thread and are therefore still copied.
 */
final class AddRequestDecoder extends BookieProtoEncoding.RequestDecoder {
    /** The tag of the Protobuf header field. A request of an older protocol starts with its version instead. */
    private static final byte HEADER_TAG = 0x0A;

    AddRequestDecoder() {}

    /** Replaces BookKeeper's decoder in a bookie's connection. */
    static void install(ChannelPipeline pipeline) {
        pipeline.replace(BookieProtoEncoding.RequestDecoder.class, null, new AddRequestDecoder());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
        if (message instanceof ByteBuf packet
                && packet.readableBytes() >= AddRequestEncoder.MIN_SHARED_BYTES
                && packet.getByte(packet.readerIndex()) == HEADER_TAG) {
            try {
                context.fireChannelRead(decode(packet));
            } finally {
                packet.release();
            }
        } else {
            super.channelRead(context, message);
        }
    }

    private static Request decode(ByteBuf packet) {
        Request request = new Request();
        request.parseFrom(packet, packet.readableBytes());
        if (request.hasAddRequest() && request.getHeader().getPriority() == 0) {
            AddRequest add = request.getAddRequest();
            add.setBody(new EntryBuffer(add.getBodySlice()));
        }
        // Copies all other fields.
        request.materialize();
        return request;
    }

    /**
     * The bookie slices the body once, and releases that slice whether or not the write succeeds. If it rejects the request
     * earlier, for example while it is read-only, it does neither. The slice must therefore carry the reference.
     */
    private static final class EntryBuffer extends WrappedByteBuf {
        EntryBuffer(ByteBuf entry) {
            super(entry);
        }

        @Override
        public ByteBuf slice(int index, int length) {
            return retainedSlice(index, length);
        }
    }
}
