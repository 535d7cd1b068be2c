/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.client.Administration;
import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.EventFilter;
import io.headrace.formats.ReadRequest;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the stream cut before the last events of a stream, by merging its segments backwards in order of receive time.
 * Events can only be decoded forwards, so a segment is scanned in pieces that start at entries of its time index, and
 * only when it has the newest remaining data. Steps run one after another on the client's event loops.
 */
final class LastEventsSearch {
    /** After scanning this much, the search settles for the events that it has found. */
    private static final long MAX_SCANNED_BYTES = 64 << 20;

    /** The least that a scan counts for, which limits the number of requests. */
    private static final long MIN_SCAN_COST = 32 << 10;

    private static final long FIRST_PIECE_BYTES = 4 << 10;
    private static final long MAX_PIECE_BYTES = 1 << 20;

    private record Candidate(long offset, Instant time) {}

    private static final class SegmentScan {
        final SegmentRange range;

        /** Scanned events that have not been selected, newest first. */
        final Deque<Candidate> candidates = new ArrayDeque<>();

        long selectedFrom;
        long scannedFrom;
        long pieceBytes = FIRST_PIECE_BYTES;

        /** The receive time of the byte before {@link #scannedFrom}. */
        Instant unscannedTime = Instant.EPOCH;

        SegmentScan(SegmentRange range) {
            this.range = range;
            selectedFrom = range.toOffset();
            scannedFrom = range.toOffset();
        }

        long id() {
            return range.segmentId();
        }

        boolean hasUnscanned() {
            return scannedFrom > range.fromOffset();
        }

        Instant time() {
            return candidates.isEmpty() ? unscannedTime : candidates.element().time;
        }
    }

    private final Administration admin;
    private final EventReader<byte[]> reader;
    private final EventFilter filter;
    private final StreamName stream;
    private final StreamCut tail;

    /** In ascending order of segment ID. */
    private final List<SegmentScan> scans = new ArrayList<>();

    /** At equal times, successors come first because they have higher IDs. */
    private final Queue<SegmentScan> newestFirst = new PriorityQueue<>(Comparator.comparing(SegmentScan::time)
            .thenComparingLong(SegmentScan::id)
            .reversed());

    /** The selected events, oldest first. Consecutive ones in a segment share a range. */
    private final Deque<SegmentRange> selected = new ArrayDeque<>();

    private int missing;
    private long scannedBytes;

    /** @param reader starts at the head of the stream */
    LastEventsSearch(Administration admin, EventReader<byte[]> reader, ReadRequest request, StreamCut tail) {
        this.admin = admin;
        this.reader = reader;
        this.filter = request.filter();
        this.stream = request.stream();
        this.tail = tail;
        this.missing = request.last();
    }

    /** Emits the cut. May be subscribed only once. */
    Single<StreamCut> run() {
        return reader.until(tail)
                .ranges()
                .doOnNext(range -> scans.add(new SegmentScan(range)))
                .ignoreElements()
                .andThen(Completable.defer(() -> lookUpTimes(scans)))
                .doOnComplete(() -> scans.forEach(this::enqueue))
                .andThen(Completable.defer(this::step).repeatUntil(newestFirst::isEmpty))
                .andThen(Single.defer(this::toCut));
    }

    /** Returns the ranges that follow the emitted cut in order of receive time, up to the first one in a later epoch. */
    List<SegmentRange> rangesAfter(StreamCut cut) {
        return selected.stream()
                .takeWhile(range -> cut.offsets().containsKey(range.segmentId()))
                .toList();
    }

    private void enqueue(SegmentScan scan) {
        if (scan.hasUnscanned() || !scan.candidates.isEmpty()) {
            newestFirst.add(scan);
        }
    }

    private Completable lookUpTimes(List<SegmentScan> segments) {
        Map<Long, Long> offsets = segments.stream()
                .filter(SegmentScan::hasUnscanned)
                .collect(Collectors.toMap(SegmentScan::id, scan -> scan.scannedFrom - 1));
        return offsets.isEmpty()
                ? Completable.complete()
                : admin.timesOf(new StreamCut(stream, offsets))
                        .doOnSuccess(times -> segments.forEach(
                                scan -> scan.unscannedTime = times.getOrDefault(scan.id(), Instant.EPOCH)))
                        .ignoreElement();
    }

