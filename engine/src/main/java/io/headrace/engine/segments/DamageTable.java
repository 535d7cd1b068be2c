/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Durable, non-overlapping set of a partition's known damaged ranges. Reads consult the table only after a storage read
 * fails, so a restored chunk is readable immediately, even if its range was skipped. The exception is the range of an
 * invalid event: its bytes are intact, but would make readers misread the events after it.
 */
public final class DamageTable {
    private static final Logger LOG = LoggerFactory.getLogger(DamageTable.class);

    /** Bounds the snapshot size. Further damage still fails reads, but is not listed. */
    private static final int MAX_RANGES = 16_384;

    private record Key(long segment, long from) {}

    private final TreeMap<Key, DamagedRange> ranges =
            new TreeMap<>(Comparator.comparingLong(Key::segment).thenComparingLong(Key::from));

    /** Cached result of {@link #all}; null after a change. */
    private @Nullable List<DamagedRange> cachedList;

    /** Returns an immutable list of all ranges, ordered by segment and offset. */
    public List<DamagedRange> all() {
        if (cachedList == null) {
            cachedList = List.copyOf(ranges.values());
        }
        return cachedList;
    }

    /** Returns the damaged range that contains the given segment offset, and logs the range if it is new. */
    public DamagedRange report(
            Segment segment, long offset, ChunkDamage damage, Turn<SegmentCommand, SegmentReply> turn) {
        ExtentList extents = Objects.requireNonNull(segment.extents);
        int piece = extents.indexOf(offset);
        long base = extents.offset(piece) - extents.chunkOffset(piece);
        long from = Math.max(base + damage.from(), Math.max(extents.offset(piece), segment.startOffset));
        long to = Math.min(base + damage.to(), extents.end(piece, segment.length));
        // Known ranges keep their bounds: permission to skip one must not extend to new damage.
        for (DamagedRange known : overlapping(segment.id, from, to)) {
            if (known.to() <= offset) {
                from = known.to();
            } else if (known.from() > offset) {
                to = Math.min(to, known.from());
            } else {
                return known;
            }
        }
        boolean fits = ranges.size() < MAX_RANGES;
        for (DamagedRange previous : overlapping(segment.id, from - 1, from)) {
            if (!previous.skipped() && (previous.cause().equals(damage.cause()) || ranges.size() > MAX_RANGES / 2)) {
                from = previous.from();
                fits = true;
            }
        }
        DamagedRange range = new DamagedRange(
                segment.id,
                segment.name,
                from,
                to,
                segment.times.nextEventBoundary(to, segment.length),
                false,
                damage.cause());
        if (fits) {
            record(range, turn);
        }
        return range;
    }

    private static void record(DamagedRange range, Turn<SegmentCommand, SegmentReply> turn) {
        new TierRecord.DamageRecorded(range).logTo(turn);
        turn.afterCommit(() -> LOG.error(
                "Segment {} is damaged from offset {} to {}: {}",
                range.segment(),
                range.from(),
                range.to(),
                range.cause()));
    }

    boolean affects(long segment) {
        return !overlapping(segment, 0, Long.MAX_VALUE).isEmpty();
    }

    /** Clears any chunk damage recorded for a range that was read successfully. */
    public void markVerified(long segment, long from, long to, Turn<SegmentCommand, SegmentReply> turn) {
        for (DamagedRange range : overlapping(segment, from, to)) {
            if (!range.isInvalidEvent()) {
                new TierRecord.DamageCleared(segment, Math.max(from, range.from()), Math.min(to, range.to()))
                        .logTo(turn);
            }
        }
    }

    /** Returns the first range of an invalid event that overlaps the given range, or null. */
    @Nullable
    DamagedRange findInvalidEvent(long segment, long from, long to) {
        return ranges.isEmpty()
                ? null
                : overlapping(segment, from, to).stream()
                        .filter(DamagedRange::isInvalidEvent)
                        .findFirst()
                        .orElse(null);
    }

    void markInvalidEvent(
            Segment segment,
            SegmentCommand.MarkInvalidEvent command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long from = command.offset();
        if (from >= segment.startOffset
                && from < segment.length
                && findInvalidEvent(segment.id, from, from + 1) == null) {
            if (ranges.size() >= MAX_RANGES) {
                turn.reply(
                        replyTo,
                        new SegmentReply.BadArgument("segment " + segment.name + " has an invalid event at offset "
                                + from + ", but its partition already lists " + MAX_RANGES
                                + " damaged ranges; truncate the stream"));
                return;
            }
            long to = Math.min(command.end(), segment.length);
            record(new DamagedRange(segment.id, segment.name, from, to, to, false, DamagedRange.INVALID_EVENT), turn);
        }
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
    }

    /** Returns the invalid events of a segment at the offsets that they will have once it is merged into another. */
    List<DamagedRange> invalidEventsAfterMerge(Segment source, Segment target) {
        long shift = target.length - source.startOffset;
        return overlapping(source.id, 0, Long.MAX_VALUE).stream()
                .filter(DamagedRange::isInvalidEvent)
                .map(range -> new DamagedRange(
                        target.id,
                        target.name,
                        range.from() + shift,
                        range.to() + shift,
                        range.resumeOffset() + shift,
                        range.skipped(),
                        range.cause()))
                .toList();
    }

    void clearInvalidEvents(
            Segment segment,
            SegmentCommand.ClearInvalidEvents command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        for (DamagedRange range : overlapping(segment.id, 0, Long.MAX_VALUE)) {
            if (range.isInvalidEvent()) {
                new TierRecord.DamageCleared(segment.id, range.from(), range.to()).logTo(turn);
            }
        }
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
    }

    void skip(
            Segment segment,
            SegmentCommand.SkipDamage command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        DamagedRange range = ranges.get(new Key(segment.id, command.from()));
        if (range == null || range.to() != command.to()) {
            turn.reply(
                    replyTo,
                    new SegmentReply.BadArgument("segment " + segment.name + " has no damaged range from "
                            + command.from() + " to " + command.to() + "; list the ranges again"));
            return;
        }
        if (!range.skipped()) {
            new TierRecord.DamageRecorded(range.asSkipped()).logTo(turn);
        }
        turn.reply(replyTo, SegmentReply.Ok.INSTANCE);
    }

    /**
     * Adds a range, overwriting any overlap. Like {@link #remove}, called only to apply a record or restore a snapshot.
     */
    void put(DamagedRange range) {
        remove(range.segmentId(), range.from(), range.to());
        ranges.put(new Key(range.segmentId(), range.from()), range);
        cachedList = null;
    }

    void remove(long segment, long from, long to) {
        for (DamagedRange range : overlapping(segment, from, to)) {
            ranges.remove(new Key(segment, range.from()));
            cachedList = null;
            if (range.from() < from) {
                put(range.withOffsets(range.from(), from));
            }
            if (range.to() > to) {
                put(range.withOffsets(to, range.to()));
            }
        }
    }

    List<DamagedRange> overlapping(long segment, long from, long to) {
        if (ranges.isEmpty()) {
            return List.of();
        }
        Key start = new Key(segment, from);
        return ranges
                .subMap(Objects.requireNonNullElse(ranges.floorKey(start), start), new Key(segment, to))
                .values()
                .stream()
                .filter(range -> range.segmentId() == segment && range.to() > from)
                .toList();
    }
}
