/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Rearranges the pieces of a segment during a rebuild, once none of them is in the log. */
final class PieceEditor {
    /** @param base the chunk offset minus the segment offset */
    private record Piece(long chunk, long base) {}

    private final SegmentsState state;
    private final Segment segment;
    private final TreeMap<Long, Piece> pieces = new TreeMap<>();
    private final Set<Long> previousChunks = new TreeSet<>();

    PieceEditor(SegmentsState state, Segment segment) {
        this.state = state;
        this.segment = segment;
        ExtentList extents = Objects.requireNonNull(segment.extents);
        for (int i = 0; i < extents.count(); i++) {
            pieces.put(extents.offset(i), new Piece(extents.chunk(i), extents.chunkOffset(i) - extents.offset(i)));
            previousChunks.add(extents.chunk(i));
        }
    }

    /** Relocates a range of the segment's data. */
    void move(long from, long to, ChunkId chunk, int chunkOffset) {
        pieces.put(to, pieces.floorEntry(to).getValue());
        pieces.subMap(from, to).clear();
        pieces.put(from, new Piece(chunk.number(), chunkOffset - from));
        state.chunks().adopt(chunk, segment, Math.toIntExact(chunkOffset + to - from));
    }

    /** Stores the pieces below the segment's new length, and releases the chunks that they no longer use. */
    void commit(long length) {
        ExtentList extents = new ExtentList();
        Piece previous = null;
        for (Map.Entry<Long, Piece> entry :
                pieces.subMap(pieces.floorKey(segment.startOffset), length).entrySet()) {
            Piece piece = entry.getValue();
            if (!piece.equals(previous)) {
                extents.addInChunk(entry.getKey(), piece.chunk, Math.toIntExact(piece.base + entry.getKey()));
            }
            previous = piece;
        }
        state.replacePieces(segment, extents, length);
        extents.removeChunks(previousChunks);
        state.chunks().markUnused(previousChunks, 0);
    }
}
