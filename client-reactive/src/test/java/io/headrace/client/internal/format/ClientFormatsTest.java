/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.EventPointer;
import io.headrace.client.KeyRange;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** Verifies that the binary and text formats match the Pravega client. */
final class ClientFormatsTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final String SEGMENT = "sc/st/0.#epoch.0";
    private static final StreamName STREAM = StreamName.of("sc/st");

    @Test
    void roundTripsEventPointers() {
        EventPointer pointer = new EventPointer("sc/st/2.#epoch.1", 1000, 58);
        String hex = "000001" + "00" + "00000015" + "0010" + "73632f73742f322e2365706f63682e31" + "43e8" + "3a";
        assertThat(HEX.formatHex(pointer.toBytes())).isEqualTo(hex);
        assertThat(EventPointer.fromBytes(HEX.parseHex(hex))).isEqualTo(pointer);
        assertThat(pointer).hasToString("sc/st/2.#epoch.1:1000-58");
        assertThat(EventPointer.parse(pointer.toString())).isEqualTo(pointer);
        assertThatThrownBy(() -> EventPointer.parse("sc/st")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void roundTripsPositions() {
        Position inProgress =
                new Position(Map.of(SEGMENT, new SegmentPosition(100, Optional.of(new KeyRange(0, 0.5)))));
        assertPosition(
                inProgress,
                "000002" + "00" + "00000015" + "01" + "0010" + "73632f73742f302e2365706f63682e30" + "4064"
                        + "01" + "00000023" + "01" + "0010" + "73632f73742f302e2365706f63682e30"
                        + "0000000000000000" + "3fe0000000000000");
        Position finished =
                new Position(Map.of(SEGMENT, new SegmentPosition(SegmentPosition.FINISHED, Optional.empty())));
        assertPosition(
                finished,
                "000002" + "00" + "0000001b" + "01" + "0010" + "73632f73742f302e2365706f63682e30" + "fffffffffffffffe"
                        + "01" + "00000023" + "01" + "0010" + "73632f73742f302e2365706f63682e30"
                        + "bff0000000000000" + "bff0000000000000");
        // Older clients did not write key ranges.
        assertThat(Position.fromBytes(HEX.parseHex(
                        "000001" + "00" + "00000015" + "01" + "0010" + "73632f73742f302e2365706f63682e30" + "4064")))
                .isEqualTo(new Position(Map.of(SEGMENT, new SegmentPosition(100, Optional.empty()))));
        assertThat(inProgress.toStreamCut(STREAM)).isEqualTo(new StreamCut(STREAM, Map.of(0L, 100L)));
        assertThatThrownBy(() -> inProgress.toStreamCut(StreamName.of("sc/other")))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static void assertPosition(Position position, String hex) {
        assertThat(HEX.formatHex(position.toBytes())).isEqualTo(hex);
        assertThat(Position.fromBytes(HEX.parseHex(hex))).isEqualTo(position);
    }

    @Test
    void storesHistoryWherePravegaSkipsIt() {
        OptionalLong history = OptionalLong.of(0x0102030405060708L);
        StreamCut plain = new StreamCut(STREAM, Map.of(0L, 100L));
        StreamCut cut = plain.withHistory(history);
        assertThat(cut).isEqualTo(plain).hasSameHashCodeAs(plain);
        assertThat(HEX.formatHex(cut.toBytes()))
                .isEqualTo("000102" + "00" + "0000000b" + "0005" + "73632f7374" + "01" + "00" + "2064" + "01"
                        + "00000008" + "0102030405060708");
        assertThat(HEX.formatHex(Base64.getDecoder().decode(cut.toText())))
                .matches("1f8b0804.{12}" + "0c00" + "4852" + "0800" + "0102030405060708" + ".*");

        Position position =
                new Position(new TreeMap<>(Map.of(SEGMENT, new SegmentPosition(100, Optional.empty()))), history);
        assertThat(HEX.formatHex(position.toBytes()))
                .startsWith("000003")
                .endsWith("02" + "00000008" + "0102030405060708");
        assertThat(Position.fromBytes(position.toBytes()).toStreamCut(STREAM).history())
                .isEqualTo(history);

        for (StreamCut original : List.of(cut, plain, plain.withHistory(OptionalLong.of(0)))) {
            assertThat(List.of(StreamCut.fromBytes(original.toBytes()), StreamCut.parse(original.toText())))
                    .allMatch(copy -> copy.equals(original) && copy.history().equals(original.history()));
        }
    }

    @Test
    void roundTripsStreamCuts() {
        StreamCut cut = new StreamCut(STREAM, Map.of(0L, 100L, (1L << 32) + 2, -1L));
        String hex =
                "000101" + "00" + "00000014" + "0005" + "73632f7374" + "02" + "00" + "2064" + "c000000100000002" + "80";
        assertThat(HEX.formatHex(cut.toBytes())).isEqualTo(hex);
        assertThat(StreamCut.fromBytes(HEX.parseHex(hex))).isEqualTo(cut);
        assertThat(StreamCut.parse("H4sIAAAAAAAA/zOwKk7WLy6xMtAxAmJDK0MDAx1dQwB70AonFgAAAA=="))
                .isEqualTo(cut);
        assertThat(StreamCut.parse(cut.toText())).isEqualTo(cut);
        // Version 0 had unsigned offsets.
        assertThat(StreamCut.fromBytes(
                        HEX.parseHex("000001" + "00" + "0000000b" + "0005" + "73632f7374" + "01" + "00" + "4064")))
                .isEqualTo(new StreamCut(STREAM, Map.of(0L, 100L)));
        for (String invalid : new String[] {"", "UNBOUNDED", "!", "AAAA"}) {
            assertThatThrownBy(() -> StreamCut.parse(invalid)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> StreamCut.fromBytes(new byte[0])).isInstanceOf(IllegalArgumentException.class);
    }

    /** A small compressed value can expand to a very large one. */
    @Test
    void limitsDecompressedStreamCutSize() throws Exception {
        SortedMap<Long, Long> offsets = new TreeMap<>();
        for (int i = 0; i < 20_000; i++) {
            offsets.put(SegmentName.id(Integer.MAX_VALUE, Integer.MAX_VALUE - i), Long.MAX_VALUE - i);
        }
        StreamCut longest = new StreamCut(STREAM, offsets);
        assertThat(StreamCut.parse(longest.toText())).isEqualTo(longest);
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
            out.write("0,".repeat(1 << 20).getBytes(StandardCharsets.US_ASCII));
        }
        String tooLong = Base64.getEncoder().encodeToString(compressed.toByteArray());
        assertThat(tooLong).hasSizeLessThan(10_000);
        assertThatThrownBy(() -> StreamCut.parse(tooLong))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("too long");
    }

    @Test
    void parsesWatermarks() {
        byte[] bytes = HEX.parseHex("000001" + "00" + "00000039" + "00000000000003e8" + "00000000000003e8" + "01"
                + "000001" + "00" + "00000018" + "0000000000000000" + "0000000000000000" + "3ff0000000000000"
                + "0000000000000028");
        assertThat(Watermark.read(Unpooled.wrappedBuffer(bytes)))
                .isEqualTo(new Watermark(1000, 1000, Map.of(new StreamSegment(0, 0, 1), 40L)));
    }
}
