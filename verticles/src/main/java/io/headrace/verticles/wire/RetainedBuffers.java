/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/** The pooled buffers that back the data of one append. Owned by one thread at a time. */
final class RetainedBuffers {
    private final List<ByteBuf> buffers = new ArrayList<>();
    private int bytes;

    /** Reads the next {@code size} bytes of a buffer as a view, which is valid until {@link #release}. */
    ByteBuf readSlice(ByteBuf buffer, int size) {
        buffers.add(buffer.retain());
        bytes += size;
        return buffer.readSlice(size);
    }

    /** Returns the total size of all views. */
    int bytes() {
        return bytes;
    }

    void release() {
        buffers.forEach(ByteBuf::release);
        buffers.clear();
        bytes = 0;
    }
}
