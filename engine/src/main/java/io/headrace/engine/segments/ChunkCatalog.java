/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.segments.Chunk.Source;
import io.headrace.engine.segments.tier.ChunkGarbageCollector;
import java.util.Collection;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Durable metadata about long-term storage: its identity and its chunks. The few growing chunks and in-progress joins
 * stay in memory. All other chunks are stored as rows, which are never read while applying a record.
 *
 * <p>All pieces in a chunk belong to one segment, because a chunk is written for one segment and a merge moves all
 * pieces. A chunk therefore becomes unused as soon as its segment drops the last piece in it.
 */
public final class ChunkCatalog {
    private final SegmentsState state;
    private final ChunkRows rows;

    /** Sorted by number, as are the joins, so that every owner iterates in the same order. */
    private final TreeMap<Long, Chunk> growing = new TreeMap<>();

    private final TreeMap<Long, ChunkJoin> joins = new TreeMap<>();
    private long count;
    private long next = 1;
    private long tag;
    private long firstWithChecksums;
    private String storage = "";

    /** Volatile; see {@link #pollLayoutChange}. */
    private boolean hasLayoutChanged;

    /** Volatile: the frame in which a chunk last became unused. */
    private long lastUnusedFrame;

    /** Volatile: maps each undeleted join source to the frame in which its join completed. */
    private final Map<Long, Long> joinFrames = new HashMap<>();

    /** Volatile: whether there may be unused chunks that {@link ChunkGarbageCollector} has not queued yet. */
    private boolean unusedScanRequested = true;

    public ChunkCatalog(SegmentsState state, ChunkRows rows) {
        this.state = state;
        this.rows = rows;
    }

    /** Returns the identity of the storage that holds the chunks, or an empty string if none is recorded yet. */
    public String storage() {
        return storage;
    }

    /** Returns the random tag included in all of this partition's chunk names. See {@link TierRecord.Storage}. */
    public long tag() {
        return tag;
    }

    /** Returns the number of the first chunk with checksums, or 0 if checksums are not enabled yet. */
    public long firstWithChecksums() {
        return firstWithChecksums;
    }

    void enableChecksums(long firstChunk) {
        if (firstChunk > 1) {
            throw LogException.olderFormat("the partition");
        }
        firstWithChecksums = firstChunk;
    }

    /** Returns a chunk number higher than any recorded so far. */
    public long next() {
        return next;
    }

    /** Returns the total chunk count, including growing chunks, join targets and chunks pending deletion. */
    public long count() {
        return count;
    }

    /**
     * Returns a growing or complete chunk, or null if it does not exist. Throws {@code NotInMemory} if its row is not
     * in memory.
     */
    @Nullable
    public Chunk find(long number) {
        Chunk chunk = growing.get(number);
        return chunk == null ? rows.find(number) : chunk;
    }

    public ChunkRows rows() {
        return rows;
    }

    /** Returns the growing chunk with the given number, or null if there is none. */
    @Nullable
    public Chunk growing(long number) {
        return growing.get(number);
    }

    public Collection<Chunk> growing() {
        return growing.values();
    }

    /** Returns the first growing chunk with a higher number, or null if there is none. */
    @Nullable
    public Chunk growingAfter(long number) {
        Map.Entry<Long, Chunk> after = growing.higherEntry(number);
        return after == null ? null : after.getValue();
    }

    /**
     * Returns whether a chunk with this number and epoch exists or is a join target. Throws {@code NotInMemory} if its
     * row is not in memory.
     */
    public boolean contains(long number, long epoch) {
        ChunkJoin join = joins.get(number);
        if (join != null) {
            return join.epoch == epoch;
        }
        Chunk chunk = find(number);
        return chunk != null && chunk.epoch == epoch;
    }

    public Collection<ChunkJoin> joins() {
        return joins.values();
    }

    /** Returns whether the chunk is a source of an in-progress join. */
    private boolean isJoining(long number) {
        return joins.values().stream().anyMatch(join -> join.hasSource(number));
    }

    /** Returns whether chunks may have become unused since the last call. */
    public boolean pollUnusedScanRequest() {
        boolean requested = unusedScanRequested;
        unusedScanRequested = false;
        return requested;
    }

    /** Returns whether a scan for unused chunks is pending. */
    public boolean isUnusedScanRequested() {
        return unusedScanRequested;
    }

    /** Requests another scan for unused chunks. */
    public void requestUnusedScan() {
        unusedScanRequested = true;
    }

    /** Returns the frame in which a chunk last became unused, or 0 if none has since the restored checkpoint. */
    public long lastUnusedFrame() {
        return lastUnusedFrame;
    }

