/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.EventScanner;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class CombinedRecordsTest {
    private static final String SEGMENT = "s/a/7.#epoch.0";

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    private static ByteBuf event(String value, RecordTrailer trailer) {
        ByteBuf event = Unpooled.buffer();
        EventFrames.write(event, utf8(value), trailer.encode());
        return event;
    }

    private static RecordTrailer.Header header(String name, String value) {
        return new RecordTrailer.Header(name, utf8(value));
    }

    @Test
    void movesKeyToHeaderAndReplacesEarlierOrigin() {
        ByteBuf original = event(
                "v", new RecordTrailer(false, 5, utf8("k"), List.of(header("headrace.origin", "x"), header("a", "b"))));

        assertThat(CombinedRecords.copy(original, SEGMENT, 100, 9).events())
                .isEqualTo(event(
                        "v",
                        new RecordTrailer(
                                false,
                                5,
                                utf8("a"),
                                List.of(
                                        header("a", "b"),
                                        header("headrace.origin", "s/a/7.#epoch.0:100-65"),
                                        header("headrace.origin.key", "k")))));
    }

    @Test
    void givesBareValuesTheTimeOfTheAppend() {
        ByteBuf originals = Unpooled.buffer();
        ByteBuf expected = Unpooled.buffer();
        for (String origin : List.of(":0-9", ":9-9")) {
            EventFrames.write(originals, new byte[] {'v'});
            expected.writeBytes(event(
                    "v", new RecordTrailer(false, 9, utf8("a"), List.of(header("headrace.origin", SEGMENT + origin)))));
        }

        assertThat(CombinedRecords.copy(originals, SEGMENT, 0, 9)).isEqualTo(new CombinedRecords.Copies(expected, 2));
    }

    @Test
    void rejectsEventsWhoseCopiesExceedLimits() {
        ByteBuf full = event(
                "", new RecordTrailer(true, 0, null, Collections.nCopies(RecordTrailer.MAX_HEADERS, header("a", ""))));

        assertThatThrownBy(() -> CombinedRecords.copy(full, SEGMENT, 0, 0)).hasMessageContaining("number of headers");
        assertThatThrownBy(() -> CombinedRecords.copy(Unpooled.wrappedBuffer(new byte[4 << 20]), SEGMENT, 0, 0))
                .hasMessageContaining("exceed 32 MiB");
    }

    @Test
    void copiesOrRejectsCorruptEventsWithinStatedOverhead() {
        Random random = new Random(1);
        for (int round = 0; round < 5_000; round++) {
            ByteBuf bytes = event("value", new RecordTrailer(false, 5, utf8("k"), List.of(header("a", "b"))));
            bytes.setByte(random.nextInt(bytes.readableBytes()), random.nextInt());
            bytes.writerIndex(bytes.writerIndex() - random.nextInt(2));
            boolean isWhole = new EventScanner(false).scan(bytes).framingProblem() == null;

            if (isWhole) {
                CombinedRecords.Copies copies = CombinedRecords.copy(bytes, SEGMENT, Long.MAX_VALUE / 2, 0);
                assertThat(copies.events().readableBytes())
                        .isLessThanOrEqualTo(
                                bytes.readableBytes() + copies.count() * CombinedRecords.overheadBytes(SEGMENT));
            } else {
                assertThatThrownBy(() -> CombinedRecords.copy(bytes, SEGMENT, 0, 0))
                        .hasMessageContaining("is incomplete");
            }
        }
    }
}
