/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.testkit.sim.SegmentEvents;
import io.headrace.testkit.sim.Simulation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/** Encodes and parses events that carry their writer, routing key and sequence number for that writer and key. */
final class StreamEvents {
    private static final int KEY_SHIFT = 40;

    /** An event parsed from a segment. */
    record ParsedEvent(int writer, int key, long number, long offset) {}

    private StreamEvents() {}

    static ByteBuf encode(int writer, int key, long number) {
        long packed = (long) key << KEY_SHIFT | number;
        return Unpooled.wrappedBuffer(SegmentEvents.encode(writer, packed, (int) (number * 7 % 23)));
    }

    /** Returns the total size of the complete events at the start of the readable bytes. */
    static int completeEventBytes(ByteBuf content) {
        int position = content.readerIndex();
        while (content.writerIndex() - position >= SegmentEvents.HEADER_BYTES) {
            int length =
                    SegmentEvents.HEADER_BYTES + content.getInt(position + SegmentEvents.HEADER_BYTES - Integer.BYTES);
            if (content.writerIndex() - position < length) {
                break;
            }
            position += length;
        }
        return position - content.readerIndex();
    }

    static List<ParsedEvent> parse(ByteBuf content, long offset, Simulation simulation) {
        List<ParsedEvent> found = new ArrayList<>();
        for (SegmentEvents.ParsedEvent event : SegmentEvents.parse(content, offset, simulation)) {
            int key = (int) (event.number() >> KEY_SHIFT);
            found.add(new ParsedEvent(event.writer(), key, event.number() & (1L << KEY_SHIFT) - 1, event.offset()));
        }
        return found;
    }
}
