/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;

/** Reads a segment that is long enough. */
@FunctionalInterface
public interface Reader {
    /** One byte or more from an offset on, at most {@code most}. They are heap memory, which nobody has to release. */
    Future<ByteBuf> read(long from, int most);

    /** Everything from one offset up to another, which is less than 2 GiB. */
    default Future<ByteBuf> readAll(long from, long to) {
        return readAll(from, to, Unpooled.compositeBuffer(Integer.MAX_VALUE));
    }

    private Future<ByteBuf> readAll(long from, long to, CompositeByteBuf before) {
        return read(from, (int) (to - from)).compose(bytes -> {
            long next = from + bytes.readableBytes();
            before.addComponent(true, bytes);
            return next == to ? Future.succeededFuture(before) : readAll(next, to, before);
        });
    }
}
