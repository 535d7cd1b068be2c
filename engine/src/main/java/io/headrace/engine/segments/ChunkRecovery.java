/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.log.Epochs;
import io.headrace.tiering.ChunkLabel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * Collects the labeled data that a partition flushed after its checkpoint, for {@link SegmentsRepair}. A method that
 * throws {@link io.headrace.engine.state.NotInMemory} can be retried once the rows are loaded.
 */
public final class ChunkRecovery {
    /** Labeled bytes of one chunk. */
    record Range(ChunkId chunk, int chunkOffset, int length, SegmentLabel label) {
        long from() {
            return label.offset();
        }

        long to() {
            return label.offset() + length;
        }
    }

    private final ChunkCatalog chunks;
    private final long firstNewId;
    private final Map<String, List<Range>> ranges = new TreeMap<>();

    /** The slot names of the segments into which flushed data may be merged after the rebuild. */
    private final Set<String> mergeTargets = new HashSet<>();

    ChunkRecovery(SegmentsState state) {
        this.chunks = state.chunks();
        this.firstNewId = state.nextId();
    }

    /**
     * Returns the stored chunks that continue the checkpoint's history, newest first. Must precede all repairs.
     *
     * @param fileNames the contents of the partition's directory
     */
    public Collection<ChunkId> start(Set<String> fileNames, long checkpointEpoch) {
        TreeMap<Long, ChunkId> byNumber = new TreeMap<>();
        fileNames.stream()
                .flatMap(name -> ChunkId.parse(name).filter(id -> id.fileName().equals(name)).stream())
                .filter(id -> Epochs.isSameEra(id.epoch(), checkpointEpoch))
                .forEach(id -> byNumber.merge(
                        id.number(), id, BinaryOperator.maxBy(Comparator.comparingLong(ChunkId::epoch))));
        chunks.prepareRebuild(byNumber.isEmpty() ? 0 : byNumber.lastKey());
        // After a failed write, the newer chunk has the copy that was synced.
        return byNumber.descendingMap().values();
    }

    /** Returns whether a chunk was created or still open after the checkpoint. */
    public boolean mayHaveNewData(ChunkId id) {
        Chunk growing = chunks.growing(id.number());
        return growing == null ? chunks.find(id.number()) == null : growing.epoch == id.epoch();
    }

    /** Adds a chunk's intact labels. Where chunks overlap, the one that was added first is used. */
    public void add(ChunkId id, List<ChunkLabel> labels) {
        List<Range> found = labels.stream()
                .map(label -> new Range(
                        id, Math.toIntExact(label.offset()), label.length(), SegmentLabel.decode(label.content())))
                .toList();
        String name = found.isEmpty() ? "" : found.get(0).label.name();
        // Nothing shows whether a transaction was committed, or at which offset.
        if (!name.isEmpty() && SegmentName.parent(name).isEmpty()) {
            ranges.computeIfAbsent(name, key -> new ArrayList<>()).addAll(found);
        }
    }

    /** Must be called for every segment of the checkpoint before the first {@link #take}. */
    void inspect(Segment segment) {
        if (segment.logBytes < segment.length
                && SegmentName.parent(segment.name).isPresent()) {
            mergeTargets.add(SegmentName.slotName(segment.name));
        }
    }

    /** Returns the names of the segments whose data has not been taken. */
    public List<String> segments() {
        return List.copyOf(ranges.keySet());
    }

    /** Returns the size of the data of a segment that was created after the checkpoint and has not been taken. */
    public long unclaimedBytes(String name) {
        return ranges.getOrDefault(name, List.of()).stream()
                .filter(range -> range.label.segmentId() >= firstNewId)
                .mapToLong(Range::to)
                .max()
                .orElse(0);
    }

    /** Removes and returns a segment's ranges. A segment that the rebuild has created gets those of its latest namesake. */
    List<Range> take(Segment segment) {
        List<Range> named = Objects.requireNonNullElse(ranges.remove(segment.name), List.of());
        long id = segment.id < firstNewId
                ? segment.id
                : named.stream().mapToLong(range -> range.label.segmentId()).reduce(firstNewId, Math::max);
        // A join can include a transaction that the checkpoint would merge a second time.
        boolean mayRepeatMerge = mergeTargets.contains(SegmentName.slotName(segment.name));
        return named.stream()
                .filter(range -> range.label.segmentId() == id)
                .filter(range -> !(mayRepeatMerge && range.label.isCopy() && range.to() > segment.length))
                .toList();
    }
}
