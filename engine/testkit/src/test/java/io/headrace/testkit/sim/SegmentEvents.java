/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/** Encodes and parses self-describing events: {@code i32 writer | i64 number | i32 length | payload}. */
public final class SegmentEvents {
    public static final int HEADER_BYTES = 16;

    /** An event parsed from a segment. */
    public record ParsedEvent(int writer, long number, long offset, int length) {}

    private SegmentEvents() {}

    public static byte[] encode(int writer, long number, int payloadLength) {
        byte[] bytes = new byte[HEADER_BYTES + payloadLength];
        ByteBuf out = Unpooled.wrappedBuffer(bytes).clear();
        out.writeInt(writer).writeLong(number).writeInt(payloadLength);
        for (int i = HEADER_BYTES; i < bytes.length; i++) {
            bytes[i] = payload(writer, number, i);
        }
        return bytes;
    }

    /** Parses all events in {@code content}, which starts at segment offset {@code offset}. */
    public static List<ParsedEvent> parse(ByteBuf content, long offset, Simulation simulation) {
        List<ParsedEvent> events = new ArrayList<>();
        int position = 0;
        while (position < content.writerIndex()) {
            if (content.writerIndex() - position < HEADER_BYTES) {
                throw simulation.violation("truncated event header at offset " + (offset + position));
            }
            int writer = content.getInt(position);
            long number = content.getLong(position + 4);
            int length = content.getInt(position + 12);
            if (length < 0 || content.writerIndex() - position - HEADER_BYTES < length) {
                throw simulation.violation("incomplete event at offset " + (offset + position));
            }
            for (int i = HEADER_BYTES; i < HEADER_BYTES + length; i++) {
                if (content.getByte(position + i) != payload(writer, number, i)) {
                    throw simulation.violation("corrupt event at offset " + (offset + position + i));
                }
            }
            events.add(new ParsedEvent(writer, number, offset + position, HEADER_BYTES + length));
            position += HEADER_BYTES + length;
        }
        return events;
    }

    private static byte payload(int writer, long number, int index) {
        return (byte) (writer * 131L + number * 31 + index);
    }
}
