/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.codecs.wire.AppendCommand.ConditionalBlockEnd;
import io.headrace.codecs.wire.WireEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.UUID;

/**
 * An append of raw bytes that succeeds only if the segment length equals {@code offset}.
 *
 * @param eventCount the increment to the writer's last event number; must be positive
 */
public record ConditionalRawAppend(long offset, ByteBuf data, int eventCount) implements SegmentAppender.Append {
    @Override
    public int bytes() {
        return data.readableBytes();
    }

    @Override
    public ByteBuf encode(ByteBufAllocator allocator, UUID writerId, long lastNumber, long requestId) {
        return WireEncoder.encode(new ConditionalBlockEnd(writerId, lastNumber, offset, data, requestId), allocator);
    }
}
