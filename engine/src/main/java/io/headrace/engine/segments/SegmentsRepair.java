/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Repairs the state of an offline partition. Nothing is logged: the caller stores the result as a checkpoint.
 *
 * <p>Lost bytes keep their offsets. They are assigned to nonexistent chunks, so readers get the same error, and
 * operators the same remedy, as for any missing chunk. Data that {@link ChunkRecovery} has found then replaces lost bytes.
 *
 * <p>A method that throws {@link io.headrace.engine.state.NotInMemory} can be retried once the rows are loaded.
 */
public final class SegmentsRepair {
    /** Appended to the name of a segment that no stream references. A suffix does not change the segment's slot. */
    private static final String ORPHAN_SUFFIX = "#orphaned.";

    private static final String LOSS_PREFIX = "lost in a rebuild: ";
    private static final String NOT_FLUSHED = "not in long-term storage";

    /** Client-reported positions are not validated, so those that are further beyond the known length are ignored. */
    public static final long MAX_UNVERIFIED_BYTES = 1L << 40;

    /**
     * The result for one segment, in bytes or, for a table, in entries.
     *
     * @param intact the readable data, including {@code recovered}
     * @param recovered the data that was found through chunk labels
     * @param lost the data that is known to have existed
     * @param lastChangeMillis the time of the last known change, or 0 if the segment has no readable data
     * @param isLossUnknown whether no checkpoint has the segment, so that {@code lost} omits an unknown amount
     */
    public record Outcome(
            String segment,
            boolean isTable,
            long intact,
            long recovered,
            long lost,
            long lastChangeMillis,
            boolean isLossUnknown) {}

    private final SegmentsState state;
    private final ChunkRecovery recovery;
    private final Map<Long, Long> recoveredBytes = new HashMap<>();
    private final Set<Long> recreated = new HashSet<>();

    /** The end of the last loss that an earlier rebuild has left in a segment. */
    private final Map<Long, Long> earlierLossEnds = new HashMap<>();

    private final long epoch;
    private final long nowMillis;
    private final BiConsumer<String, String> findings;

    /**
     * Starts repairing a restored state machine.
     *
     * @param epoch the epoch in which the result is stored
     * @param findings receives the segment name and a description of each loss or change
     */
    public SegmentsRepair(SegmentsMachine machine, long epoch, long nowMillis, BiConsumer<String, String> findings) {
        this.state = machine.state();
        this.recovery = new ChunkRecovery(state);
        this.epoch = epoch;
        this.nowMillis = nowMillis;
        this.findings = findings;
    }

    /**
     * Returns the partition's chunk directory.
     *
     * @param tag is recorded together with {@code identity} if the state has no storage yet
     */
    public String attachStorage(String partition, String identity, LongSupplier tag) {
        if (state.chunks().storage().isEmpty()) {
            state.repair(new TierRecord.Storage(tag.getAsLong(), identity));
            // The next owner would mistake chunks that precede this record for an unsupported format.
            state.repair(new TierRecord.ChecksumsEnabled(1));
        }
        return state.chunks().directory(partition);
    }

    /** Returns the next segment ID after {@code id}, or 0 at the end. Pass 0 to start. */
    public long nextSegment(long id) {
        if (id == 0) {
            // Segments are enumerated by their rows.
            state.dirtySegments().writeAll();
        }
        state.trimAll();
        return state.rows().nextId(id);
    }

    /** Returns the collector of the data that was flushed after the checkpoint. */
    public ChunkRecovery recovery() {
        return recovery;
    }

    /**
     * Renames a segment that is absent from the stream metadata, so that a later segment with the same name does not
     * inherit its data.
     */
    public void renameIfOrphaned(long id, Predicate<String> isOrphan) {
        Segment segment = Objects.requireNonNull(state.find(id));
        if (segment.name.contains(ORPHAN_SUFFIX) || !isOrphan.test(segment.name)) {
            return;
        }
        if (sizeOf(segment) > 0) {
            findings.accept(
                    segment.name,
                    sizeOf(segment) + (segment.table == null ? " bytes" : " entries")
                            + " are lost: the segment is not in the stream metadata");
        }
        segment.sealed = true;
        List<DamagedRange> losses = losses(segment, 0, segment.length);
        state.damage().remove(id, 0, Long.MAX_VALUE);
        state.rename(segment, segment.name + ORPHAN_SUFFIX + epoch);
        losses.forEach(loss -> markLost(segment, loss.from(), loss.to(), causeOf(loss)));
    }

