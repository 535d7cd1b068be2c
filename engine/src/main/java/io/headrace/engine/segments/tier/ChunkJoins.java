/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.Chunk.Source;
import io.headrace.engine.segments.ChunkJoin;
import io.headrace.engine.segments.Extents;
import io.headrace.engine.segments.OwnCommand;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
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
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins small chunks that follow each other in a segment into larger ones, one join at a time. Each join is logged before
 * it begins: a storage may consume the sources, so this owner or the next repeats the same join until its outcome is known.
 * Chunks that a former owner or a failed write has left open are sealed, so that they can be joined, too.
 *
 * <p>Chunks without checksums are not joined: the result would vouch for data that was never verified.
 */
final class ChunkJoins {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkJoins.class);

    /** Most segments that wait to be looked at. Others are considered again when they get their next chunk. */
    private static final int MAX_CANDIDATES = 1_024;

    /** Only this many of a segment's last pieces are looked at. Earlier ones were looked at when they were the last. */
    private static final int LAST_PIECES = 1_024;

    /**
     * Where every flush makes an object, objects of this size are not joined. A join passes through this process to verify the data,
     * which would triple the traffic of a busy stream.
     */
    private static final int LARGE_OBJECT_BYTES = 4 << 20;

    private static final int MAX_EXCLUDED = 4_096;

    private final SegmentsState state;
    private final TierLimits limits;
    private final ChunkAccess access;
    private final StorageWriter writer;
    private final Backoff backoff = ChunkAccess.newBackoff();

    /** Segments that have got another whole chunk since they were looked at. */
    private final Set<Segment> candidates = new LinkedHashSet<>();

    /** Sources of joins that met damage. They are left alone, so that later chunks of their segments are still joined. */
    private final Set<Long> excluded = new HashSet<>();

    private boolean busy;

    /** Whether an abandoned join was logged since the last successful one. */
    private boolean abandonedReported;

    /** Number of the join that was tried last. */
    private long tried;

    /** Number of the last join that was said to fail. */
    private long said;

    /** The unsealed chunk that {@link #nextLeft} considered last, and when it last had considered all of them. */
    private long considered;

    private long consideredAt;

    ChunkJoins(SegmentsState state, TierLimits limits, ChunkAccess access, StorageWriter writer) {
        this.state = state;
        this.limits = limits;
        this.access = access;
        this.writer = writer;
    }

    /** A segment may have chunks that can be joined. */
    void consider(Segment segment) {
        if (access.merges()
                && segment.extents() != null
                && segment.extents().count() >= limits.joinedChunks()
                && candidates.size() < MAX_CANDIDATES
                && candidates.add(segment)) {
            segment.hold();
        }
    }

    void ended(Segment segment) {
        if (candidates.remove(segment)) {
            segment.release();
        }
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (busy || backoff.isResting(turn.now())) {
            return;
        }
        Chunk left = nextLeft(turn.now());
        if (left != null) {
            seal(left);
            return;
        }
        if (!state.chunks().joins().isEmpty()) {
            ChunkJoin join = state.chunks().joins().iterator().next();
            if (join.begunIn() <= turn.committedFrame() && isLoaded(join)) {
                begin(turn, later -> join(join));
            }
            return;
        }
        Iterator<Segment> first = candidates.iterator();
        if (first.hasNext() && !writer.isFailing()) {
            Segment segment = first.next();
            begin(turn, later -> look(segment, later));
        }
    }

    /** Begins work that may need rows which are not in memory. */
    private void begin(Turn<SegmentCommand, SegmentReply> turn, Consumer<Turn<SegmentCommand, SegmentReply>> work) {
        busy = true;
        OwnCommand.StorageTask.begin(turn, work, () -> busy = false);
    }

    private void look(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        Collection<Chunk> run = candidates.contains(segment) ? run(segment) : List.of();
        busy = false;
        ended(segment);
        if (run.size() < limits.joinedChunks()) {
            return;
        }
        List<Source> sources = run.stream()
                .map(chunk -> new Source(chunk.number(), chunk.length()))
                .toList();
        new TierRecord.JoinBegun(segment.id(), access.nextNumber(), access.epoch(), sources).logTo(turn);
    }

    /** Whether the segment of a join is in memory, which the end of the join changes. If it is not, has it loaded. */
    private boolean isLoaded(ChunkJoin join) {
        boolean loaded = join.segment() == 0 || state.hot(join.segment()) != null;
        if (!loaded) {
            access.load(join.segment());
        }
        return loaded;
    }

    /** The first run of small chunks that is long enough for a join. If there is none, the result is shorter or empty. */
    private Collection<Chunk> run(Segment segment) {
        Map<Long, Chunk> run = new LinkedHashMap<>();
        Extents extents = segment.extents();
        if (extents == null) {
            return run.values();
        }
        Chunk last = null;
        long bytes = 0;
        int known = 0;
        for (int i = Math.max(0, extents.count() - LAST_PIECES); i < extents.count(); i++) {
            if (extents.isInChunk(i)
                    && (run.containsKey(extents.chunk(i)) || (last != null && extents.chunk(i) == last.number()))) {
                // The chunk may also come back behind one that was merged in between: a join moves all its pieces.
                continue;
            }
            if (i >= known && mayBeSmall(segment, extents, i)) {
                known = need(segment, extents, i);
            }
            last = mayBeSmall(segment, extents, i) ? state.chunks().find(extents.chunk(i)) : null;
            if (last != null && isSmall(last) && bytes + last.length() <= limits.rolloverBytes()) {
                run.put(last.number(), last);
                bytes += last.length();
                if (run.size() < limits.joinedChunksAtMost()) {
                    continue;
                }
            }
            dropLarge(run, bytes);
            if (run.size() >= limits.joinedChunks()) {
                return run.values();
            }
            run.clear();
            bytes = 0;
        }
        dropLarge(run, bytes);
        return run.values();
    }

    /**
     * Drops the first chunks of a run while each is larger than all that follow it together. So a large chunk is not copied
     * again for each few small ones that are added behind it, but only when the result is at least twice its size.
     *
     * @param bytes of the run
     */
    private static void dropLarge(Map<Long, Chunk> run, long bytes) {
        long rest = bytes;
        for (Iterator<Chunk> all = run.values().iterator(); all.hasNext(); ) {
            Chunk first = all.next();
            rest -= first.length();
            if (first.length() <= rest) {
                return;
            }
            all.remove();
        }
    }

    /**
     * Makes sure that the chunk rows of the next pieces are in memory. Returns the index of the first piece that this did
     * not cover.
     */
    private int need(Segment segment, Extents extents, int from) {
        List<Long> numbers = new ArrayList<>();
        int i = from;
        while (i < extents.count() && numbers.size() < limits.joinedChunksAtMost()) {
            if (mayBeSmall(segment, extents, i)) {
                numbers.add(extents.chunk(i));
            }
            i++;
        }
        state.chunks().rows().need(numbers);
        return i;
    }

    /** Whether a piece may be in a small chunk that is complete, as far as the segment knows. */
    private boolean mayBeSmall(Segment segment, Extents extents, int index) {
        return extents.isInChunk(index)
                && extents.end(index, segment.length()) - extents.offset(index) <= limits.rolloverBytes() / 2
                && state.chunks().growing(extents.chunk(index)) == null;
    }

    private boolean isSmall(Chunk chunk) {
        return chunk.length() <= limits.rolloverBytes() / 2
                && (access.readableBeforeSeal() || chunk.length() < LARGE_OBJECT_BYTES)
                && state.chunks().hasChecksums(chunk.number())
                && !excluded.contains(chunk.number())
                && !state.chunks().isJoining(chunk.number())
                && !writer.isOpen(chunk.number());
    }

    /** The next unsealed chunk that this owner does not write to; null if there is none, or all were considered lately. */
    private @Nullable Chunk nextLeft(long now) {
        Chunk next = state.chunks().growingAfter(considered);
        while (next != null && writer.isOpen(next.number())) {
            considered = next.number();
            next = state.chunks().growingAfter(considered);
        }
        if (next != null) {
            considered = next.number();
        } else if (now - consideredAt >= limits.idleMillis()) {
            considered = 0;
            consideredAt = now;
        }
        return next;
    }

    private void seal(Chunk chunk) {
        busy = true;
        access.seal(chunk, (length, turn) -> sealed(chunk, turn), (failure, turn) -> {
            if (failure.kind() == Kind.NOT_FOUND) {
                // A missing chunk cannot grow either. Readers and the scrubber report it.
                sealed(chunk, turn);
            } else {
                busy = false;
                backoff.failed(turn.now());
            }
        });
    }

    private void sealed(Chunk chunk, Turn<SegmentCommand, SegmentReply> turn) {
        busy = false;
        backoff.succeeded();
        if (state.chunks().growing(chunk.number()) == chunk) {
            new TierRecord.ChunkSealed(chunk.number()).logTo(turn);
            consider(chunk.segment());
        }
        // A former owner may have left thousands of them.
        tick(turn);
    }

    /** Considers the segment with this number if it is in memory. */
    private void consider(long number) {
        Segment segment = state.hot(number);
        if (segment != null) {
            consider(segment);
        }
    }

    private void join(ChunkJoin join) {
        state.chunks().rows().need(join.sources().stream().map(Source::chunk).toList());
        boolean isFirst = join.epoch() == access.epoch() && join.number() != tried;
        tried = join.number();
        access.merge(
                join,
                (length, turn) -> {
                    busy = false;
                    backoff.succeeded();
                    new TierRecord.JoinEnded(join.number(), true).logTo(turn);
                    abandonedReported = false;
                    consider(join.segment());
                },
                (failure, turn) -> {
                    busy = false;
                    backoff.failed(turn.now());
                    if (isHopeless(failure.kind(), isFirst, access.mergeConsumesSources(join.number()))) {
                        new TierRecord.JoinEnded(join.number(), false).logTo(turn);
                        if (failure.isDamage()) {
                            if (excluded.size() > MAX_EXCLUDED) {
                                excluded.clear();
                            }
                            join.sources().forEach(source -> excluded.add(source.chunk()));
                        }
                        if (failure.isDamage() || failure.kind() == Kind.ALREADY_EXISTS) {
                            consider(join.segment());
                        } else {
                            reportAbandoned(failure);
                        }
                    } else if (!isFirst && said != join.number()) {
                        said = join.number();
                        LOG.warn(
                                "chunks cannot be joined, and those of other segments wait for them; this is tried again: {}",
                                failure.getMessage());
                    }
                });
    }

    private void reportAbandoned(StorageException failure) {
        if (!abandonedReported) {
            abandonedReported = true;
            LOG.warn("the storage rejected a join, so small chunks may accumulate: {}", failure.getMessage());
        }
    }

    /**
     * Whether the join has certainly not happened and never will, so that what there may be of the target can be deleted.
     *
     * @param isFirst whether this was the first attempt: an earlier one may have consumed the sources, or may still do so.
     *     A missing source proves nothing even then: they may have been consumed, and the answer lost below the storage
     */
    private static boolean isHopeless(Kind failure, boolean isFirst, boolean consumesSources) {
        return switch (failure) {
            case BAD_REQUEST -> true;
            case REFUSED -> isFirst || !consumesSources;
            case ALREADY_EXISTS, NOT_FOUND, INVALID_OFFSET, CORRUPT, FULL -> !consumesSources;
            case UNAVAILABLE -> false;
        };
    }
}
