/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.Administration;
import io.headrace.client.CombinedStream;
import io.headrace.client.DamagedDataException;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Flowable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Compares a scope's combined stream with its sources. In each source, the origins of the copies must be contiguous, and end where
 * the source ends. Later appends therefore do not hide a difference, and may continue during the comparison. It reads the whole
 * combined stream, but no source, so the caller supplies the damaged ranges. An event that is damaged on both sides is no difference.
 * Its methods block.
 */
final class CombinedStreamVerifier {
    private static final int CONCURRENT_CALLS = 64;

    enum Kind {
        NOT_COPIED("missing in the combined stream"),
        NOT_IN_SOURCE("only in the combined stream"),
        DAMAGED_IN_SOURCE("damaged in the source"),
        /** This is normal after a deletion, which leaves no trace. */
        NO_SOURCE("stream was deleted or lost");

        final String description;

        Kind(String description) {
            this.description = description;
        }
    }

    /** The events from an offset of a source's segment up to another, exclusive. */
    record Difference(String segment, long from, long to, Kind kind) {
        @Override
        public String toString() {
            return "the events at offsets " + from + " to " + to + " of " + segment + " are " + kind.description;
        }
    }

    /**
     * @param differences ordered by segment, without those of {@code absent}
     * @param absent the copies whose stream does not exist
     * @param unchecked the number of sources that have events but no copies, which the combined stream's truncation may explain
     */
    record Result(long copies, List<Difference> differences, List<Difference> absent, long unchecked) {
        /** Describes what the comparison cannot decide. */
        List<String> notes(String scope) {
            List<String> notes = new ArrayList<>();
            if (!absent.isEmpty()) {
                notes.add("streams that have copies but were deleted or lost: " + absent.size()
                        + "; list them with: headrace scope verify --all " + scope);
            }
            if (unchecked > 0) {
                notes.add("streams of " + scope
                        + " that cannot be compared, because the combined stream is truncated and has no copies of them: "
                        + unchecked);
            }
            return notes;
        }
    }

    /** The offsets of a segment from one up to another, exclusive. */
    record Range(long from, long to) {
        boolean overlaps(long otherFrom, long otherTo) {
            return from < otherTo && otherFrom < to;
        }

        /** Returns the parts that are in none of the holes, which must be ordered by their start. */
        List<Range> without(List<Range> holes) {
            List<Range> parts = new ArrayList<>();
            long start = from;
            for (Range hole : holes) {
                if (hole.overlaps(start, to)) {
                    if (start < hole.from) {
                        parts.add(new Range(start, hole.from));
                    }
                    start = hole.to;
                }
            }
            if (start < to) {
                parts.add(new Range(start, to));
            }
            return parts;
        }
    }

    /** The offsets of a source that the copies read so far cover. */
    private static final class Coverage {
        final long from;
        long to;

        /** The offsets without copies, in order. Most sources have none. */
        List<Range> gaps = List.of();

        Coverage(long from) {
            this.from = from;
            this.to = from;
        }

        void skipTo(long offset) {
            if (offset > to) {
                gaps = gaps.isEmpty() ? new ArrayList<>() : gaps;
                gaps.add(new Range(to, offset));
                to = offset;
            }
        }

        /** Drops the offsets from the given one on, and returns those that had copies. */
        List<Range> cutAt(long offset) {
            if (offset >= to) {
                return List.of();
            }
            List<Range> dropped = List.of(new Range(offset, to));
            List<Range> copied = dropped.get(0).without(gaps);
            gaps = gaps.stream()
                    .flatMap(gap -> gap.without(dropped).stream())
                    .collect(Collectors.toCollection(ArrayList::new));
            to = offset;
            return copied;
        }
    }

    private final HeadraceClient client;
    private final Administration admin;
    private final StreamName combined;
    private final Map<String, List<Range>> damage;
    private final Map<String, Coverage> covered = new HashMap<>();
    private final List<Difference> differences = new ArrayList<>();
    private final List<Difference> absent = new ArrayList<>();

    /** The copies whose originals are damaged, by source segment. */
    private final Map<String, List<Range>> orphanedCopies = new HashMap<>();

    private long copies;

    private CombinedStreamVerifier(HeadraceClient client, StreamName combined, Map<String, List<Range>> damage) {
        this.client = client;
        this.admin = client.administration();
        this.combined = combined;
        this.damage = damage;
    }

    /**
     * Returns empty if the scope has no combined stream.
     *
     * @param damage the offsets that readers fail at or skip, ordered by their start, for each qualified segment name
     */
    static Optional<Result> verify(HeadraceClient client, String scope, Map<String, List<Range>> damage) {
        return client.administration()
                .describeScope(scope)
                .blockingGet()
                .configuration()
                .combinedStream()
                .map(stream ->
                        new CombinedStreamVerifier(client, new StreamName(scope, stream.name()), damage).compare());
    }