    /** Selects the newest remaining event, scans the piece that contains it, or ends the search. */
    private Completable step() {
        SegmentScan scan = newestFirst.poll();
        if (scan == null || missing == 0 || (scan.candidates.isEmpty() && scannedBytes >= MAX_SCANNED_BYTES)) {
            newestFirst.clear();
        } else if (scan.candidates.isEmpty()) {
            return pieceStart(scan, scan.pieceBytes)
                    .flatMapCompletable(start -> scanPiece(scan, start))
                    .doOnComplete(() -> enqueue(scan));
        } else {
            boolean extendsRange = !selected.isEmpty() && selected.getFirst().segmentId() == scan.id();
            long end = extendsRange ? selected.removeFirst().toOffset() : scan.selectedFrom;
            scan.selectedFrom = scan.candidates.remove().offset;
            selected.addFirst(new SegmentRange(stream, scan.id(), scan.selectedFrom, end));
            missing--;
            enqueue(scan);
        }
        return Completable.complete();
    }

    /** Finds an event boundary before the scanned part, looking further back until the index has one. */
    private Single<Long> pieceStart(SegmentScan scan, long distance) {
        long offset = scan.scannedFrom - distance;
        if (offset <= scan.range.fromOffset()) {
            return Single.just(scan.range.fromOffset());
        }
        return admin.eventsFrom(stream, Map.of(scan.id(), offset)).flatMap(boundaries -> {
            long start = boundaries.getOrDefault(scan.id(), Long.MAX_VALUE);
            return start < scan.scannedFrom ? Single.just(start) : pieceStart(scan, 2 * distance);
        });
    }

    private Completable scanPiece(SegmentScan scan, long start) {
        SegmentRange piece = new SegmentRange(stream, scan.id(), start, scan.scannedFrom);
        scannedBytes += Math.max(MIN_SCAN_COST, piece.length());
        scan.scannedFrom = start;
        scan.pieceBytes = Math.min(MAX_PIECE_BYTES, 4 * scan.pieceBytes);
        return reader.events(piece)
                .filter(this::counts)
                .map(Event::pointer)
                .takeLast(missing)
                .toList()
                .flatMap(pointers -> ReceiveTimeLookup.of(admin, stream, pointers)
                        .doOnSuccess(times -> pointers.forEach(pointer -> scan.candidates.addFirst(
                                new Candidate(pointer.offset(), times.getOrDefault(pointer, Instant.EPOCH))))))
                .flatMapCompletable(times -> lookUpTimes(List.of(scan)));
    }

    /** The key and headers of a large event are unknown until it is fetched, so it does not count under a filter. */
    private boolean counts(Event<byte[]> event) {
        return filter.acceptsAll() || ((event.hasValue() || event.isTombstone()) && filter.test(event));
    }

    /** Cuts the last epoch in which no segment with a selected event was sealed. Later segments have only newer events. */
    private Single<StreamCut> toCut() {
        return Flowable.fromIterable(scans)
                .filter(scan -> scan.selectedFrom < scan.range.toOffset()
                        && !tail.offsets().containsKey(scan.id()))
                .concatMapSingle(scan -> admin.successors(stream, scan.id()))
                .concatMapIterable(successors -> successors)
                .map(successor -> SegmentName.epochOf(successor.segment().id()) - 1)
                .reduce(Math::min)
                .flatMapSingle(epoch -> Single.zip(
                        admin.segments(stream, epoch),
                        admin.head(stream),
                        (segments, head) -> retainedIds(epoch, segments, head)))
                .defaultIfEmpty(tail.offsets().keySet())
                .map(ids -> scans.stream()
                        .filter(scan -> ids.contains(scan.id()))
                        .collect(Collectors.toMap(SegmentScan::id, scan -> scan.selectedFrom)))
                .map(offsets -> offsets.isEmpty() ? tail : new StreamCut(stream, offsets));
    }

    /** Returns the IDs of an epoch's segments, with those of the head in place of deleted ones. */
    private Set<Long> retainedIds(int epoch, List<StreamSegment> segments, StreamCut head) {
        Set<Integer> numbers = segments.stream()
                .map(segment -> SegmentName.numberOf(segment.id()))
                .collect(Collectors.toSet());
        // A transaction commit can recreate a segment under the same number, so the newest ID wins.
        Map<Integer, Long> ids = new HashMap<>();
        for (SegmentScan scan : scans) {
            int number = SegmentName.numberOf(scan.id());
            if (SegmentName.epochOf(scan.id()) <= epoch
                    ? numbers.contains(number)
                    : head.offsets().containsKey(scan.id())) {
                ids.put(number, scan.id());
            }
        }
        return Set.copyOf(ids.values());
    }
}