    /** Returns the frame in which a join replaced the chunk, or 0 if none has since the restored checkpoint. */
    public long joinFrame(long number) {
        return joinFrames.getOrDefault(number, 0L);
    }

    /** Returns the partition's chunk directory, with a trailing slash. */
    public String directory(String partition) {
        return partition + "-" + String.format(Locale.ROOT, "%016x", tag) + "/";
    }

    /** Returns the tag in a {@link #directory} name, or empty if the directory is not the partition's. */
    public static OptionalLong parseTag(String partition, String directory) {
        return directory.matches(Pattern.quote(partition) + "-[0-9a-f]{16}/")
                ? OptionalLong.of(Long.parseUnsignedLong(directory, partition.length() + 1, directory.length() - 1, 16))
                : OptionalLong.empty();
    }

    /** Returns a chunk's file name, relative to {@link #directory}. */
    public String fileName(long number, long epoch) {
        return new ChunkId(number, epoch).fileName();
    }

    /** Registers the handlers for long-term storage records. */
    void registerHandlers() {
        state.add(TierRecord.Storage.class, (record, frame) -> {
            // The last checkpoint would send a rebuild to the directory in the previous storage.
            hasLayoutChanged |= !storage.isEmpty();
            setStorage(record.tag(), record.identity());
        });
        state.add(TierRecord.ChecksumsEnabled.class, (record, frame) -> enableChecksums(record.firstChunk()));
        state.add(TierRecord.LabelsEnabled.class, (record, frame) -> {});
        state.add(TierRecord.Flushed.class, this::applyFlushed);
        state.add(TierRecord.ChunkSealed.class, (record, frame) -> {
            // A chunk that has become unused is already stored as complete.
            Chunk chunk = growing.remove(record.chunk());
            if (chunk != null) {
                rows.put(chunk);
            }
        });
        state.add(TierRecord.ChunkAbandoned.class, (record, frame) -> {
            count(record.chunk());
            rows.put(new Chunk(record.chunk(), record.epoch(), 0));
            putUnused(record.chunk(), frame);
        });
        state.add(TierRecord.ChunkDeleted.class, (record, frame) -> {
            rows.remove(record.chunk());
            joinFrames.remove(record.chunk());
            count--;
        });
        state.add(TierRecord.JoinStarted.class, (record, frame) -> {
            count(record.chunk());
            ChunkJoin join = new ChunkJoin(record.chunk(), record.epoch(), record.segment(), record.sources());
            joins.put(join.number, join);
        });
        state.add(TierRecord.JoinEnded.class, this::applyJoinEnded);
        state.add(TierRecord.ChunkRewritten.class, this::applyRewritten);
    }

    void setStorage(long tag, String identity) {
        this.tag = tag;
        this.storage = identity;
    }

    void count(long number) {
        count++;
        next = Math.max(next, number + 1);
    }

    /** Restores the chunk count and the next free chunk number from a snapshot. */
    void restore(long chunks, long number) {
        count = chunks;
        next = Math.max(next, number);
    }

    void restore(Chunk chunk) {
        growing.put(chunk.number, chunk);
    }

    void restore(ChunkJoin join) {
        joins.put(join.number, join);
    }

    /**
     * Prepares a rebuild. Forgets the joins, whose targets may now be the only copies and must not be deleted.
     *
     * @param highestStored the highest chunk number in the storage
     */
    void prepareRebuild(long highestStored) {
        count -= joins.size();
        joins.clear();
        next = Math.max(next, highestStored + 1);
    }

    /** Records during a rebuild that a segment uses a chunk up to an offset. The next owner seals the chunk. */
    void adopt(ChunkId id, Segment segment, int end) {
        Chunk chunk = growing.computeIfAbsent(id.number(), number -> {
            count(number);
            return new Chunk(number, id.epoch(), 0);
        });
        chunk.segment = segment.id;
        chunk.length = Math.max(chunk.length, end);
    }

    private void putUnused(long number, long frame) {
        rows.putUnused(number);
        lastUnusedFrame = Math.max(lastUnusedFrame, frame);
        unusedScanRequested = true;
    }

    /** Marks chunks that are no longer referenced by any segment for deletion. */
    public void markUnused(Set<Long> numbers, long frame) {
        for (long number : numbers) {
            if (InlineDataStore.isInline(number)) {
                state.inline().remove(number);
            } else if (!isJoining(number)) {
                Chunk chunk = growing.remove(number);
                if (chunk != null) {
                    rows.put(chunk);
                }
                putUnused(number, frame);
            }
        }
    }

    /** Returns whether chunks have moved to another segment since the last call. Their labels do not show that. */
    boolean pollLayoutChange() {
        boolean result = hasLayoutChanged;
        hasLayoutChanged = false;
        return result;
    }