    private Result compare() {
        // An event and its copy are stored atomically, so the combined stream must then cover at least these lengths.
        Map<String, Long> lengths = lengthsOf(admin.streams(combined.scope())
                .filter(stream -> Names.isUserName(stream.name()) && !stream.equals(combined)));
        List<StreamSegment> truncated = readCopies();
        long unchecked = 0;
        for (Map.Entry<String, Long> source : lengths.entrySet()) {
            if (!covered.containsKey(source.getKey()) && isCopiedTo(truncated, source.getKey())) {
                unchecked += Long.signum(source.getValue());
            } else {
                covered.computeIfAbsent(source.getKey(), segment -> new Coverage(0))
                        .skipTo(source.getValue());
            }
        }
        findExcessCopies(covered.keySet().stream()
                .filter(segment -> Objects.requireNonNull(covered.get(segment)).to > lengths.getOrDefault(segment, 0L))
                .toList());
        covered.forEach((segment, coverage) ->
                coverage.gaps.forEach(gap -> report(segment, gap.without(damageOf(segment)), Kind.NOT_COPIED)));
        orphanedCopies.forEach((segment, ranges) -> report(segment, ranges, Kind.DAMAGED_IN_SOURCE));
        Comparator<Difference> order = Comparator.comparing(Difference::segment).thenComparingLong(Difference::from);
        differences.sort(order);
        absent.sort(order);
        return new Result(copies, differences, absent, unchecked);
    }

    private static boolean isCopiedTo(List<StreamSegment> segments, String source) {
        double position = RoutingKeyHash.position(SegmentName.parse(source).orElseThrow().stream());
        return segments.stream().anyMatch(segment -> segment.low() <= position && position < segment.high());
    }

    private List<Range> damageOf(String segment) {
        return damage.getOrDefault(segment, List.of());
    }

    private void report(String segment, List<Range> ranges, Kind kind) {
        ranges.forEach(range -> differences.add(new Difference(segment, range.from, range.to, kind)));
    }

    /** Returns the segments of the combined stream that are truncated. */
    private List<StreamSegment> readCopies() {
        Map<Long, Long> head = admin.head(combined).blockingGet().offsets();
        List<StreamSegment> truncated = new ArrayList<>();
        for (StreamSegment segment : admin.segments(combined, 0).blockingGet()) {
            long start = head.getOrDefault(segment.id(), 0L);
            long end = admin.segmentLength(combined, segment.id()).blockingGet();
            if (start > 0) {
                truncated.add(segment);
            }
            for (long offset = start; offset < end; ) {
                offset = readCopies(new SegmentRange(combined, segment.id(), offset, end), start > 0);
            }
        }
        return truncated;
    }

    /** Reads up to the first damage that no operator has skipped, and returns the offset at which to continue. */
    private long readCopies(SegmentRange range, boolean isTruncated) {
        try {
            client.reader(combined, Serializers.bytes())
                    .events(range)
                    .blockingForEach(
                            copy -> CombinedStream.originOf(copy).ifPresent(origin -> add(origin, isTruncated)));
            return range.toOffset();
        } catch (DamagedDataException e) {
            return damageOf(e.segment()).stream()
                    .filter(known -> known.overlaps(Math.max(e.fromOffset(), range.fromOffset()), e.toOffset()))
                    .findFirst()
                    .orElseThrow(() -> e)
                    .to;
        }
    }

    private void add(EventPointer origin, boolean isTruncated) {
        copies++;
        String segment = origin.segment();
        long end = origin.offset() + origin.length();
        Coverage coverage = covered.computeIfAbsent(segment, name -> new Coverage(isTruncated ? origin.offset() : 0));
        report(segment, coverage.cutAt(origin.offset()), Kind.NOT_IN_SOURCE);
        coverage.skipTo(origin.offset());
        coverage.to = end;
        if (damageOf(segment).stream().anyMatch(range -> range.overlaps(origin.offset(), end))) {
            List<Range> ranges = orphanedCopies.computeIfAbsent(segment, name -> new ArrayList<>());
            boolean isAdjacent = !ranges.isEmpty() && ranges.get(ranges.size() - 1).to == origin.offset();
            ranges.add(new Range(isAdjacent ? ranges.remove(ranges.size() - 1).from : origin.offset(), end));
        }
    }

    /** Reads the lengths again, because these sources may have been created or written since the first time. */
    private void findExcessCopies(List<String> segments) {
        Map<String, Long> lengths = lengthsOf(Flowable.fromIterable(segments)
                .map(segment -> SegmentName.parse(segment).orElseThrow())
                .map(segment -> new StreamName(segment.scope(), segment.stream())));
        for (String segment : segments) {
            Coverage coverage = Objects.requireNonNull(covered.get(segment));
            Long length = lengths.get(segment);
            if (length == null) {
                absent.add(new Difference(segment, coverage.from, coverage.to, Kind.NO_SOURCE));
            } else {
                report(segment, coverage.cutAt(length), Kind.NOT_IN_SOURCE);
            }
        }
    }

    /** Returns the length of each stream's only segment, by its qualified name. Omits streams that do not exist. */
    private Map<String, Long> lengthsOf(Flowable<StreamName> sources) {
        return sources.flatMapMaybe(
                        stream -> admin.segments(stream, 0)
                                .map(segments -> segments.get(0).id())
                                .flatMap(id -> admin.segmentLength(stream, id)
                                        .map(length -> Map.entry(
                                                SegmentName.of(stream.scope(), stream.name(), id)
                                                        .qualified(),
                                                length)))
                                .onErrorComplete(NotFoundException.class::isInstance),
                        false,
                        CONCURRENT_CALLS)
                .toMap(Map.Entry::getKey, Map.Entry::getValue)
                .blockingGet();
    }
}
