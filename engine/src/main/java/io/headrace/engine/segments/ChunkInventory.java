/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Lists the data that an offline partition has in long-term storage. A method that throws
 * {@link io.headrace.engine.state.NotInMemory} can be retried once the rows are loaded.
 */
public final class ChunkInventory {
    /**
     * Readable bytes of a segment in one chunk.
     *
     * @param from the segment offset of the first byte
     * @param chunkOffset the position of that byte in the chunk
     */
    public record StoredRange(String segment, long from, long length, String chunk, long chunkOffset) {}

    /** Reads the stored bytes of a piece. */
    public interface PieceSource {
        byte[] readChunk(String chunk, long offset, int length);

        byte[] readFrame(long frame, int position, int length);
    }

    private final SegmentsState state;
    private final String partition;

    /** @param machine a recovered state machine that is not serving */
    public ChunkInventory(SegmentsMachine machine, String partition) {
        this.state = machine.state();
        this.partition = partition;
        state.dirtySegments().writeAll();
    }

    /** Returns the identity of the storage that the partition needs, or empty if it has no chunks. */
    public Optional<String> storage() {
        return state.chunks().count() == 0
                ? Optional.empty()
                : Optional.of(state.chunks().storage());
    }

    /** Returns the next segment ID after {@code id}, or 0 at the end. Pass 0 to start. */
    public long nextSegment(long id) {
        state.trimAll();
        return state.rows().nextId(id);
    }

    /** Returns a segment's first range at or after an offset. Omits skipped damage and inline data. */
    public Optional<StoredRange> nextRange(long id, long offset) {
        Segment segment = Objects.requireNonNull(state.find(id));
        ExtentList extents = segment.extents;
        List<DamagedRange> skipped = state.damage().all().stream()
                .filter(range -> range.segmentId() == id && range.skipped())
                .toList();
        long from = Math.max(offset, segment.startOffset);
        while (extents != null && from < segment.length) {
            int piece = extents.indexOf(from);
            long to = extents.end(piece, segment.length);
            boolean isReadable = extents.isInStorage(piece);
            for (DamagedRange range : skipped) {
                if (range.from() > from) {
                    to = Math.min(to, range.from());
                } else if (range.to() > from) {
                    to = Math.min(to, range.to());
                    isReadable = false;
                }
            }
            if (isReadable) {
                long chunkOffset = extents.chunkOffset(piece) + from - extents.offset(piece);
                return Optional.of(
                        new StoredRange(segment.name, from, to - from, chunkName(extents.chunk(piece)), chunkOffset));
            }
            from = to;
        }
        return Optional.empty();
    }

    /**
     * Reads the end of a segment, without its known damage.
     *
     * @return the consecutive runs by start offset, which is an event boundary; empty if the segment does not exist
     */
    public NavigableMap<Long, byte[]> readIntactRuns(String name, int maxBytes, PieceSource source) {
        NavigableMap<Long, byte[]> runs = new TreeMap<>();
        Segment segment = state.find(name);
        ExtentList extents = segment == null ? null : segment.extents;
        if (segment == null || extents == null) {
            return runs;
        }
        state.chunks()
                .rows()
                .requireLoaded(IntStream.range(0, extents.count())
                        .filter(extents::isInStorage)
                        .mapToObj(extents::chunk)
                        .toList());
        // Load the rows first, so that a retry does not repeat the reads of chunks.
        state.inline()
                .requireLoaded(
                        extents,
                        IntStream.range(0, extents.count())
                                .filter(extents::isInline)
                                .boxed()
                                .toList());
        long from = Math.max(
                segment.startOffset, segment.times.nextEventBoundary(segment.length - maxBytes, segment.length));
        while (from < segment.length) {
            List<DamagedRange> damage = state.damage().overlapping(segment.id, from, segment.length);
            long to = damage.isEmpty() ? segment.length : damage.get(0).from();
            if (from < to) {
                runs.put(from, read(extents, from, to, source));
            }
            from = damage.isEmpty() ? to : damage.get(0).resumeOffset();
        }
        return runs;
    }

    private byte[] read(ExtentList extents, long from, long to, PieceSource source) {
        byte[] bytes = new byte[(int) (to - from)];
        ByteBuffer out = ByteBuffer.wrap(bytes);
        for (int piece = extents.indexOf(from); out.hasRemaining(); piece++) {
            long offset = from + out.position();
            int skipped = (int) (offset - extents.offset(piece));
            int length = (int) (Math.min(to, extents.end(piece, to)) - offset);
            if (extents.isInline(piece)) {
                out.put(state.inline().read(extents.chunk(piece)), skipped, length);
                continue;
            }
            out.put(
                    extents.isInChunk(piece)
                            ? source.readChunk(
                                    chunkName(extents.chunk(piece)),
                                    (long) extents.chunkOffset(piece) + skipped,
                                    length)
                            : source.readFrame(extents.frame(piece), extents.position(piece) + skipped, length));
        }
        return bytes;
    }

    private String chunkName(long number) {
        ChunkCatalog chunks = state.chunks();
        return chunks.directory(partition) + chunks.fileName(number, Objects.requireNonNull(chunks.find(number)).epoch);
    }
}