    private static long sizeOf(Segment segment) {
        return segment.table == null ? segment.length - segment.startOffset : segment.table.count();
    }

    /**
     * Marks a segment's bytes as lost if they are in the log or in missing chunks.
     *
     * @param isStored tests whether a chunk name exists in the partition's directory
     */
    public void discardLog(long id, Predicate<String> isStored) {
        Segment segment = Objects.requireNonNull(state.find(id));
        recovery.inspect(segment);
        losses(segment, 0, segment.length).forEach(loss -> earlierLossEnds.merge(id, loss.to(), Math::max));
        ExtentList extents = segment.extents;
        if (extents == null) {
            return;
        }
        for (int piece : missingPieces(extents, isStored)) {
            markLost(segment, extents.offset(piece), extents.end(piece, segment.length), "the chunk is missing");
        }
        for (int first = extents.firstInLog(); first < extents.count(); first = extents.firstInLog(first)) {
            long from = extents.offset(first);
            int last = first;
            while (last + 1 < extents.count()
                    && !extents.isInChunk(last + 1)
                    && extents.end(last + 1, segment.length) - from <= ExtentList.MAX_CHUNK_BYTES) {
                last++;
            }
            long to = extents.end(last, segment.length);
            long chunk = state.chunks().next();
            state.repair(new TierRecord.Flushed(id, from, to, chunk, epoch, 0));
            state.repair(new TierRecord.ChunkSealed(chunk));
            markLost(segment, from, to, NOT_FLUSHED);
        }
    }

    private List<Integer> missingPieces(ExtentList extents, Predicate<String> isStored) {
        List<Integer> pieces = IntStream.range(0, extents.count())
                .filter(extents::isInStorage)
                .boxed()
                .toList();
        ChunkCatalog chunks = state.chunks();
        chunks.rows().requireLoaded(pieces.stream().map(extents::chunk).toList());
        return pieces.stream()
                .filter(piece -> {
                    Chunk chunk = Objects.requireNonNull(chunks.find(extents.chunk(piece)));
                    return !isStored.test(chunks.fileName(chunk.number, chunk.epoch));
                })
                .toList();
    }

    /** Adds the labeled data to a segment of the checkpoint, if it exists. Must follow all {@link #discardLog} calls. */
    public void recover(String name) {
        Segment segment = state.find(name);
        if (segment != null) {
            recover(segment);
        }
        state.trimAll();
    }

    private void recover(Segment segment) {
        List<ChunkRecovery.Range> ranges = recovery.take(segment);
        if (ranges.isEmpty()) {
            return;
        }
        extendOver(segment, ranges);
        if (segment.extents == null) {
            return;
        }
        PieceEditor pieces = new PieceEditor(state, segment);
        for (ChunkRecovery.Range range : ranges) {
            for (DamagedRange loss : losses(segment, range.from(), range.to())) {
                long from = Math.max(range.from(), loss.from());
                long to = Math.min(range.to(), loss.to());
                pieces.move(from, to, range.chunk(), range.chunkOffset() + (int) (from - range.from()));
                state.damage().remove(segment.id, from, to);
                recoveredBytes.merge(segment.id, to - from, Long::sum);
            }
        }
        pieces.commit(segment.length);
        // Readers can now resume earlier.
        losses(segment, 0, segment.length).forEach(loss -> markLost(segment, loss.from(), loss.to(), causeOf(loss)));
    }

    /** Extends a segment to the last complete event in the ranges, and applies their times and event numbers. */
    private void extendOver(Segment segment, List<ChunkRecovery.Range> ranges) {
        long length = ranges.stream()
                .mapToLong(range -> range.label().lastBoundary())
                .max()
                .orElseThrow();
        List<SegmentLabel> later = ranges.stream()
                .filter(range -> Math.max(range.from(), segment.length) < Math.min(range.to(), length))
                .map(ChunkRecovery.Range::label)
                .sorted(Comparator.comparingLong(SegmentLabel::offset))
                .toList();
        Map<UUID, Long> producers = new TreeMap<>();
        for (SegmentLabel label : later) {
            segment.times.addRecovered(segment.length, label.firstSecond(), label.firstSecond());
            segment.times.addRecovered(
                    label.firstBoundary() < length ? label.firstBoundary() : 0,
                    label.firstSecond(),
                    label.lastSecond());
            segment.lastModifiedMillis = 1000 * label.lastSecond();
            label.producers().forEach((writer, number) -> producers.merge(writer, number, Math::max));
        }
        appendLoss(segment, length);
        producers.forEach((writer, number) -> setAttribute(segment, writer, number));
    }

