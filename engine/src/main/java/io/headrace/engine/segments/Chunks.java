/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.segments.Chunk.Source;
import io.headrace.engine.segments.tier.ChunkDeletions;
import io.headrace.tiering.ChunkName;
import java.util.Collection;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Durable state about long-term storage: the storage's identity and the chunks in it. Chunks that may still grow and joins
 * under way are few and stay in memory. All other chunks are rows, which no record has to look at.
 *
 * <p>All pieces in a chunk belong to one segment: a chunk is written for one segment, and a merge moves all pieces. So a
 * chunk is unused as soon as its segment drops the last piece in it.
 */
public final class Chunks {
    private final SegmentsState state;
    private final ChunkRows rows;

    /** Ordered by number, so that every owner goes through them in the same order; likewise the joins. */
    private final TreeMap<Long, Chunk> growing = new TreeMap<>();

    private final TreeMap<Long, ChunkJoin> joins = new TreeMap<>();
    private long count;
    private long next = 1;
    private long tag;
    private long firstWithChecksums;
    private String storage = "";

    /** Volatile: the frame in which a chunk last became unused. */
    private long unusedIn;

    /** Volatile: for the sources of joins that are not deleted yet, the frame in which the join ended. */
    private final Map<Long, Long> joinedIn = new HashMap<>();

    /** Volatile: whether there may be unused chunks that {@link ChunkDeletions} has not taken up. */
    private boolean unnoticed = true;

    public Chunks(SegmentsState state, ChunkRows rows) {
        this.state = state;
        this.rows = rows;
    }

    /** Identity of the storage that the chunks are in; empty before the first one. */
    public String storage() {
        return storage;
    }

    /** Random number in the names of all chunks of this partition, see {@link TierRecord.Storage}. */
    public long tag() {
        return tag;
    }

    /** Whether the chunk with this number is stored with checksums. */
    public boolean hasChecksums(long number) {
        return firstWithChecksums > 0 && number >= firstWithChecksums;
    }

    /** Number of the first chunk with checksums; 0 until they are enabled. */
    long firstWithChecksums() {
        return firstWithChecksums;
    }

    void enableChecksums(long firstChunk) {
        firstWithChecksums = firstChunk;
    }

    /** A number above those of all chunks that exist or existed. */
    public long next() {
        return next;
    }

    /** Number of all chunks: those that may grow, the targets of joins, complete ones, and those that are to be deleted. */
    public long count() {
        return count;
    }

    /**
     * A chunk that segments may have pieces in; null if there is none. Throws {@code NotInMemory} if its row is not in
     * memory.
     */
    @Nullable
    public Chunk find(long number) {
        Chunk chunk = growing.get(number);
        return chunk == null ? rows.find(number) : chunk;
    }

    public ChunkRows rows() {
        return rows;
    }

    /** The chunk with this number if it may still grow, else null. */
    @Nullable
    public Chunk growing(long number) {
        return growing.get(number);
    }

    public Collection<Chunk> growing() {
        return growing.values();
    }

    /** The first chunk with a higher number that may grow; null if there is none. */
    @Nullable
    public Chunk growingAfter(long number) {
        Map.Entry<Long, Chunk> after = growing.higherEntry(number);
        return after == null ? null : after.getValue();
    }

