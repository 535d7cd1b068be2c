/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.Administration;
import io.headrace.client.CombinedStream;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Flowable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Compares a scope's combined stream with its sources. In each source, the origins of the copies must be contiguous, and end where
 * the source ends. Later appends therefore do not hide a difference, and may continue during the comparison. It reads the whole
 * combined stream, but no source. Its methods block.
 */
final class CombinedStreamVerifier {
    private static final int CONCURRENT_CALLS = 64;

    enum Kind {
        NOT_COPIED("missing in the combined stream"),
        NOT_IN_SOURCE("only in the combined stream"),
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

    /** The offsets of a source that the copies read so far cover. */
    private static final class Coverage {
        final long from;
        long to;

        Coverage(long from) {
            this.from = from;
            this.to = from;
        }
    }

    private final HeadraceClient client;
    private final Administration admin;
    private final StreamName combined;
    private final Map<String, Coverage> covered = new HashMap<>();
    private final List<Difference> differences = new ArrayList<>();
    private final List<Difference> absent = new ArrayList<>();
    private final Set<String> truncatedSegments = new HashSet<>();
    private long copies;

    private CombinedStreamVerifier(HeadraceClient client, StreamName combined) {
        this.client = client;
        this.admin = client.administration();
        this.combined = combined;
    }

    /** Returns empty if the scope has no combined stream. */
    static Optional<Result> verify(HeadraceClient client, String scope) {
        return client.administration()
                .describeScope(scope)
                .blockingGet()
                .configuration()
                .combinedStream()
                .map(stream -> new CombinedStreamVerifier(client, new StreamName(scope, stream.name())).compare());
    }

    private Result compare() {
        // An event and its copy are stored atomically, so the combined stream must then cover at least these lengths.
        Map<String, Long> lengths = lengthsOf(admin.streams(combined.scope())
                .filter(stream -> Names.isUserName(stream.name()) && !stream.equals(combined)));
        readCopies();
        long unchecked = 0;
        for (Map.Entry<String, Long> source : lengths.entrySet()) {
            Coverage coverage = covered.get(source.getKey());
            long copied = coverage == null ? 0 : coverage.to;
            if (coverage == null && !truncatedSegments.isEmpty()) {
                unchecked += Long.signum(source.getValue());
            } else if (copied < source.getValue()) {
                differences.add(new Difference(source.getKey(), copied, source.getValue(), Kind.NOT_COPIED));
            }
        }
        covered.entrySet().removeIf(source -> source.getValue().to <= lengths.getOrDefault(source.getKey(), 0L));
        findExcessCopies();
        Comparator<Difference> order = Comparator.comparing(Difference::segment).thenComparingLong(Difference::from);
        differences.sort(order);
        absent.sort(order);
        return new Result(copies, differences, absent, unchecked);
    }

    private void readCopies() {
        StreamCut head = admin.head(combined).blockingGet();
        head.offsets().forEach((id, offset) -> {
            if (offset > 0) {
                truncatedSegments.add(
                        SegmentName.of(combined.scope(), combined.name(), id).qualified());
            }
        });
        client.reader(combined, Serializers.bytes())
                .from(ReadFrom.cut(head))
                .until(admin.tail(combined).blockingGet())
                .events()
                .blockingForEach(copy -> CombinedStream.originOf(copy)
                        .ifPresent(origin -> add(
                                origin,
                                truncatedSegments.contains(copy.pointer().segment()))));
    }

    private void add(EventPointer origin, boolean isTruncated) {
        copies++;
        Coverage coverage =
                covered.computeIfAbsent(origin.segment(), segment -> new Coverage(isTruncated ? origin.offset() : 0));
        if (origin.offset() > coverage.to) {
            differences.add(new Difference(origin.segment(), coverage.to, origin.offset(), Kind.NOT_COPIED));
        } else if (origin.offset() < coverage.to) {
            differences.add(new Difference(origin.segment(), origin.offset(), coverage.to, Kind.NOT_IN_SOURCE));
        }
        coverage.to = origin.offset() + origin.length();
    }

    /** Reads the lengths again, because these sources may have been created or written since the first time. */
    private void findExcessCopies() {
        Map<String, Long> lengths = lengthsOf(Flowable.fromIterable(covered.keySet())
                .map(segment -> SegmentName.parse(segment).orElseThrow())
                .map(segment -> new StreamName(segment.scope(), segment.stream())));
        covered.forEach((segment, coverage) -> {
            Long length = lengths.get(segment);
            if (length == null) {
                absent.add(new Difference(segment, coverage.from, coverage.to, Kind.NO_SOURCE));
            } else if (length < coverage.to) {
                differences.add(new Difference(segment, length, coverage.to, Kind.NOT_IN_SOURCE));
            }
        });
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
