/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class NestedEventScannerTest {
    private static final long TIMESTAMP = 1_800_000_000_000L;
    private static final byte[] NO_TRAILER = new byte[0];

    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void findsFooterOfAnotherRecord() {
        ByteBuf value = Unpooled.buffer().writeBytes(text(3));
        EventFrames.write(value, text(2), trailer());
        int end = value.writerIndex();
        value.writeBytes(text(3));
        for (int from = 0; from <= end - RecordTrailer.FOOTER_BYTES; from++) {
            for (int to = from; to <= value.writerIndex(); to++) {
                ByteBuf event = Unpooled.buffer();
                EventFrames.write(event, value.slice(from, to - from));
                assertThat(finds(Search.RECORDS, event))
                        .as("%d to %d", from, to)
                        .isEqualTo(to > end || (from <= 3 && to == end));
            }
        }
    }

    /** The first append is cut off at a random byte, and a last one supplies the missing bytes, if there are any. */
    @Test
    void findsEveryEventInsideIncompleteEvent() {
        for (int round = 0; round < 2_000; round++) {
            boolean isRecord = random.nextBoolean();
            // The zeros at the start of the next header complete a partial header if its length ends in a zero.
            int length = 256 * random.nextInt(2, 5);
            int written = random.nextBoolean() ? 7 : random.nextInt(8, 100);
            ByteBuf stored = Unpooled.buffer();
            EventFrames.write(stored, text(length));
            stored.writerIndex(written);
            int room = length + EventFrames.HEADER_BYTES - written - EventFrames.HEADER_BYTES;
            byte[] trailer = isRecord ? trailer() : NO_TRAILER;
            int valueBytes = room - trailer.length;
            EventFrames.write(stored, text(random.nextBoolean() ? valueBytes : random.nextInt(valueBytes)), trailer);
            stored.writeBytes(text(length + EventFrames.HEADER_BYTES - stored.writerIndex()));

            assertThat(finds(Search.EVENTS, stored)).as("round %d", round).isTrue();
            assertThat(finds(Search.RECORDS, stored)).as("round %d", round).isEqualTo(isRecord);
            assertThat(finds(Search.NONE, stored)).isFalse();
        }
    }

    @Test
    void acceptsTextWithAndWithoutMetadata() {
        for (int length = 0; length <= 1_024; length++) {
            for (byte[] trailer : List.of(NO_TRAILER, trailer())) {
                ByteBuf event = Unpooled.buffer();
                EventFrames.write(event, text(length), trailer);
                assertThat(finds(Search.EVENTS, event)).as("length %d", length).isFalse();
                assertThat(finds(Search.RECORDS, event)).as("length %d", length).isFalse();
            }
        }
    }

    @Test
    void leavesNextEventInBuffer() {
        ByteBuf bytes = Unpooled.buffer().writeBytes(text(5)).writeZero(8);
        NestedEventScanner scanner = new NestedEventScanner(Search.EVENTS, 5);
        assertThat(scanner.scan(bytes)).isFalse();
        assertThat(scanner.isFinished()).isTrue();
        assertThat(bytes.readableBytes()).isEqualTo(8);
    }

    /** Scans an event in pieces of random sizes. */
    private boolean finds(Search search, ByteBuf event) {
        ByteBuf bytes = event.duplicate();
        NestedEventScanner scanner = new NestedEventScanner(search, (int) bytes.readLong());
        while (!scanner.isFinished()) {
            if (scanner.scan(bytes.readSlice(Math.min(bytes.readableBytes(), random.nextInt(1, 20))))) {
                return true;
            }
        }
        return false;
    }

    private byte[] trailer() {
        return new RecordTrailer(false, TIMESTAMP + random.nextInt(1 << 20), UTF_8.encode("key"), List.of()).encode();
    }

    private static byte[] text(int length) {
        return "x".repeat(length).getBytes(UTF_8);
    }
}