    /**
     * Whether a chunk of this number and epoch exists or is the target of a join. Throws {@code NotInMemory} if its row is
     * not in memory.
     */
    public boolean knows(long number, long epoch) {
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

    /** Whether a chunk is being joined into another one. */
    public boolean isJoining(long number) {
        return joins.values().stream().anyMatch(join -> join.has(number));
    }

    /** Whether chunks of the segment with this number are being joined. */
    boolean isJoiningOf(long segment) {
        return joins.values().stream().anyMatch(join -> join.segment == segment);
    }

    /** Whether chunks may have become unused since the last call. */
    public boolean takeUnnoticed() {
        boolean taken = unnoticed;
        unnoticed = false;
        return taken;
    }

    /** Has unused chunks looked for once more. */
    public void unnoticed() {
        unnoticed = true;
    }

    /** The frame in which a chunk became unused last; 0 if that was before this owner restored the state. */
    public long unusedIn() {
        return unusedIn;
    }

    /** The frame in which a join replaced this chunk; 0 if none has since the restored checkpoint. */
    public long joinedIn(long number) {
        return joinedIn.getOrDefault(number, 0L);
    }

    /** The directory of this partition's chunks, with a trailing slash. */
    public String directory(String partition) {
        return partition + "-" + String.format(Locale.ROOT, "%016x", tag) + "/";
    }

    /** The name of a chunk within that directory. */
    public String fileName(long number, long epoch) {
        return number + "-" + epoch + (hasChecksums(number) ? ChunkName.CHECKSUM_SUFFIX : "");
    }

    /** Tells the state how to apply the records about long-term storage. */
    void addChanges() {
        state.add(TierRecord.Storage.class, (record, frame) -> setStorage(record.tag(), record.identity()));
        state.add(TierRecord.ChecksumsEnabled.class, (record, frame) -> enableChecksums(record.firstChunk()));
        state.add(TierRecord.Flushed.class, this::flushed);
        state.add(TierRecord.ChunkSealed.class, (record, frame) -> {
            // One that is unused by now is complete already.
            Chunk chunk = growing.remove(record.chunk());
            if (chunk != null) {
                rows.put(chunk);
            }
        });
        state.add(TierRecord.ChunkGivenUp.class, (record, frame) -> {
            count(record.chunk());
            rows.put(new Chunk(record.chunk(), record.epoch(), 0));
            putUnused(record.chunk(), frame);
        });
        state.add(TierRecord.ChunkDeleted.class, (record, frame) -> {
            rows.remove(record.chunk());
            joinedIn.remove(record.chunk());
            count--;
        });
        state.add(TierRecord.JoinBegun.class, (record, frame) -> {
            count(record.chunk());
            ChunkJoin join = new ChunkJoin(record.chunk(), record.epoch(), record.segment(), record.sources());
            join.begunIn = frame;
            joins.put(join.number, join);
        });
        state.add(TierRecord.JoinEnded.class, this::joinEnded);
    }

    void setStorage(long tag, String identity) {
        this.tag = tag;
        this.storage = identity;
    }

    void count(long number) {
        count++;
        next = Math.max(next, number + 1);
    }

    /** Restores from a snapshot the number of chunks and the lowest chunk number that is free. */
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

    private void putUnused(long number, long frame) {
        rows.putUnused(number);
        unusedIn = Math.max(unusedIn, frame);
        unnoticed = true;
    }

    /** Segments have dropped all parts of these chunks. */
    public void unused(Set<Long> numbers, long frame) {
        for (long number : numbers) {
            if (!isJoining(number)) {
                Chunk chunk = growing.remove(number);
                if (chunk != null) {
                    rows.put(chunk);
                }
                putUnused(number, frame);
            }
        }
    }

    /** A segment is merged into another one, and its chunks with it. */
    void merged(Segment source, Segment target) {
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

    /** A segment has ended, and has no chunks any more. */
    public void ended(Segment segment) {
        for (ChunkJoin join : joins.values()) {
            if (join.segment == segment.id) {
                join.segment = 0;
            }
        }
    }

    private void flushed(TierRecord.Flushed record, long frame) {
        Segment segment = state.find(record.segment());
        Extents extents = segment == null ? null : segment.extents;
        if (segment == null || extents == null) {
            throw corrupt(frame, "flushes the segment with id " + record.segment() + ", which has no data");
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
                            + ", which are no extents in the log");
        }
        for (int i = from; i < to; i++) {
            state.frameUnused(extents.frame(i));
        }
        state.changed().add(segment);
        segment.logBytes -= bytes;
        state.logBytesChanged(-bytes);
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

    private void joinEnded(TierRecord.JoinEnded record, long frame) {
        ChunkJoin join = joins.get(record.chunk());
        if (join == null) {
            throw corrupt(frame, "ends a join into chunk " + record.chunk() + ", which was not begun");
        }
        Segment segment = join.segment == 0 ? null : state.find(join.segment);
        Extents extents = segment == null ? null : segment.extents;
        joins.remove(join.number);
        Map<Long, Integer> bases = new HashMap<>();
        int length = 0;
        for (Source source : join.sources) {
            bases.put(source.chunk(), length);
            length = Math.addExact(length, source.length());
        }
        if (record.joined() && segment != null && extents != null) {
            state.changed().add(segment);
            move(extents, join.number, bases);
            bases.keySet().forEach(source -> joinedIn.put(source, frame));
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

    /** Makes all pieces in the sources of a join refer to the new chunk. */
    private static void move(Extents extents, long target, Map<Long, Integer> bases) {
        for (int i = 0; i < extents.count(); i++) {
            Integer base = extents.isInChunk(i) ? bases.get(extents.chunk(i)) : null;
            if (base != null && !extents.replace(i, i + 1, target, base + extents.chunkOffset(i))) {
                i--;
            }
        }
    }

    private static LogException corrupt(long frame, String what) {
        return new LogException(LogException.Kind.CORRUPT, "frame " + frame + " " + what);
    }
}
