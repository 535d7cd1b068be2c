/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.Chunk.Source;
import io.headrace.engine.segments.ChunkJoin;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentLabelBuilder;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects consecutive small chunks of a segment, which {@link ChunkCopier} joins into a larger one.
 * Chunks left open by a previous owner or a failed write are sealed so that they can also be joined.
 */
final class ChunkJoiner {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkJoiner.class);

    /** Maximum number of queued candidate segments. Others are reconsidered when they complete their next chunk. */
    private static final int MAX_CANDIDATES = 1_024;

    /** Number of trailing pieces examined per segment. Earlier pieces were covered by previous scans. */
    private static final int MAX_SCANNED_PIECES = 1_024;

    /**
     * On storage that creates one object per flush, objects of at least this size are not joined. A join streams the
     * data through this process for verification, which would triple the traffic of a busy stream. The limit also
     * applies where chunks refer to the log, because a join would write their data a second time.
     */
    private static final int LARGE_OBJECT_BYTES = 4 << 20;

    private static final int MAX_EXCLUDED = 4_096;

    private final SegmentsState state;
    private final TierLimits limits;
    private final ChunkStorageAdapter access;
    private final ChunkCopier copier;
    private final StorageWriter writer;
    private final Backoff backoff = ChunkStorageAdapter.newBackoff();

    /** Segments that have completed a chunk since they were last examined. */
    private final Set<Segment> candidates = new LinkedHashSet<>();

    /** Sources of joins that failed on corrupt or missing data. Excluded so that later chunks can still be joined. */
    private final Set<Long> excluded = new HashSet<>();

    private boolean busy;

    /** Whether a warning was logged since the last successful join. */
    private boolean hasWarned;

    /** The last unsealed chunk examined by {@link #nextUnsealed}, and the time of its last complete pass. */
    private long unsealedCursor;

    private long lastPassMillis;

    ChunkJoiner(
            SegmentsState state,
            TierLimits limits,
            ChunkStorageAdapter access,
            ChunkCopier copier,
            StorageWriter writer) {
        this.state = state;
        this.limits = limits;
        this.access = access;
        this.copier = copier;
        this.writer = writer;
    }

    /** Queues a segment that may have joinable chunks. */
    void addCandidate(Segment segment) {
        if (access.supportsMerge()
                && segment.extents() != null
                && segment.extents().count() >= limits.minChunksPerMerge()
                && candidates.size() < MAX_CANDIDATES
                && candidates.add(segment)) {
            segment.pin();
        }
    }

    void removeCandidate(Segment segment) {
        if (candidates.remove(segment)) {
            segment.unpin();
        }
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (busy || backoff.isBackingOff(turn.now())) {
            return;
        }
        Chunk unsealed = nextUnsealed(turn.now());
        if (unsealed != null) {
            seal(unsealed);
            return;
        }
        if (!state.chunks().joins().isEmpty()) {
            schedule(turn, this::abandonInheritedJoin);
            return;
        }
        Iterator<Segment> first = candidates.iterator();
        if (first.hasNext() && !copier.isReserved() && !writer.isFailing()) {
            Segment segment = first.next();
            schedule(turn, later -> planJoin(segment, later));
        }
    }

    /** Schedules a task that may need to load rows. */
    private void schedule(Turn<SegmentCommand, SegmentReply> turn, Consumer<Turn<SegmentCommand, SegmentReply>> work) {
        busy = true;
        InternalSegmentCommand.StorageTask.schedule(turn, work, () -> busy = false);
    }

    private void planJoin(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        Collection<Chunk> run = !copier.isReserved() && candidates.contains(segment) ? findRun(segment) : List.of();
        busy = false;
        if (run.size() < limits.minChunksPerMerge()) {
            removeCandidate(segment);
        } else if (isSettled(segment, run, turn.committedFrame())) {
            removeCandidate(segment);
            join(segment, run, turn.committedFrame());
        }
    }

    /** Returns whether no chunk of a run comes from an uncommitted merge, whose data could not be labeled yet. */
    private static boolean isSettled(Segment segment, Collection<Chunk> run, long committedFrame) {
        ExtentList extents = Objects.requireNonNull(segment.extents());
        Set<Long> numbers = run.stream().map(Chunk::number).collect(Collectors.toSet());
        long settled = segment.settledLength(committedFrame);
        for (int i = extents.count() - 1; i >= 0 && extents.offset(i) >= settled; i--) {
            if (extents.isInChunk(i) && numbers.contains(extents.chunk(i))) {
                return false;
            }
        }
        return true;
    }

    /** Ends a join whose intent an owner of version 0.4.0 or earlier has logged. Its sources are selected again. */
    private void abandonInheritedJoin(Turn<SegmentCommand, SegmentReply> turn) {
        ChunkJoin join = state.chunks().joins().iterator().next();
        Segment segment = join.segment() == 0 ? null : state.find(join.segment());
        busy = false;
        new TierRecord.JoinEnded(join.number(), false).logTo(turn);
        if (segment != null) {
            addCandidate(segment);
        }
    }

    /**
     * Returns the first run of small chunks that is long enough to join, or a shorter, possibly empty run if there is
     * none.
     */
    private Collection<Chunk> findRun(Segment segment) {
        Map<Long, Chunk> run = new LinkedHashMap<>();
        ExtentList extents = segment.extents();
        if (extents == null) {
            return run.values();
        }
        Chunk last = null;
        long bytes = 0;
        int loadedTo = 0;
        for (int i = Math.max(0, extents.count() - MAX_SCANNED_PIECES); i < extents.count(); i++) {
            if (extents.isInline(i)) {
                continue;
            }
            if (extents.isInChunk(i)
                    && (run.containsKey(extents.chunk(i)) || (last != null && extents.chunk(i) == last.number()))) {
                // A chunk can reappear after a piece merged from another segment. A join remaps all of its pieces.
                continue;
            }
            if (i >= loadedTo && mayBeSmall(segment, extents, i)) {
                loadedTo = requireLoaded(segment, extents, i);
            }
            last = mayBeSmall(segment, extents, i) ? state.chunks().find(extents.chunk(i)) : null;
            if (last != null && isSmall(last) && bytes + last.length() <= limits.rolloverBytes()) {
                run.put(last.number(), last);
                bytes += last.length();
                if (run.size() < limits.maxChunksPerMerge()) {
                    continue;
                }
            }
            dropLarge(run, bytes);
            if (run.size() >= limits.minChunksPerMerge()) {
                return run.values();
            }
            run.clear();
            bytes = 0;
        }
        dropLarge(run, bytes);
        return run.values();
    }

    /**
     * Drops leading chunks from a run while each is larger than the rest combined. A large chunk is thus copied again
     * only if the result is at least twice its size.
     *
     * @param bytes the total size of the run
     */
    private static void dropLarge(Map<Long, Chunk> run, long bytes) {
        long rest = bytes;
        for (Iterator<Chunk> iterator = run.values().iterator(); iterator.hasNext(); ) {
            Chunk first = iterator.next();
            rest -= first.length();
            if (first.length() <= rest) {
                return;
            }
            iterator.remove();
        }
    }

    /** Requires the chunk rows of the next pieces to be in memory. Returns the index of the first piece not covered. */
    private int requireLoaded(Segment segment, ExtentList extents, int from) {
        List<Long> numbers = new ArrayList<>();
        int i = from;
        while (i < extents.count() && numbers.size() < limits.maxChunksPerMerge()) {
            if (mayBeSmall(segment, extents, i)) {
                numbers.add(extents.chunk(i));
            }
            i++;
        }
        state.chunks().rows().requireLoaded(numbers);
        return i;
    }

    /** Returns whether a piece may be in a small, complete chunk, without reading the chunk's row. */
    private boolean mayBeSmall(Segment segment, ExtentList extents, int index) {
        return extents.isInStorage(index)
                && extents.end(index, segment.length()) - extents.offset(index) <= limits.rolloverBytes() / 2
                && state.chunks().growing(extents.chunk(index)) == null;
    }

    private boolean isSmall(Chunk chunk) {
        return chunk.length() <= limits.rolloverBytes() / 2
                && ((access.readableBeforeSeal() && !access.referencesLog()) || chunk.length() < LARGE_OBJECT_BYTES)
                && !excluded.contains(chunk.number())
                && !writer.isOpen(chunk.number());
    }

    /**
     * Returns the next unsealed chunk that this owner is not writing to, or null if there is none or all were checked
     * recently.
     */
    private @Nullable Chunk nextUnsealed(long now) {
        Chunk next = state.chunks().growingAfter(unsealedCursor);
        while (next != null && writer.isOpen(next.number())) {
            unsealedCursor = next.number();
            next = state.chunks().growingAfter(unsealedCursor);
        }
        if (next != null) {
            unsealedCursor = next.number();
        } else if (now - lastPassMillis >= limits.idleMillis()) {
            unsealedCursor = 0;
            lastPassMillis = now;
        }
        return next;
    }

    private void seal(Chunk chunk) {
        busy = true;
        access.seal(chunk, (length, turn) -> onSealed(chunk, turn), (failure, turn) -> {
            if (failure.kind() == Kind.NOT_FOUND) {
                // Treat a missing chunk as sealed, since it cannot grow. Readers and the scrubber report it.
                onSealed(chunk, turn);
            } else {
                busy = false;
                backoff.recordFailure(turn.now());
            }
        });
    }

    private void onSealed(Chunk chunk, Turn<SegmentCommand, SegmentReply> turn) {
        busy = false;
        backoff.reset();
        if (state.chunks().growing(chunk.number()) == chunk) {
            new TierRecord.ChunkSealed(chunk.number()).logTo(turn);
            addCandidate(chunk.segment());
        }
        // Continue immediately, since a previous owner may have left thousands of unsealed chunks.
        tick(turn);
    }

    /** Queues the segment with the given ID if it is in memory. */
    private void addCandidate(long number) {
        Segment segment = state.findCached(number);
        if (segment != null) {
            addCandidate(segment);
        }
    }

    private void join(Segment segment, Collection<Chunk> run, long committedFrame) {
        List<Source> sources = run.stream()
                .map(chunk -> new Source(chunk.number(), chunk.length()))
                .toList();
        List<ChunkSlice> slices = run.stream()
                .map(chunk -> new ChunkSlice(access.name(chunk), chunk.length()))
                .toList();
        List<ChunkLabel> labels = SegmentLabelBuilder.forJoin(segment, sources, committedFrame);
        busy = true;
        copier.copyChunks(segment, slices, labels, new Join(segment.id(), sources));
    }

    private final class Join implements ChunkCopier.Copy {
        private final long segment;
        private final List<Source> sources;

        Join(long segment, List<Source> sources) {
            this.segment = segment;
            this.sources = sources;
        }

        /** The records release every source, so a truncation must not have released one already. */
        @Override
        public boolean isApplicable(ExtentList extents) {
            return sources.stream().allMatch(source -> extents.hasChunk(source.chunk()));
        }

        @Override
        public void logResult(Chunk target, Turn<SegmentCommand, SegmentReply> turn) {
            new TierRecord.JoinStarted(segment, target.number(), target.epoch(), sources).logTo(turn);
            new TierRecord.JoinEnded(target.number(), true).logTo(turn);
            hasWarned = false;
        }

        @Override
        public void onFinished(Turn<SegmentCommand, SegmentReply> turn) {
            busy = false;
            backoff.reset();
            addCandidate(segment);
        }

        @Override
        public void onFailed(StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
            boolean isTransient = failure.kind() == Kind.UNAVAILABLE || failure.kind() == Kind.ALREADY_EXISTS;
            if (failure.isDamage()) {
                if (excluded.size() > MAX_EXCLUDED) {
                    excluded.clear();
                }
                sources.forEach(source -> excluded.add(source.chunk()));
            } else if (!hasWarned && (!isTransient || backoff.isFailing())) {
                hasWarned = true;
                LOG.warn("Failed to join chunks, so small chunks may accumulate: {}", failure.getMessage());
            }
            busy = false;
            backoff.recordFailure(turn.now());
            if (isTransient || failure.isDamage()) {
                addCandidate(segment);
            }
        }
    }
}
