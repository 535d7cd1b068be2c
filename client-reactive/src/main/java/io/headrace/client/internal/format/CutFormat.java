/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedWriter;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Serializes stream cuts. Version 1: utf {@code scope/stream}, then a map from compact i64 segment ID to compact signed
 * i64 offset. Version 0 used unsigned offsets.
 *
 * <p>The text form is {@code 0:scope/stream:numbers:epochs:offsets}, gzipped and Base64-encoded. The last three fields
 * are comma-separated lists.
 */
public final class CutFormat {
    private static final int VERSION = 1;
    private static final int PARTS = 5;

    /** The maximum decompressed size. The server accepts cuts with up to 20,000 segments, at up to 42 bytes each. */
    private static final int MAX_TEXT_BYTES = 1 << 20;

    private CutFormat() {}

    public static byte[] toBytes(StreamCut cut) {
        return ByteArrayCodec.write(out -> write(out, cut));
    }

    static void write(ByteBuf out, StreamCut cut) {
        VersionedWriter.write(out, VERSION, fields -> fields.utf(cut.stream().toString())
                .map(cut.offsets(), (id, offset) -> fields.compactLong(id).compactSignedLong(offset)));
    }

    public static StreamCut fromBytes(byte[] bytes) {
        return ByteArrayCodec.read("stream cut", bytes, CutFormat::read);
    }

    static StreamCut read(ByteBuf in) {
        VersionedReader.VersionedObject revisions = VersionedReader.read(in, VERSION);
        VersionedReader fields = revisions.required(0);
        StreamName stream = StreamName.of(fields.utf());
        SortedMap<Long, Long> offsets = new TreeMap<>();
        for (int remaining = fields.count(2); remaining > 0; remaining--) {
            offsets.put(
                    fields.compactLong(), revisions.version() == 0 ? fields.compactLong() : fields.compactSignedLong());
        }
        return new StreamCut(stream, offsets);
    }

    public static String toText(StreamCut cut) {
        String plain = String.join(
                ":",
                "0",
                cut.stream().toString(),
                list(cut, id -> Integer.toString(SegmentName.numberOf(id))),
                list(cut, id -> Integer.toString(SegmentName.epochOf(id))),
                list(cut, id -> Long.toString(cut.offsets().getOrDefault(id, 0L))));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(plain.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    private static String list(StreamCut cut, Function<Long, String> item) {
        return cut.offsets().keySet().stream().map(item).collect(Collectors.joining(","));
    }

    public static StreamCut parse(String text) {
        String[] parts = decompress(text).split(":", -1);
        if (parts.length != PARTS || !parts[0].equals("0")) {
            throw new IllegalArgumentException("invalid stream cut: unrecognized format");
        }
        String[] numbers = parts[2].split(",", -1);
        String[] epochs = parts[3].split(",", -1);
        String[] offsets = parts[4].split(",", -1);
        if (epochs.length != numbers.length || offsets.length != numbers.length) {
            throw new IllegalArgumentException("invalid stream cut: segment, epoch and offset lists differ in length");
        }
        SortedMap<Long, Long> all = new TreeMap<>();
        for (int i = 0; i < numbers.length; i++) {
            long id = SegmentName.id(Integer.parseInt(epochs[i]), Integer.parseInt(numbers[i]));
            all.put(id, Long.parseLong(offsets[i]));
        }
        return new StreamCut(StreamName.of(parts[1]), all);
    }

    private static String decompress(String text) {
        byte[] bytes;
        try (GZIPInputStream in =
                new GZIPInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(text)))) {
            bytes = in.readNBytes(MAX_TEXT_BYTES);
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid stream cut: cannot be decoded; pass the complete, unmodified value", e);
        }
        if (bytes.length == MAX_TEXT_BYTES) {
            throw new IllegalArgumentException("invalid stream cut: value is too long");
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
