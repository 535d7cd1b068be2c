/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.pravega.client.segment.impl.Segment;
import io.pravega.client.stream.EventPointer;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.impl.EventPointerImpl;
import io.pravega.client.stream.impl.PositionImpl;
import io.pravega.client.stream.impl.SegmentWithRange;
import io.pravega.client.stream.impl.StreamCutImpl;
import io.pravega.client.tables.Version;
import io.pravega.client.watermark.WatermarkSerializer;
import io.pravega.shared.watermarks.Watermark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Generates test vectors for the reactive client: positions, stream cuts, event pointers, watermarks and versions as
 * serialized by the Pravega client. Each line contains the type, the serialized form and the expected value. Argument:
 * the output file.
 */
final class CorpusGenerator {
    private static final int SAMPLES_PER_TYPE = 12;

    private final Random random = new Random(42);
    private final List<String> lines = new ArrayList<>();

    private CorpusGenerator() {}

    public static void main(String[] arguments) throws IOException {
        CorpusGenerator corpus = new CorpusGenerator();
        for (int i = 0; i < SAMPLES_PER_TYPE; i++) {
            corpus.addPointer();
            corpus.addCut(i + 1);
            corpus.addPosition(i + 1);
            corpus.addWatermark(i + 1);
            corpus.addVersion();
        }
        Files.write(Path.of(arguments[0]), corpus.lines);
    }

    private void add(String kind, String serialized, String expected) {
        lines.add(kind + '\t' + serialized + '\t' + expected);
    }

    private static String hex(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        return HexFormat.of().formatHex(copy);
    }

    /** Returns a random offset, distributed to cover every encoded length of a compact number. */
    private long randomOffset() {
        return random.nextLong() >>> (3 + random.nextInt(61));
    }

    /** Returns a segment ID in one of two epochs. */
    private long segment(int i) {
        return ((long) (i % 2) << 32) + i;
    }

    private void addPointer() {
        String text = "scope/stream/" + random.nextInt(100) + ".#epoch." + random.nextInt(9) + ":" + randomOffset()
                + "-" + (random.nextInt(1 << 24) + 8);
        EventPointer pointer =
                EventPointer.fromBytes(EventPointerImpl.fromString(text).toBytes());
        add("pointer", hex(pointer.toBytes()), pointer.toString());
    }

    private void addCut(int segments) {
        Map<Segment, Long> offsets = new TreeMap<>();
        SortedMap<Long, Long> expected = new TreeMap<>();
        for (int i = 0; i < segments; i++) {
            long offset = random.nextInt(4) == 0 ? -1 : randomOffset();
            offsets.put(new Segment("scope", "stream", segment(i)), offset);
            expected.put(segment(i), offset);
        }
        StreamCut cut = new StreamCutImpl(Stream.of("scope/stream"), offsets);
        add("cut", hex(cut.toBytes()), expected.toString());
        add("cut-text", cut.asText(), expected.toString());
    }

    private void addPosition(int segments) {
        Map<SegmentWithRange, Long> offsets = new HashMap<>();
        SortedMap<String, String> expected = new TreeMap<>();
        for (int i = 0; i < segments; i++) {
            Segment segment = new Segment("scope", "stream", segment(i));
            long offset = random.nextInt(4) == 0 ? -1 : randomOffset();
            double low = i / (double) segments;
            double high = (i + 1) / (double) segments;
            offsets.put(new SegmentWithRange(segment, low, high), offset);
            expected.put(segment.getScopedName(), offset + "/" + low + "/" + high);
        }
        add("position", hex(new PositionImpl(offsets).toBytes()), expected.toString());
    }

    private void addWatermark(int segments) {
        Map<io.pravega.shared.watermarks.SegmentWithRange, Long> offsets = new HashMap<>();
        SortedMap<Long, String> expected = new TreeMap<>();
        for (int i = 0; i < segments; i++) {
            double low = i / (double) segments;
            double high = (i + 1) / (double) segments;
            long offset = randomOffset();
            offsets.put(new io.pravega.shared.watermarks.SegmentWithRange(segment(i), low, high), offset);
            expected.put(segment(i), offset + "/" + low + "/" + high);
        }
        long lower = randomOffset();
        long upper = lower + random.nextInt(1000);
        add(
                "watermark",
                hex(new WatermarkSerializer().serialize(new Watermark(lower, upper, offsets))),
                lower + "-" + upper + " " + expected);
    }

    private void addVersion() {
        String text = segment(random.nextInt(10)) + ":" + randomOffset();
        add("version", Version.fromString(text).toString(), text);
    }
}
