/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.calls.CallOrder;
import io.headrace.engine.dispatch.TypeTable;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.RowRead;
import io.headrace.engine.tables.RecentChangeIndex;
import io.headrace.engine.tables.Table;
import io.headrace.engine.tables.TableRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The durable state of a {@code segments} partition. While the partition is online, only {@link #apply} modifies it.
 */
public final class SegmentsState {
    /** Maximum overhead in bytes of a log extent, in memory and in the log, assuming one extent per frame. */
    private static final int PIECE_OVERHEAD_BYTES = 256;

    private final TypeTable<SegmentRecord, RecordHandler<SegmentRecord>> handlers =
            new TypeTable<>(SegmentRecord.class);
    private final FrameUsageTracker frames = new FrameUsageTracker();
    private final LayeredState rowStore = new LayeredState();
    private final CallOrder calls = new CallOrder();
    private final ChunkCatalog chunks = new ChunkCatalog(this, new ChunkRows(rowStore));
    private final SegmentRows rows = new SegmentRows(rowStore);
    private final InlineDataStore inline = new InlineDataStore(this, rowStore);
    private final DamageTable damage = new DamageTable();
    private final SegmentCache cache;
    private final RecentChangeIndex tableChanges;

    /**
     * Segment names that the current command has found missing or has removed. Once a command has logged a record,
     * repeated lookups must succeed without waiting, even if the underlying rows have been evicted.
     */
    private final Set<String> absentNames = new HashSet<>();

    /**
     * Start offset of a split append whose final record, which carries the time, is not applied yet; -1 if there is
     * none.
     */
    private long splitAppendOffset = -1;

    private long nextId = 1;
    private long count;
    private long bytes;
    private long logBytes;
    private long appendedBytes;

    /**
     * Creates an empty state.
     *
     * @param cacheBytes the cache size in bytes above which idle segments are evicted
     */
    public SegmentsState(long cacheBytes) {
        this(NodeBudget.UNLIMITED.newShare(cacheBytes), new RecentChangeIndex(NodeBudget.UNLIMITED.newShare(0)));
    }

    SegmentsState(NodeBudget.Share cacheShare, RecentChangeIndex tableChanges) {
        this.tableChanges = tableChanges;
        this.cache = new SegmentCache(rows, cacheShare);
        registerHandlers();
    }

    /**
     * Returns the named segment, or null if it does not exist.
     *
     * @throws io.headrace.engine.state.NotInMemory if its rows are not in memory, as do the other lookup methods
     */
    @Nullable
    public Segment find(String name) {
        Segment segment = cache.find(name);
        if (segment != null) {
            return segment;
        }
        if (absentNames.contains(name)) {
            return null;
        }
        long id = rows.find(name);
        if (id == 0) {
            absentNames.add(name);
            return null;
        }
        return find(id);
    }

    @Nullable
    public Segment find(long id) {
        Segment segment = cache.find(id);
        if (segment == null) {
            segment = rows.read(id);
            if (segment != null) {
                cache.add(segment);
            }
        }
        return segment;
    }

    /** Returns a cached segment, or null if it is not in memory or does not exist. */
    @Nullable
    public Segment findCached(long id) {
        return cache.find(id);
    }

    /** Throws {@link NotInMemory} unless all names, including nonexistent ones, can be looked up without waiting. */
    public void requireLoaded(Collection<String> names) {
        List<RowRead> missing = new ArrayList<>();
        for (String name : names) {
            try {
                find(name);
            } catch (NotInMemory e) {
                missing.addAll(e.reads());
            }
        }
        if (!missing.isEmpty()) {
            throw new NotInMemory(missing);
        }
    }

    /** Evicts segments if the cache is over capacity. See {@link SegmentCache#trim}. */
    void trim(int maxSegments, long committedFrame) {
        absentNames.clear();
        cache.trim(maxSegments, committedFrame);
    }

    SegmentCache cache() {
        return cache;
    }

    /** Evicts a segment soon that a background scan has loaded, unless it has changed or is used again. */
    public void onScanned(Segment segment) {
        if (segment.lastChangeFrame == 0) {
            cache.expire(segment);
        }
    }

    /** Evicts segments during recovery, when all applied records are committed and no segment is in use. */
    void trimAll() {
        absentNames.clear();
        // Allow two passes, because the first may only clear a segment's access flag.
        cache.trim(2 * cache.count(), Long.MAX_VALUE);
    }

    /** Returns the segments that are newer than their rows. */
    public DirtySegmentTracker dirtySegments() {
        return cache.dirtySegments();
    }

    public SegmentRows rows() {
        return rows;
    }

    FrameUsageTracker frames() {
        return frames;
    }

    public long count() {
        return count;
    }

    /** Returns the approximate number of idle segments that fit in the cache. */
    public int cacheCapacity() {
        return cache.capacity();
    }

    /** Returns the number of segments in memory. */
    int cachedCount() {
        return cache.count();
    }

    /** Returns the total number of readable bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns the ID to assign to the next segment. */
    long nextId() {
        return nextId;
    }

    /** Returns all rows: segments, chunks, table entries, and attributes and pieces that are not stored inline. */
    public LayeredState rowStore() {
        return rowStore;
    }

    /** Returns the progress of workflow calls. */
    CallOrder calls() {
        return calls;
    }

    /** Returns the metadata of the chunks in long-term storage. */
    public ChunkCatalog chunks() {
        return chunks;
    }

    /** Returns the segment data that is stored in rows. */
    public InlineDataStore inline() {
        return inline;
    }

    /** Returns the known damaged ranges in long-term storage. */
    public DamageTable damage() {
        return damage;
    }

    /** Returns the number of data bytes stored only in the log. */
    public long logBytes() {
        return logBytes;
    }

    /** Returns the backlog size that limits apply to: {@link #logBytes} plus 256 bytes per piece. */
    public long backlogBytes() {
        return logBytes + pieceOverheadBytes();
    }

    /** Returns the total overhead of the log extents in bytes, excluding their data. */
    private long pieceOverheadBytes() {
        return PIECE_OVERHEAD_BYTES * frames.extents();
    }

    /** Returns the bytes appended to all segments since this owner started recovery, as a measure of log growth. */
    public long appendedBytes() {
        return appendedBytes;
    }

    void adjustLogBytes(long delta) {
        logBytes += delta;
    }

    /** Decrements the extent count of {@code frame}. */
    void releaseFrame(long frame) {
        frames.remove(frame);
    }

    public long oldestFrame() {
        return frames.oldest();
    }

    /**
     * Throws {@link NotInMemory} unless the rows of the segments that a record changes are in memory. See
     * {@link io.headrace.engine.partition.StateMachine#checkRowsLoaded}.
     */
    public void requireLoaded(int type, ByteBuf body) {
        List<RowRead> missing = new ArrayList<>();
        if (hasData(type)) {
            DataRecord.readVersion(type, body);
            requireLoaded(body.readLong(), missing);
        } else {
            SegmentRecord record = SegmentRecord.CODEC.read(type, body);
            requireLoaded(record.segment(), missing);
            if (record instanceof SegmentRecord.Merge merge) {
                requireLoaded(merge.source(), missing);
            }
        }
        if (!missing.isEmpty()) {
            throw new NotInMemory(missing);
        }
    }

    private static boolean hasData(int type) {
        return switch (type) {
            case DataRecord.APPEND,
                    DataRecord.APPEND_PART,
                    DataRecord.INLINE,
                    TableRecord.PUT,
                    TableRecord.PUT_PART,
                    TableRecord.REMOVE -> true;
            default -> false;
        };
    }

    /** @param id the segment ID; ignored if 0 or not created yet */
    private void requireLoaded(long id, List<RowRead> missing) {
        if (id > 0 && id < nextId && cache.find(id) == null) {
            try {
                rows.requireLoaded(id);
            } catch (NotInMemory e) {
                missing.addAll(e.reads());
            }
        }
    }

    void apply(int type, ByteBuf body, long frame, int offset) {
        if (!hasData(type)) {
            SegmentRecord record = type == SegmentRecord.SetAttribute.TYPE
                    ? SegmentRecord.SetAttribute.read(body)
                    : SegmentRecord.CODEC.read(type, body);
            handlers.get(record).apply(record, frame);
            return;
        }
        int start = body.readerIndex();
        DataRecord.readVersion(type, body);
        switch (type) {
            case DataRecord.APPEND -> {
                DataRecord.Append append = DataRecord.Append.read(body);
                Segment segment = getForUpdate(append.segment(), frame);
                long from = splitAppendOffset < 0 ? segment.length : splitAppendOffset;
                splitAppendOffset = -1;
                append(segment, body.readableBytes(), frame, offset + body.readerIndex() - start);
                if (segment.length > from) {
                    segment.times.add(from, append.time());
                }
                segment.attributes.setEventNumber(
                        append.writerHigh(), append.writerLow(), append.eventNumber(), append.time(), rowStore);
                segment.eventCount += append.eventCount();
                segment.lastModifiedMillis = append.time();
            }
            case DataRecord.APPEND_PART -> {
                DataRecord.AppendPart part = DataRecord.AppendPart.read(body);
                Segment segment = getForUpdate(part.segment(), frame);
                splitAppendOffset = splitAppendOffset < 0 ? segment.length : splitAppendOffset;
                append(segment, body.readableBytes(), frame, offset + body.readerIndex() - start);
            }
            case DataRecord.INLINE -> inline.applyInline(DataRecord.Inline.read(body), frame);
            default -> changeTable(type, body, frame);
        }
    }

    /** Applies logged records of one type. */
    @FunctionalInterface
    interface RecordHandler<R> {
        void apply(R record, long frame);
    }

    /** Registers the handler for a record type. */
    public <R extends SegmentRecord> void add(Class<R> type, RecordHandler<R> handler) {
        handlers.put(type, (record, frame) -> handler.apply(type.cast(record), frame));
    }

    private void registerHandlers() {
        add(SegmentRecord.Create.class, this::create);
        add(SegmentRecord.CreateTable.class, this::createTable);
        add(SegmentRecord.Seal.class, (seal, frame) -> {
            Segment segment = getForUpdate(seal.segment(), frame);
            segment.sealed = true;
            segment.lastModifiedMillis = seal.time();
        });
        add(SegmentRecord.Truncate.class, this::truncate);
        add(SegmentRecord.Delete.class, (delete, frame) -> delete(getForUpdate(delete.segment(), frame), frame));
        add(SegmentRecord.Merge.class, this::merge);
        add(
                SegmentRecord.SetAttribute.class,
                (set, frame) -> getForUpdate(set.segment(), frame)
                        .attributes
                        .set(set.idHigh(), set.idLow(), set.value(), set.time(), rowStore));
        add(SegmentRecord.SetPolicy.class, (set, frame) -> {
            Segment segment = getForUpdate(set.segment(), frame);
            segment.scaleType = set.scaleType();
            segment.targetRate = set.targetRate();
        });
        add(SegmentRecord.SetMirror.class, (set, frame) -> getForUpdate(set.segment(), frame).mirror = set.mirror());
        add(SegmentRecord.SetCombination.class, (set, frame) -> {
            Segment segment = getForUpdate(set.segment(), frame);
            segment.copyTarget = set.copyTarget();
            segment.isCombined = set.copyTarget() == null;
        });
        add(SegmentRecord.Skip.class, this::skip);
        add(
                SegmentRecord.CallerProgress.class,
                (called, frame) -> calls.put(called.slot(), called.caller(), called.owner(), called.progress()));
        add(TierRecord.DamageRecorded.class, (recorded, frame) -> damage.put(recorded.range()));
        add(
                TierRecord.DamageCleared.class,
                (cleared, frame) -> damage.remove(cleared.segmentId(), cleared.from(), cleared.to()));
        add(TierRecord.Spilled.class, inline::applySpilled);
        chunks.registerHandlers();
        handlers.check();
    }

    private void create(SegmentRecord.Create record, long frame) {
        Segment segment = new Segment(
                record.segment(), record.name(), record.isTransient(), record.time(), record.rolloverBytes());
        segment.scaleType = record.scaleType();
        segment.targetRate = record.targetRate();
        segment.lastChangeFrame = frame;
        nextId = record.segment() + 1;
        add(segment);
    }

    private void createTable(SegmentRecord.CreateTable record, long frame) {
        Segment segment = new Segment(record.segment(), record.name(), false, record.time(), record.rolloverBytes());
        segment.table = new Table(rowStore, segment.id, record.keyLength());
        segment.lastChangeFrame = frame;
        nextId = record.segment() + 1;
        add(segment);
    }

    private void changeTable(int type, ByteBuf body, long frame) {
        Segment segment = getForUpdate(body.readLong(), frame);
        Table table = segment.table;
        if (table == null) {
            throw new LogException(
                    LogException.Kind.CORRUPT,
                    "frame " + frame + " has a table update for segment ID " + segment.id + ", which is not a table");
        }
        long millis = body.readLong();
        table.apply(type, body, (key, position) -> {
            if (table.keyLength() > 0) {
                tableChanges.add(segment.id, key, table.length(), segment.lastModifiedMillis);
            }
            segment.lastModifiedMillis = millis;
        });
        tableChanges.trim();
    }

    private void append(Segment segment, int length, long frame, int position) {
        if (length > 0) {
            segment.getOrCreateExtents().add(segment.length, frame, position);
            frames.add(frame);
            segment.length += length;
            segment.logBytes += length;
            bytes += length;
            logBytes += length;
            appendedBytes += length;
        }
    }

    private void truncate(SegmentRecord.Truncate record, long frame) {
        Segment segment = getForUpdate(record.segment(), frame);
        dropBelow(segment, record.offset(), frame);
        segment.lastModifiedMillis = record.time();
    }

    private void skip(SegmentRecord.Skip record, long frame) {
        Segment segment = getForUpdate(record.segment(), frame);
        dropBelow(segment, segment.length, frame);
        segment.startOffset = record.offset();
        segment.length = record.offset();
        segment.lastModifiedMillis = record.time();
    }

    private void delete(Segment segment, long frame) {
        dropBelow(segment, segment.length, frame);
        remove(segment);
    }

    private void merge(SegmentRecord.Merge record, long frame) {
        find(record.source());
        Segment target = getForUpdate(record.segment(), frame);
        Segment source = getForUpdate(record.source(), frame);
        if (source.extents != null && source.extents.count() > 0) {
            target.getOrCreateExtents().addAll(source.extents, target.length);
            target.times.add(target.length, record.time());
            target.length += source.length;
            target.logBytes += source.logBytes;
            inline.onSegmentMerged(source, target);
            target.lastModifiedMillis = record.time();
            // Most transactions are merged before any of their data is flushed, so avoid scanning all open chunks for
            // them.
            if (source.logBytes < source.length - source.startOffset) {
                chunks.onSegmentMerged(source, target);
            }
        }
        remove(source);
    }

    private void dropBelow(Segment segment, long offset, long frame) {
        if (segment.extents != null) {
            Set<Long> unused = new TreeSet<>();
            segment.extents.dropBelow(offset, segment.length, new ExtentList.DropListener() {
                @Override
                public void onLogExtent(long dropped, long length) {
                    frames.remove(dropped);
                    segment.logBytes -= length;
                    logBytes -= length;
                }

                @Override
                public void onChunkPiece(long chunk) {
                    unused.add(chunk);
                }
            });
            segment.extents.removeChunks(unused);
            chunks.markUnused(unused, frame);
            if (segment.inlineBytes > 0) {
                inline.recount(segment);
            }
            if (segment.extents.count() == 0) {
                segment.extents = null;
            }
        }
        segment.times.dropBelow(offset);
        damage.remove(segment.id, 0, offset);
        bytes -= offset - segment.startOffset;
        segment.startOffset = offset;
    }

    private Segment getForUpdate(long id, long frame) {
        Segment segment = find(id);
        if (segment == null) {
            throw new LogException(
                    LogException.Kind.CORRUPT,
                    "frame " + frame + " modifies segment ID " + id + ", which does not exist");
        }
        segment.lastChangeFrame = frame;
        cache.markDirty(segment);
        return segment;
    }

    /** Applies a record without logging it. This and the next three methods are used only by {@link SegmentsRepair}. */
    void repair(SegmentRecord record) {
        handlers.get(record).apply(record, 0);
    }

    void rename(Segment segment, String name) {
        cache.remove(segment);
        rows.removeName(segment);
        segment.name = name;
        cache.add(segment);
        cache.markDirty(segment);
    }

    /** Appends an entire chunk to a segment. */
    void extend(Segment segment, Chunk chunk) {
        segment.getOrCreateExtents().addInChunk(segment.length, chunk.number, 0);

        segment.length += chunk.length;
        bytes += chunk.length;
        cache.markDirty(segment);
    }

    /** Replaces all pieces of a segment that has no data in the log. */
    void replacePieces(Segment segment, ExtentList extents, long length) {
        bytes += length - segment.length;
        segment.length = length;
        segment.extents = extents;
        inline.recount(segment);
        segment.times.dropFrom(length);
        damage.remove(segment.id, length, Long.MAX_VALUE);
        cache.markDirty(segment);
    }

    private void add(Segment segment) {
        absentNames.remove(segment.name);
        cache.add(segment);
        cache.markDirty(segment);
        count++;
    }

    private void remove(Segment segment) {
        if (segment.table != null) {
            segment.table.drop();
        }
        chunks.onSegmentRemoved(segment);
        damage.remove(segment.id, 0, Long.MAX_VALUE);
        rows.remove(segment);
        cache.remove(segment);
        absentNames.add(segment.name);
        count--;
    }

    /**
     * Restores the partition totals from a snapshot. Like all {@code restore} methods, must be called before any record
     * is applied.
     */
    void restore(long segments, long dataBytes, long dataBytesInLog) {
        count = segments;
        bytes = dataBytes;
        logBytes = dataBytesInLog;
    }

    void restoreNextId(long id) {
        nextId = id;
    }
}