    private void setAttribute(Segment segment, UUID id, long value) {
        state.repair(new SegmentRecord.SetAttribute(
                segment.id, nowMillis, id.getMostSignificantBits(), id.getLeastSignificantBits(), value));
    }

    /** Keeps a reader's position valid: the offsets below it are lost instead of being given to new events. */
    public void reserveOffsets(String name, long position) {
        Segment segment = state.find(name);
        if (segment != null && !segment.sealed && position <= segment.length + MAX_UNVERIFIED_BYTES) {
            extendWithLoss(segment, position);
        }
        state.trimAll();
    }

    private void extendWithLoss(Segment segment, long length) {
        if (length > segment.length) {
            segment.times.add(segment.length, segment.lastModifiedMillis);
            appendLoss(segment, length);
        }
    }

    private void appendLoss(Segment segment, long length) {
        long from = segment.length;
        while (segment.length < length) {
            Chunk absent = new Chunk(
                    state.chunks().next(), epoch, (int) Math.min(length - segment.length, ExtentList.MAX_CHUNK_BYTES));
            state.chunks().count(absent.number);
            state.chunks().rows().put(absent);
            state.extend(segment, absent);
        }
        markLost(segment, from, segment.length, NOT_FLUSHED);
    }

    /**
     * Reduces a damaged state stream to an intact range that starts with a snapshot, because its readers cannot skip gaps.
     *
     * @param mark the attribute that points to the snapshot
     */
    public void restoreSnapshot(String name, long from, long to, UUID mark) {
        Segment segment = Objects.requireNonNull(state.find(name));
        if (state.damage().affects(segment.id)) {
            new PieceEditor(state, segment).commit(to);
            state.repair(new SegmentRecord.Truncate(segment.id, nowMillis, from));
            setAttribute(segment, mark, from);
        }
    }

    /**
     * Returns the offset after which this rebuild has recovered nothing of a segment, or empty if the segment is sealed and has
     * all its last events.
     *
     * @param isLogDiscarded whether {@link #discardLog} was called
     */
    public OptionalLong recoveredEnd(String name, boolean isLogDiscarded) {
        state.trimAll();
        Segment segment = state.find(name);
        if (segment == null) {
            return OptionalLong.of(0);
        }
        long floor = isLogDiscarded ? earlierLossEnds.getOrDefault(segment.id, 0L) : segment.length;
        List<DamagedRange> lastFirst = new ArrayList<>(losses(segment, 0, segment.length));
        lastFirst.sort(Comparator.comparingLong(DamagedRange::from).reversed());
        long end = segment.length;
        for (DamagedRange loss : lastFirst) {
            end = loss.to() < end ? end : Math.max(floor, loss.from());
        }
        return segment.sealed && end == segment.length ? OptionalLong.empty() : OptionalLong.of(end);
    }

    /** Returns whether a segment exists and has no known loss. */
    public boolean isIntact(String name) {
        Segment segment = state.find(name);
        return segment != null && !state.damage().affects(segment.id);
    }

    /** Reports a segment's remaining losses as findings, and returns its result. */
    public Outcome finish(long id) {
        Segment segment = Objects.requireNonNull(state.find(id));
        long size = sizeOf(segment);
        int suffix = segment.name.indexOf(ORPHAN_SUFFIX);
        if (suffix >= 0) {
            return new Outcome(
                    segment.name.substring(0, suffix),
                    segment.table != null,
                    0,
                    0,
                    segment.name.endsWith(ORPHAN_SUFFIX + epoch) ? size : 0,
                    0,
                    false);
        }
        long lost = 0;
        for (DamagedRange loss : losses(segment, 0, segment.length)) {
            lost += loss.to() - loss.from();
            findings.accept(
                    segment.name, "offsets " + loss.from() + " to " + loss.to() + " are lost: " + causeOf(loss));
        }
        long changed = segment.table != null
                ? segment.lastModifiedMillis
                : size == 0 ? 0 : segment.times.lastMillisOf(segment.length - 1);
        return new Outcome(
                segment.name,
                segment.table != null,
                size - lost,
                Math.min(size - lost, recoveredBytes.getOrDefault(id, 0L)),
                lost,
                size == lost ? 0 : changed,
                recreated.contains(id));
    }

