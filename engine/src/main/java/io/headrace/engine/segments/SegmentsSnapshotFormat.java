/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.SegmentFormat.readText;
import static io.headrace.engine.segments.SegmentFormat.writeText;

import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.log.LogException;
import io.headrace.engine.segments.Chunk.Source;
import io.headrace.engine.state.Varint;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes a snapshot, which contains all state that is not in rows. In the durable format below,
 * {@code var} is an unsigned {@link Varint} and fixed-width numbers are big-endian.
 *
 * <pre>
 * snapshot   u8 version | from version 4: var next inline chunk number, var inline bytes | var next segment ID
 *            var length and UTF-8 bytes of the storage identity | i64 tag | var next chunk number
 *            var total chunk count | var growing chunk count | growing chunks, ascending by number
 *            var join count | joins, ascending by number
 *            var segment count | var data bytes | var data bytes in the log
 *            var referenced frame count | per frame, ascending: var frame - previous frame | var extent count
 *            var entry count | per {@link io.headrace.engine.calls.CallOrder} entry, in order: var slot | var caller
 *            | var owner | var issued | var open count | per open number: var issued - number
 *            var 1 once checksums are enabled, else 0 | var damaged range count | ranges
 * range      var segment ID | segment name | var from | var to | var resume offset | u8 skipped | cause;
 *            strings are encoded like the storage identity
 * chunk      var number - previous number | var epoch | var length | var segment ID
 * join       var number - previous number | var epoch | var segment ID, 0 if removed
 *            var source count | per source: var number | var length
 * </pre>
 */
final class SegmentsSnapshotFormat {
    private static final int BASELINE_VERSION = 2;

    /** Has the same layout, but chunks may have labels. */
    private static final int LABELS_VERSION = 3;

    /** Adds {@link InlineDataStore}. */
    private static final int VERSION = 4;

    private SegmentsSnapshotFormat() {}

    /** Writes a snapshot. The state's rows must be up to date. */
    static void write(SegmentsState state, ByteBuf out) {
        if (state.inline().wasUsed()) {
            out.writeByte(VERSION);
            Varint.write(out, state.inline().next());
            Varint.write(out, state.inline().bytes());
        } else {
            out.writeByte(LABELS_VERSION);
        }
        Varint.write(out, state.nextId());
        writeChunks(state.chunks(), out);
        Varint.write(out, state.count());
        Varint.write(out, state.bytes());
        Varint.write(out, state.logBytes());
        writeFrames(state.frames(), out);
        Varint.write(out, state.calls().size());
        state.calls().forEach((slot, caller, owner, progress) -> {
            Varint.write(out, slot);
            Varint.write(out, caller);
            Varint.write(out, owner);
            Varint.write(out, progress.issued());
            Varint.write(out, progress.open().size());
            progress.open().forEach(number -> Varint.write(out, progress.issued() - number));
        });
        Varint.write(out, state.chunks().firstWithChecksums());
        Varint.write(out, state.damage().all().size());
        for (DamagedRange range : state.damage().all()) {
            Varint.write(out, range.segmentId());
            writeText(range.segment(), out);
            Varint.write(out, range.from());
            Varint.write(out, range.to());
            Varint.write(out, range.resumeOffset());
            out.writeBoolean(range.skipped());
            writeText(range.cause(), out);
        }
    }

    private static void writeFrames(FrameUsageTracker frames, ByteBuf out) {
        Varint.write(out, frames.count());
        long[] previous = {0};
        frames.forEach((frame, extents) -> {
            Varint.write(out, frame - previous[0]);
            Varint.write(out, extents);
            previous[0] = frame;
        });
    }

    private static void writeChunks(ChunkCatalog chunks, ByteBuf out) {
        writeText(chunks.storage(), out);
        out.writeLong(chunks.tag());
        Varint.write(out, chunks.next());
        Varint.write(out, chunks.count());
        Varint.write(out, chunks.growing().size());
        long previous = 0;
        for (Chunk chunk : chunks.growing()) {
            Varint.write(out, chunk.number - previous);
            Varint.write(out, chunk.epoch);
            Varint.write(out, chunk.length);
            Varint.write(out, chunk.segment);
            previous = chunk.number;
        }
        Varint.write(out, chunks.joins().size());
        previous = 0;
        for (ChunkJoin join : chunks.joins()) {
            Varint.write(out, join.number - previous);
            Varint.write(out, join.epoch);
            Varint.write(out, join.segment);
            Varint.write(out, join.sources.size());
            join.sources.forEach(source -> {
                Varint.write(out, source.chunk());
                Varint.write(out, source.length());
            });
            previous = join.number;
        }
    }

    /** Restores a snapshot into an empty state. Fails if the snapshot is malformed or has an unsupported version. */
    static void read(ByteBuf in, SegmentsState state) {
        int version = in.readUnsignedByte();
        if (version == VERSION) {
            state.inline().restore(Varint.read(in), Varint.read(in));
        } else if (version != LABELS_VERSION && version != BASELINE_VERSION) {
            throw version < VERSION
                    ? LogException.olderFormat("the partition")
                    : LogException.newerFormat("snapshot has unsupported version " + version + ", expected " + VERSION);
        }
        state.restoreNextId(Varint.read(in));
        readChunks(state.chunks(), in);
        state.restore(Varint.read(in), Varint.read(in), Varint.read(in));
        readFrames(state.frames(), in);
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            int slot = Math.toIntExact(Varint.read(in));
            state.calls().put(slot, Math.toIntExact(Varint.read(in)), Varint.read(in), readProgress(in));
        }
        state.chunks().enableChecksums(Varint.read(in));
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            state.damage()
                    .put(new DamagedRange(
                            Varint.read(in),
                            readText(in),
                            Varint.read(in),
                            Varint.read(in),
                            Varint.read(in),
                            in.readBoolean(),
                            readText(in)));
        }
        if (in.isReadable()) {
            throw corrupt(in.readableBytes() + " unexpected trailing bytes");
        }
    }

    private static void readFrames(FrameUsageTracker frames, ByteBuf in) {
        long frame = 0;
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            frame += Varint.read(in);
            frames.restore(frame, Varint.read(in));
        }
    }

    private static void readChunks(ChunkCatalog chunks, ByteBuf in) {
        String identity = readText(in);
        chunks.setStorage(in.readLong(), identity);
        long next = Varint.read(in);
        chunks.restore(Varint.read(in), next);
        long number = 0;
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            number += Varint.read(in);
            Chunk chunk = new Chunk(number, Varint.read(in), Math.toIntExact(Varint.read(in)));
            chunk.segment = Varint.read(in);
            chunks.restore(chunk);
        }
        number = 0;
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            number += Varint.read(in);
            chunks.restore(new ChunkJoin(number, Varint.read(in), Varint.read(in), readSources(in)));
        }
    }

    private static List<Source> readSources(ByteBuf in) {
        List<Source> sources = new ArrayList<>();
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            sources.add(new Source(Varint.read(in), Math.toIntExact(Varint.read(in))));
        }
        return sources;
    }

    private static Progress readProgress(ByteBuf in) {
        long issued = Varint.read(in);
        List<Long> open = new ArrayList<>();
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            open.add(issued - Varint.read(in));
        }
        return new Progress(issued, open);
    }

    private static LogException corrupt(String problem) {
        return new LogException(LogException.Kind.CORRUPT, "cannot read snapshot: " + problem);
    }
}