    /** Reassigns the chunks of a merged segment to the target segment. */
    void onSegmentMerged(Segment source, Segment target) {
        hasLayoutChanged = true;
        for (Chunk chunk : growing.values()) {
            if (chunk.segment == source.id) {
                chunk.segment = target.id;
            }
        }
        for (ChunkJoin join : joins.values()) {
            if (join.segment == source.id) {
                join.segment = target.id;
            }
        }
    }

    /** Detaches a removed segment from its in-progress joins. */
    public void onSegmentRemoved(Segment segment) {
        for (ChunkJoin join : joins.values()) {
            if (join.segment == segment.id) {
                join.segment = 0;
            }
        }
    }

    private void applyFlushed(TierRecord.Flushed record, long frame) {
        Segment segment = state.find(record.segment());
        ExtentList extents = segment == null ? null : segment.extents;
        if (segment == null || extents == null) {
            throw corrupt(frame, "flushes segment ID " + record.segment() + ", which has no data");
        }
        int from = extents.indexOf(record.from());
        int to = from;
        long bytes = 0;
        while (to < extents.count() && extents.offset(to) < record.to() && !extents.isInChunk(to)) {
            bytes += extents.end(to, segment.length) - extents.offset(to);
            to++;
        }
        if (to == from || extents.offset(from) != record.from() || extents.offset(from) + bytes != record.to()) {
            throw corrupt(
                    frame,
                    "flushes bytes " + record.from() + " to " + record.to() + " of segment " + segment.name
                            + ", which do not match its log extents");
        }
        for (int i = from; i < to; i++) {
            state.releaseFrame(extents.frame(i));
        }
        state.dirtySegments().add(segment);
        segment.logBytes -= bytes;
        state.adjustLogBytes(-bytes);
        Chunk chunk = growing.get(record.chunk());
        if (chunk == null) {
            chunk = new Chunk(record.chunk(), record.epoch(), 0);
            chunk.segment = segment.id;
            growing.put(chunk.number, chunk);
            count(chunk.number);
        }
        chunk.length = Math.toIntExact(record.chunkOffset() + bytes);
        extents.replace(from, to, record.chunk(), record.chunkOffset());
    }

    private void applyJoinEnded(TierRecord.JoinEnded record, long frame) {
        ChunkJoin join = joins.get(record.chunk());
        if (join == null) {
            throw corrupt(frame, "ends a join into chunk " + record.chunk() + " that was never started");
        }
        Segment segment = join.segment == 0 ? null : state.find(join.segment);
        ExtentList extents = segment == null ? null : segment.extents;
        joins.remove(join.number);
        Map<Long, Integer> bases = new HashMap<>();
        int length = 0;
        for (Source source : join.sources) {
            bases.put(source.chunk(), length);
            length = Math.addExact(length, source.length());
        }
        if (record.joined() && segment != null && extents != null) {
            state.dirtySegments().add(segment);
            remapPieces(extents, join.number, bases);
            bases.keySet().forEach(source -> joinFrames.put(source, frame));
        }
        rows.put(new Chunk(join.number, join.epoch, length));
        bases.keySet().stream()
                .sorted()
                .filter(source -> extents == null || !extents.hasChunk(source))
                .forEach(source -> putUnused(source, frame));
        if (extents == null || !extents.hasChunk(join.number)) {
            putUnused(join.number, frame);
        }
    }

    private void applyRewritten(TierRecord.ChunkRewritten record, long frame) {
        Segment segment = state.find(record.segment());
        ExtentList extents = segment == null ? null : segment.extents;
        if (segment == null || extents == null || !extents.hasChunk(record.source())) {
            throw corrupt(frame, "rewrites chunk " + record.source() + ", which its segment does not use");
        }
        Chunk target = new Chunk(record.chunk(), record.epoch(), record.length());
        state.dirtySegments().add(segment);
        extents.moveLiveBytes(record.source(), target, segment.startOffset, segment.length);
        count(target.number);
        rows.put(target);
        putUnused(record.source(), frame);
    }

    /** Remaps all pieces in the join's source chunks to the target chunk. */
    private static void remapPieces(ExtentList extents, long target, Map<Long, Integer> bases) {
        for (int i = 0; i < extents.count(); i++) {
            Integer base = extents.isInChunk(i) ? bases.get(extents.chunk(i)) : null;
            if (base != null && !extents.replace(i, i + 1, target, base + extents.chunkOffset(i))) {
                i--;
            }
        }
    }

    private static LogException corrupt(long frame, String problem) {
        return new LogException(LogException.Kind.CORRUPT, "frame " + frame + " " + problem);
    }
}
