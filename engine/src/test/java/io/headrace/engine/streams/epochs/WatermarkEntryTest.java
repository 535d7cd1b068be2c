/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Pins the watermark encoding, which clients depend on. */
class WatermarkEntryTest {

    private static EpochGraph graph(SegmentRange... segments) {
        EpochGraph graph = new EpochGraph();
        graph.add(new Epoch(0, 0, 1, List.of(segments)));
        return graph;
    }

    private static void assertEntry(Watermark watermark, EpochGraph graph, String hex) {
        String bytes = hex.replaceAll("\\s", "");
        assertThat(ByteBufUtil.hexDump(WatermarkEntry.write(watermark, graph))).isEqualTo(bytes);
        assertThat(WatermarkEntry.length(watermark)).isEqualTo(bytes.length() / 2);
    }

    @Test
    void encodesSingleSegment() {
        assertEntry(new Watermark(1_000, 1_000, cut(0, 40)), graph(new SegmentRange(0, 0, 1)), """
                00000000 00000041
                000001 00 00000039 00000000000003e8 00000000000003e8 01
                000001 00 00000018 0000000000000000 0000000000000000 3ff0000000000000 0000000000000028
                """);
    }

    @Test
    void encodesSegmentsFromTwoEpochs() {
        EpochGraph graph = EpochExamples.example();
        assertEntry(new Watermark(-1, Long.MAX_VALUE, cut(id(2, 1), 7, id(3, 1), 0, id(1, 0), 258)), graph, """
                00000000 00000091
                000001 00 00000089 ffffffffffffffff 7fffffffffffffff 03
                000001 00 00000018 0000000000000001 3fe0000000000000 3ff0000000000000 0000000000000102
                000001 00 00000018 0000000100000002 0000000000000000 3fd0000000000000 0000000000000007
                000001 00 00000018 0000000100000003 3fd0000000000000 3fe0000000000000 0000000000000000
                """);
    }

    @Test
    void encodesCompactCountsOfEveryWidth() {
        for (int count : new int[] {127, 128, 10_000, 16_383, 16_384}) {
            List<SegmentRange> segments = new ArrayList<>();
            TreeMap<Long, Long> offsets = new TreeMap<>();
            for (SegmentRange range : Transition.equalRanges(count)) {
                offsets.put((long) segments.size(), 1L);
                segments.add(new SegmentRange(segments.size(), range.low(), range.high()));
            }
            Watermark watermark = new Watermark(1, 2, new StreamCut(offsets));
            ByteBuf entry = WatermarkEntry.write(watermark, graph(segments.toArray(new SegmentRange[0])));
            String expected = switch (count) {
                case 127 -> "7f";
                case 128 -> "8080";
                case 10_000 -> "a710";
                case 16_383 -> "bfff";
                default -> "c0004000";
            };
            assertThat(ByteBufUtil.hexDump(entry, 32, expected.length() / 2)).isEqualTo(expected);
            assertThat(entry.readableBytes())
                    .isEqualTo(WatermarkEntry.length(watermark))
                    .isEqualTo(32 + expected.length() / 2 + 40 * count);
            assertThat(entry.getInt(4)).isEqualTo(entry.readableBytes() - 8);
            assertThat(entry.getInt(12)).isEqualTo(entry.readableBytes() - 16);
        }
    }
}
