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
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Serializes stream cuts. Version 1: utf {@code scope/stream}, then a map from compact i64 segment ID to compact signed
 * i64 offset. Version 0 used unsigned offsets. Revision 1, which Pravega skips, is the i64 history if that is known.
 *
 * <p>The text form is {@code 0:scope/stream:numbers:epochs:offsets}, gzipped and Base64-encoded. The last three fields
 * are comma-separated lists. The history is in the gzip header, as a big-endian extra field with the ID {@code HR}.
 */
public final class CutFormat {
    private static final int VERSION = 1;
    private static final int PARTS = 5;

    // See RFC 1952.
    private static final int GZIP_HEADER_BYTES = 10;
    private static final int GZIP_FLAGS_INDEX = 3;
    private static final byte GZIP_EXTRA_FLAG = 4;

    /** The length of all extra fields, then the ID and length of the only one. Lengths are little-endian. */
    private static final byte[] HISTORY_FIELD_START = {12, 0, 'H', 'R', 8, 0};

    /** The maximum decompressed size. The server accepts cuts with up to 20,000 segments, at up to 42 bytes each. */
    private static final int MAX_TEXT_BYTES = 1 << 20;

    private CutFormat() {}

    public static byte[] toBytes(StreamCut cut) {
        return ByteArrayCodec.write(out -> write(out, cut));
    }

    static void write(ByteBuf out, StreamCut cut) {
        Consumer<VersionedWriter> offsets = fields -> fields.utf(cut.stream().toString())
                .map(cut.offsets(), (id, offset) -> fields.compactLong(id).compactSignedLong(offset));
        cut.history()
                .ifPresentOrElse(
                        history -> VersionedWriter.write(out, VERSION, offsets, fields -> fields.i64(history)),
                        () -> VersionedWriter.write(out, VERSION, offsets));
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
        return new StreamCut(stream, offsets, readHistory(revisions, 1));
    }

    static OptionalLong readHistory(VersionedReader.VersionedObject revisions, int revision) {
        return revisions
                .revision(revision)
                .map(fields -> OptionalLong.of(fields.i64()))
                .orElse(OptionalLong.empty());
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
        byte[] gzip = bytes.toByteArray();
        return Base64.getEncoder()
                .encodeToString(
                        cut.history().isEmpty()
                                ? gzip
                                : withHistory(gzip, cut.history().getAsLong()));
    }

    private static byte[] withHistory(byte[] gzip, long history) {
        return ByteBuffer.allocate(gzip.length + HISTORY_FIELD_START.length + Long.BYTES)
                .put(gzip, 0, GZIP_HEADER_BYTES)
                .put(GZIP_FLAGS_INDEX, GZIP_EXTRA_FLAG)
                .put(HISTORY_FIELD_START)
                .putLong(history)
                .put(gzip, GZIP_HEADER_BYTES, gzip.length - GZIP_HEADER_BYTES)
                .array();
    }

    /** @param gzip valid gzip data, which is longer than a header with the start of the field */
    private static OptionalLong historyOf(byte[] gzip) {
        int valueIndex = GZIP_HEADER_BYTES + HISTORY_FIELD_START.length;
        return gzip[GZIP_FLAGS_INDEX] == GZIP_EXTRA_FLAG
                        && Arrays.equals(Arrays.copyOfRange(gzip, GZIP_HEADER_BYTES, valueIndex), HISTORY_FIELD_START)
                ? OptionalLong.of(ByteBuffer.wrap(gzip).getLong(valueIndex))
                : OptionalLong.empty();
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
        return new StreamCut(
                StreamName.of(parts[1]), all, historyOf(Base64.getDecoder().decode(text)));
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
