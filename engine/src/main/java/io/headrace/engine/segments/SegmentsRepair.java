/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Repairs the state of an offline partition. Nothing is logged: the caller stores the result as a checkpoint.
 *
 * <p>Lost bytes keep their offsets. They are assigned to nonexistent chunks, so readers get the same error, and
 * operators the same remedy, as for any missing chunk.
 *
 * <p>A method that throws {@link io.headrace.engine.state.NotInMemory} can be retried once the rows are loaded.
 */
public final class SegmentsRepair {
    /** Appended to the name of a segment that no stream references. A suffix does not change the segment's slot. */
    private static final String ORPHAN_SUFFIX = "#orphaned.";

    private final SegmentsState state;
    private final long epoch;
    private final long nowMillis;
    private final BiConsumer<String, String> findings;
    private long newestChangeMillis;

    /**
     * Starts repairing a restored state machine.
     *
     * @param epoch the epoch in which the result is stored
     * @param findings receives the segment name and a description of each loss or change
     */
    public SegmentsRepair(SegmentsMachine machine, long epoch, long nowMillis, BiConsumer<String, String> findings) {
        this.state = machine.state();
        this.epoch = epoch;
        this.nowMillis = nowMillis;
        this.findings = findings;
        state.dirtySegments().writeAll();
    }

    /**
     * Returns the partition's chunk directory.
     *
     * @param tag a random tag, recorded together with {@code identity} if the state has no storage yet
     */
    public String attachStorage(String partition, String identity, long tag) {
        if (state.chunks().storage().isEmpty()) {
            state.repair(new TierRecord.Storage(tag, identity));
        }
        return state.chunks().directory(partition);
    }

    /** Returns the next segment ID after {@code id}, or 0 at the end. Pass 0 to start. */
    public long nextSegment(long id) {
        state.trimAll();
        return state.rows().nextId(id);
    }

    /**
     * Returns the latest modification time of the segments passed to {@link #discardLog}, in epoch milliseconds, or 0
     * if there were none.
     */
    public long newestChangeMillis() {
        return newestChangeMillis;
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
        long bytes = segment.table == null ? segment.length - segment.startOffset : segment.table.length();
        if (bytes > 0) {
            findings.accept(segment.name, bytes + " bytes are lost: the segment is not in the stream metadata");
        }
        segment.sealed = true;
        state.damage().remove(id, 0, Long.MAX_VALUE);
        state.rename(segment, segment.name + ORPHAN_SUFFIX + epoch);
    }

    /**
     * Marks a segment's bytes as lost if they are in the log or in missing chunks.
     *
     * @param isStored tests whether a chunk name exists in the partition's directory
     */
    public void discardLog(long id, Predicate<String> isStored) {
        Segment segment = Objects.requireNonNull(state.find(id));
        newestChangeMillis = Math.max(newestChangeMillis, segment.lastModifiedMillis);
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
            markLost(segment, from, to, "not in long-term storage at the last checkpoint");
        }
    }

    private List<Integer> missingPieces(ExtentList extents, Predicate<String> isStored) {
        List<Integer> pieces = IntStream.range(0, extents.count())
                .filter(extents::isInChunk)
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
            findings.accept(segment.name, "its contents are lost: the segment is missing and is recreated empty");
        }
        long knownLength = segment.length;
        while (segment.length < expected.minLength()) {
            Chunk absent = new Chunk(state.chunks().next(), epoch, (int)
                    Math.min(expected.minLength() - segment.length, ExtentList.MAX_CHUNK_BYTES));
            state.chunks().count(absent.number);
            state.chunks().rows().put(absent);
            state.extend(segment, absent);
        }
        if (segment.startOffset < expected.startOffset()) {
            state.repair(new SegmentRecord.Truncate(segment.id, nowMillis, expected.startOffset()));
        }
        markLost(segment, knownLength, segment.length, "written after the last checkpoint");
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
                "lost in a rebuild: " + cause)));
        if (!isOrphan) {
            findings.accept(segment.name, "offsets " + from + " to " + to + " are lost: " + cause);
        }
    }
}
