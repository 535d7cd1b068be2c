/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.client.Administration;
import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.ProtocolException;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.SearchProgress;
import io.headrace.formats.StreamCursor;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Maybe;
import io.reactivex.rxjava3.core.Single;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Finds the stream cut before the last events of a stream, by merging its segments backwards in order of receive time.
 * Events can only be decoded forwards, so a segment is scanned in pieces that start at entries of its time index, and
 * only when it has the newest remaining data. Steps run one after another on the client's event loops.
 */
final class LastEventsSearch {
    /** After scanning this much, the search stops and reports how to continue. */
    private static final long MAX_SCANNED_BYTES = 64 << 20;

    /** The least that a scan counts for, which limits the number of requests. */
    private static final long MIN_SCAN_COST = 32 << 10;

    private static final long FIRST_PIECE_BYTES = 4 << 10;
    private static final long MAX_PIECE_BYTES = 1 << 20;

    private record Candidate(EventPointer pointer, Instant time) {}

    private static final class SegmentScan {
        final SegmentRange range;

        /** Scanned events that have not been selected, newest first. */
        final Deque<Candidate> candidates = new ArrayDeque<>();

        long selectedFrom;
        long scannedFrom;
        long pieceBytes = FIRST_PIECE_BYTES;

        /** The receive time of the byte before {@link #scannedFrom}. */
        Instant unscannedTime = Instant.EPOCH;

        SegmentScan(SegmentRange range, SearchProgress progress) {
            this.range = range;
            selectedFrom = offsetIn(progress.selected());
            scannedFrom = Math.min(selectedFrom, offsetIn(progress.searched()));
        }

        private long offsetIn(Map<Long, Long> offsets) {
            return Math.max(range.fromOffset(), Math.min(range.toOffset(), offsets.getOrDefault(id(), Long.MAX_VALUE)));
        }

