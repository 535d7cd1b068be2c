/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.tiering.ChunkLabel;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** Builds the {@link SegmentLabel} for consecutive committed bytes of a segment. */
public final class SegmentLabelBuilder {
    /** Keeps a label far below {@link ChunkLabel#MAX_BYTES_PER_CHUNK}. */
    private static final int MAX_PRODUCERS = 16_384;

    /** Likewise limits the labels of a copy. Its pieces are rarely so scattered. */
    private static final int MAX_COPY_LABELS = 4_096;

    private final Segment segment;
    private final long from;
    private final SortedMap<UUID, Long> producers = new TreeMap<>();
    private long to;
    private long firstBoundary = SegmentLabel.NO_BOUNDARY;
    private long lastBoundary = SegmentLabel.NO_BOUNDARY;
    private long firstSecond = Long.MAX_VALUE;
    private long lastSecond;

    /** Starts an empty range at a segment offset. */
    public SegmentLabelBuilder(Segment segment, long from) {
        this.segment = segment;
        this.from = from;
        this.to = from;
    }

    /** Returns the labels for the target of a join of the segment's chunks. */
    public static List<ChunkLabel> forJoin(Segment segment, List<Chunk.Source> sources, long committedFrame) {
        Map<Long, Long> bases = new HashMap<>();
        long size = 0;
        for (Chunk.Source source : sources) {
            bases.put(source.chunk(), size);
            size += source.length();
        }
        NavigableMap<Long, SegmentLabelBuilder> runs = new TreeMap<>();
        ExtentList extents = segment.extents;
        long limit = segment.settledLength(committedFrame);
        for (int i = 0; extents != null && i < extents.count() && extents.offset(i) < limit; i++) {
            Long base = extents.isInChunk(i) ? bases.get(extents.chunk(i)) : null;
            if (base != null) {
                runAt(runs, base + extents.chunkOffset(i), segment, extents.offset(i))
                        .extendTo(Math.min(limit, extents.end(i, segment.length)), limit);
            }
        }
        return build(runs);
    }

    /** Returns the labels for a copy of the segment's untruncated bytes in one chunk, in segment order. */
    public static List<ChunkLabel> forRewrite(Segment segment, long chunk, long committedFrame) {
        NavigableMap<Long, SegmentLabelBuilder> runs = new TreeMap<>();
        ExtentList extents = segment.extents;
        long limit = segment.settledLength(committedFrame);
        long position = 0;
        for (int i = 0; extents != null && i < extents.count() && extents.end(i, segment.length) <= limit; i++) {
            if (extents.isInChunk(i) && extents.chunk(i) == chunk) {
                runAt(runs, position, segment, Math.max(extents.offset(i), segment.startOffset))
                        .extendTo(extents.end(i, segment.length), limit);
                position += extents.liveBytes(i, segment.startOffset, segment.length);
            }
        }
        return build(runs);
    }

    /**
     * Returns the labels for a copy of the untruncated bytes of inline pieces.
     *
     * @param savedBelow the first inline chunk that may be in no checkpoint. Later ones get no label, because a rebuild
     *     would recover their events without the writers' event numbers
     */
    public static List<ChunkLabel> forSpill(
            Segment segment, List<Integer> pieces, long savedBelow, long committedFrame) {
        NavigableMap<Long, SegmentLabelBuilder> runs = new TreeMap<>();
        ExtentList extents = Objects.requireNonNull(segment.extents);
        long position = 0;
        for (int i : pieces) {
            if (extents.chunk(i) < savedBelow) {
                runAt(runs, position, segment, Math.max(extents.offset(i), segment.startOffset))
                        .extendTo(extents.end(i, segment.length), segment.settledLength(committedFrame));
            }
            position += extents.liveBytes(i, segment.startOffset, segment.length);
        }
        return build(runs);
    }

    private static List<ChunkLabel> build(NavigableMap<Long, SegmentLabelBuilder> runs) {
        return runs.entrySet().stream()
                .limit(MAX_COPY_LABELS)
                .map(run -> run.getValue().build(run.getKey(), run.getKey().equals(runs.firstKey()), true))
                .toList();
    }

    /** Returns the run that ends at both offsets, or else adds a new one. */
    private static SegmentLabelBuilder runAt(
            NavigableMap<Long, SegmentLabelBuilder> runs, long chunkOffset, Segment segment, long offset) {
        Map.Entry<Long, SegmentLabelBuilder> previous = runs.lowerEntry(chunkOffset);
        if (previous != null
                && previous.getValue().to == offset
                && chunkOffset - previous.getKey() == offset - previous.getValue().from) {
            return previous.getValue();
        }
        return runs.computeIfAbsent(chunkOffset, key -> new SegmentLabelBuilder(segment, offset));
    }

    /** Returns whether the range must end. */
    public boolean isFull() {
        return producers.size() >= MAX_PRODUCERS;
    }

    /**
     * Records the writer of a log extent.
     *
     * @param end the segment offset after the extent
     */
    public void addExtent(ByteBuf frame, int position, int length, long end) {
        DataRecord.Append append = DataRecord.Append.ofExtent(frame, position, length);
        // The appends to a merged segment can be parts of one large event.
        if (append != null && append.segment() == segment.id) {
            addBoundary(end);
            if (!AttributeLifetime.isRandom(append.writerHigh(), append.writerLow(), segment.name)) {
                producers.put(new UUID(append.writerHigh(), append.writerLow()), append.eventNumber());
            }
        }
    }

    /**
     * Extends the range by at least one byte.
     *
     * @param settledLength see {@link Segment#settledLength}
     */
    public void extendTo(long end, long settledLength) {
        TimeIndex times = segment.times;
        long next = times.nextEventBoundary(to, settledLength);
        long previous = end == settledLength ? end : times.previousEventBoundary(end);
        if (next <= end) {
            addBoundary(next);
        }
        if (previous >= from) {
            addBoundary(previous);
        }
        firstSecond = Math.min(firstSecond, times.millisOf(to) / 1000);
        lastSecond = times.lastMillisOf(end - 1) / 1000;
        to = end;
    }

    private void addBoundary(long offset) {
        firstBoundary = firstBoundary == SegmentLabel.NO_BOUNDARY ? offset : Math.min(firstBoundary, offset);
        lastBoundary = Math.max(lastBoundary, offset);
    }

    /**
     * Returns the label for a flush.
     *
     * @param isFirst whether the chunk has no label yet
     */
    public ChunkLabel build(long chunkOffset, boolean isFirst) {
        return build(chunkOffset, isFirst, false);
    }

    private ChunkLabel build(long chunkOffset, boolean isFirst, boolean isCopy) {
        SegmentLabel label = new SegmentLabel(
                isCopy,
                segment.id,
                isFirst ? segment.name : "",
                from,
                firstBoundary,
                lastBoundary,
                firstSecond,
                lastSecond,
                producers);
        return new ChunkLabel(chunkOffset, Math.toIntExact(to - from), label.encode());
    }
}
