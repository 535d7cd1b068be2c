/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;

/** Reads byte ranges from a segment. The requested range must already exist. */
@FunctionalInterface
public interface ByteRangeReader {
    /**
     * Reads between 1 and {@code maxBytes} bytes starting at an offset. The result is a heap buffer that need not be
     * released.
     */
    Future<ByteBuf> read(long from, int maxBytes);

    /** Reads an entire range, which must be smaller than 2 GiB. */
    default Future<ByteBuf> readAll(long from, long to) {
        return readAll(from, to, Unpooled.compositeBuffer(Integer.MAX_VALUE));
    }

    private Future<ByteBuf> readAll(long from, long to, CompositeByteBuf accumulated) {
        return read(from, (int) (to - from)).compose(bytes -> {
            long next = from + bytes.readableBytes();
            accumulated.addComponent(true, bytes);
            return next == to ? Future.succeededFuture(accumulated) : readAll(next, to, accumulated);
        });
    }
}