        /** Returns the offset from which all matching events have been selected. */
        long searchedFrom() {
            Candidate newest = candidates.peek();
            return newest == null ? scannedFrom : newest.pointer.offset() + newest.pointer.length();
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
    private final ReadRequest request;
    private final SearchProgress progress;
    private final Function<Event<byte[]>, Single<Event<byte[]>>> metadataFetcher;
    private final LongFunction<Single<Boolean>> meter;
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
    private boolean mayScan = true;
    private boolean isStopped;

    /**
     * @param reader starts at the head of the stream
     * @param tail the current end of the stream
     * @param metadataFetcher fetches the key and headers of a large event
     * @param meter see {@link ScanMeter#charge}
     */
    LastEventsSearch(
            Administration admin,
            EventReader<byte[]> reader,
            ReadRequest request,
            StreamCut tail,
            Function<Event<byte[]>, Single<Event<byte[]>>> metadataFetcher,
            LongFunction<Single<Boolean>> meter) {
        this.admin = admin;
        this.reader = reader;
        this.request = request;
        this.progress = Objects.requireNonNullElse(request.progress(), new SearchProgress(tail, Map.of(), Map.of()));
        this.metadataFetcher = metadataFetcher;
        this.meter = meter;
        this.stream = request.stream();
        this.tail = tail;
        this.missing = request.last();
    }

    /** May be subscribed only once. */
    Single<ReadStart> run() {
        // The reader checks a search that began in another history.
        if (progress.tail().history().equals(tail.history())
                && StreamCursor.of(progress.tail()).isBeyond(StreamCursor.of(tail))) {
            return Single.error(ReadPositionFormat.invalidPosition("is beyond the end of stream " + stream));
        }
        return reader.until(progress.tail())
                .ranges()
                .doOnNext(range -> scans.add(new SegmentScan(range, progress)))
                .ignoreElements()
                .andThen(Completable.defer(() -> lookUpTimes(scans)))
                .doOnComplete(() -> scans.forEach(this::enqueue))
                .andThen(Completable.defer(this::step).repeatUntil(newestFirst::isEmpty))
                .andThen(Single.defer(this::outcome))
                .onErrorResumeNext(cause -> Single.error(
                        cause instanceof ProtocolException && request.progress() != null
                                ? ReadPositionFormat.invalidPosition("is not at the start of an event")
                                : cause));
    }

    private Single<ReadStart> outcome() {
        if (isStopped) {
            SearchProgress reached = new SearchProgress(
                    progress.tail(), movedOffsets(SegmentScan::searchedFrom), movedOffsets(scan -> scan.selectedFrom));
            return Single.just(new ReadStart.SearchStopped(request.continueSearch(missing, reached)));
        }
        return toCut().map(start -> new ReadStart.PageBounds(ReadFrom.cut(start), tail, rangesAfter(start)));
    }

    private Map<Long, Long> movedOffsets(ToLongFunction<SegmentScan> offset) {
        return scans.stream()
                .filter(scan -> offset.applyAsLong(scan) < scan.range.toOffset())
                .collect(Collectors.toMap(SegmentScan::id, offset::applyAsLong));
    }

    /** Returns the ranges that follow the start cut in order of receive time, up to the first one in a later epoch. */
    private List<SegmentRange> rangesAfter(StreamCut cut) {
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
        if (scan == null || missing == 0 || (scan.candidates.isEmpty() && !mayScan)) {
            isStopped = scan != null && missing > 0;
            newestFirst.clear();
        } else if (scan.candidates.isEmpty()) {
            SegmentRange unscanned = new SegmentRange(stream, scan.id(), scan.range.fromOffset(), scan.scannedFrom);
            return EventBoundaryVerifier.boundaryIn(admin, unscanned, scan.pieceBytes)
                    .flatMapCompletable(start -> scanPiece(scan, start))
                    .doOnComplete(() -> enqueue(scan));
        } else {
            boolean extendsRange = !selected.isEmpty() && selected.getFirst().segmentId() == scan.id();
            long end = extendsRange ? selected.removeFirst().toOffset() : scan.selectedFrom;
            scan.selectedFrom = scan.candidates.remove().pointer.offset();
            selected.addFirst(new SegmentRange(stream, scan.id(), scan.selectedFrom, end));
            missing--;
            enqueue(scan);
        }
        return Completable.complete();
    }

    private Completable scanPiece(SegmentScan scan, long start) {
        SegmentRange piece = new SegmentRange(stream, scan.id(), start, scan.scannedFrom);
        scannedBytes += Math.max(MIN_SCAN_COST, piece.length());
        scan.scannedFrom = start;
        scan.pieceBytes = Math.min(MAX_PIECE_BYTES, 4 * scan.pieceBytes);
        return reader.events(piece)
                .concatMapMaybe(this::withMetadata, 1)
                .filter(request.filter()::test)
                .map(Event::pointer)
                .takeLast(missing)
                .toList()
                .flatMap(pointers -> ReceiveTimeLookup.of(admin, stream, pointers)
                        .doOnSuccess(times -> pointers.forEach(pointer -> scan.candidates.addFirst(
                                new Candidate(pointer, times.getOrDefault(pointer, Instant.EPOCH))))))
                .flatMap(times -> meter.apply(piece.length()))
                .doOnSuccess(isAllowed -> mayScan = isAllowed && scannedBytes < MAX_SCANNED_BYTES)
                .flatMapCompletable(isAllowed -> lookUpTimes(List.of(scan)));
    }

    /** The key and headers of a large event are unknown until it is fetched. Omits damage that an operator has skipped. */
    private Maybe<Event<byte[]>> withMetadata(Event<byte[]> event) {
        return request.filter().acceptsAll() || event.hasValue() || event.isTombstone()
                ? Maybe.just(event)
                : metadataFetcher
                        .apply(event)
                        .onErrorComplete(
                                cause -> cause instanceof DamagedDataException damage && damage.resumeOffset() >= 0);
    }

    /** Cuts the last epoch in which no segment with a selected event was sealed. Later segments have only newer events. */
    private Single<StreamCut> toCut() {
        return Flowable.fromIterable(scans)
                .filter(scan -> scan.selectedFrom < scan.range.toOffset()
                        && !progress.tail().offsets().containsKey(scan.id()))
                .concatMapSingle(scan -> admin.successors(stream, scan.id()))
                .concatMapIterable(successors -> successors)
                .map(successor -> SegmentName.epochOf(successor.segment().id()) - 1)
                .reduce(Math::min)
                .flatMapSingle(epoch -> Single.zip(
                        admin.segments(stream, epoch),
                        admin.head(stream),
                        (segments, head) -> retainedIds(epoch, segments, head)))
                .defaultIfEmpty(progress.tail().offsets().keySet())
                .map(ids -> scans.stream()
                        .filter(scan -> ids.contains(scan.id()))
                        .collect(Collectors.toMap(SegmentScan::id, scan -> scan.selectedFrom)))
                .map(offsets -> offsets.isEmpty() ? progress.tail() : new StreamCut(stream, offsets))
                .map(start -> start.withHistory(tail.history()));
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