    private List<DamagedRange> losses(Segment segment, long from, long to) {
        return state.damage().overlapping(segment.id, from, to).stream()
                .filter(range -> range.cause().startsWith(LOSS_PREFIX))
                .toList();
    }

    private static String causeOf(DamagedRange loss) {
        return loss.cause().substring(LOSS_PREFIX.length());
    }

    /**
     * Reconciles a segment with its stream, whose partition may have been restored to an earlier or later time.
     *
     * @param mayReopen whether the stream metadata was rolled back; if not, an unexpected seal came from a client and
     *     is kept
     */
    public void reconcile(ExpectedSegment expected, boolean mayReopen) {
        Segment segment = state.find(expected.name());
        if (segment == null) {
            segment = create(expected.creation());
            recreated.add(segment.id);
            recover(segment);
            if (segment.length == 0) {
                findings.accept(
                        segment.name, "recreated empty: the segment is in neither the checkpoint nor the chunks");
            }
        }
        extendWithLoss(segment, expected.minLength());
        if (segment.startOffset < expected.startOffset()) {
            state.repair(new SegmentRecord.Truncate(segment.id, nowMillis, expected.startOffset()));
        }

        if (isMarkSegment(segment) && state.damage().affects(segment.id)) {
            // Watermark readers cannot skip a gap, but they do continue after a truncation.
            state.repair(new SegmentRecord.Truncate(segment.id, nowMillis, segment.length));
            findings.accept(segment.name, "truncated: readers continue with the next watermark");
        }
        if (expected.sealing() == ExpectedSegment.Sealing.SEALED && !segment.sealed) {
            state.repair(new SegmentRecord.Seal(segment.id, nowMillis));
        } else if (expected.sealing() == ExpectedSegment.Sealing.OPEN && segment.sealed && mayReopen) {
            segment.sealed = false;
            state.dirtySegments().add(segment);
            findings.accept(segment.name, "reopened: the segment is not sealed in the stream metadata");
        }
        state.trimAll();
    }

    private static boolean isMarkSegment(Segment segment) {
        return SegmentName.parse(segment.name)
                .filter(name -> Names.isMarkStream(name.stream()))
                .isPresent();
    }

    private Segment create(SegmentCommand command) {
        long id = state.nextId();
        if (command instanceof SegmentCommand.CreateTable table) {
            state.repair(new SegmentRecord.CreateTable(
                    id, nowMillis, table.keyLength(), table.rolloverBytes(), table.segment()));
        } else if (command instanceof SegmentCommand.CreateMirrored mirrored) {
            create(mirrored.create()).mirror = mirrored.mirror();
        } else if (command instanceof SegmentCommand.CreateCombined combined) {
            state.repair(new SegmentRecord.SetCombination(create(combined.create()).id, combined.copyTarget()));
        } else {
            SegmentCommand.Create create = (SegmentCommand.Create) command;
            state.repair(new SegmentRecord.Create(
                    id,
                    nowMillis,
                    false,
                    create.scaleType(),
                    create.targetRate(),
                    create.rolloverBytes(),
                    create.segment()));
        }
        return Objects.requireNonNull(state.find(id));
    }

    private void markLost(Segment segment, long offset, long to, String cause) {
        long from = Math.max(offset, segment.startOffset);
        if (from >= to) {
            return;
        }
        // An orphan has no readers and was already reported in full, so it needs no operator action.
        boolean isOrphan = segment.name.contains(ORPHAN_SUFFIX);
        state.repair(new TierRecord.DamageRecorded(new DamagedRange(
                segment.id,
                segment.name,
                from,
                to,
                segment.times.nextEventBoundary(to, segment.length),
                isOrphan,
                LOSS_PREFIX + cause)));
    }
}
