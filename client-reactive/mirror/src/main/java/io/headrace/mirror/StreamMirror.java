/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RecreatedException;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.mirror.ByteRange;
import io.headrace.client.spi.mirror.ByteRangeReader;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.client.spi.mirror.MirrorTarget;
import io.headrace.client.spi.mirror.StreamEpoch;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.EventFrames;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies one stream by repeatedly comparing source and target and executing the next step. Steps run one at a time.
 * Confined to the event loop.
 */
final class StreamMirror {
    /** The number of trailing bytes compared per segment to verify that source and target hold the same stream. */
    private static final int VERIFIED_TAIL_BYTES = 64 << 10;

    private final StreamName stream;
    private final MirrorSource source;
    private final MirrorTarget target;
    private final ByteBudget budget;
    private final MirrorListener listener;
    private final boolean keepsOpen;

    /** The cached target state, or null if it must be fetched. */
    private @Nullable TargetSnapshot cachedState;

    /**
     * The latest fetch of the target state. A sync pass and a step share an in-flight fetch, because a second response
     * could overwrite state that the step has since updated.
     */
    private @Nullable Future<TargetSnapshot> stateFetch;

    /** The identity of the source stream that {@link #cachedState} was compared with. */
    private @Nullable StreamIdentity sourceIdentity;

    private long missing;

    StreamMirror(
            StreamName stream,
            MirrorSource source,
            MirrorTarget target,
            ByteBudget budget,
            MirrorListener listener,
            boolean keepsOpen) {
        this.keepsOpen = keepsOpen;
        this.stream = stream;
        this.source = source;
        this.target = target;
        this.budget = budget;
        this.listener = listener;
    }

    StreamName stream() {
        return stream;
    }

    /** Returns the cached target state, or null before the first step and after a failure. */
    @Nullable
    TargetSnapshot cachedState() {
        return cachedState;
    }

    /** Executes the next step. Returns true if the target has then caught up with the source as of this call. */
    Future<Boolean> step() {
        return pollSource().compose(snapshot -> {
            missing = cachedState == null ? 0 : cachedState.missingBytes(snapshot);
            return step(snapshot);
        });
    }

    /** Returns the number of uncopied bytes in the current segments, as of the last poll. */
    long missingBytes() {
        return missing;
    }

    /** Executes the next step towards a previously captured snapshot. */
    Future<Boolean> step(SourceSnapshot snapshot) {
        return targetState()
                .compose(state -> execute(state, SyncStep.next(state, snapshot)))
                .onFailure(cause -> cachedState = null);
    }

    /** Copies all data up to the snapshot, but no newer data. */
    Future<Void> catchUp(SourceSnapshot snapshot) {
        return AsyncRepeater.until(() -> step(snapshot));
    }

    /**
     * Captures the source state, creating the target stream if necessary. Fails with {@link NotFoundException} if the
     * source stream was deleted or recreated; the next call starts copying a recreated stream.
     */
    Future<SourceSnapshot> pollSource() {
        return targetState()
                .compose(state -> state.isSealed() ? verifyStillSealed() : pollSource(state))
                .onFailure(cause -> cachedState = null);
    }

    private Future<Void> verifyNotRecreated() {
        return source.identity(stream)
                .compose(identity -> identity.equals(sourceIdentity)
                        ? Future.succeededFuture()
                        : Future.failedFuture(new RecreatedException(stream)));
    }

    /** Fails because the source lacks state that the target has: the stream was deleted, recreated or rolled back. */
    private Future<SourceSnapshot> failOnMissingState() {
        return verifyNotRecreated()
                .compose(same -> Future.failedFuture(divergedError(
                        "stream " + stream + " is scaled or sealed on the target but not on the source")));
    }

    private static ConflictException divergedError(String difference) {
        return new ConflictException(difference + ": the target was copied from a different source");
    }

    private Future<SourceSnapshot> verifyStillSealed() {
        return verifyNotRecreated()
                .compose(same -> source.currentSegments(stream))
                .compose(open -> open.isEmpty() || keepsOpen
                        ? Future.succeededFuture(new SourceSnapshot(Map.of(), Map.of()))
                        : failOnMissingState());
    }

    private Future<SourceSnapshot> pollSource(TargetSnapshot state) {
        return fetchBounds(state.epoch()).compose(allBounds -> {
            boolean allOpen = allBounds.size() == state.epoch().segments().size()
                    && allBounds.values().stream().noneMatch(SegmentBounds::isSealed);
            return allOpen
                    ? Future.succeededFuture(new SourceSnapshot(allBounds, Map.of()))
                    : EpochHistory.successors(source, stream, state.epoch())
                            .compose(
                                    next -> allBounds.isEmpty()
                                                    && next.values().stream().allMatch(List::isEmpty)
                                            ? failOnMissingState()
                                            : Future.succeededFuture(new SourceSnapshot(allBounds, next)),
                                    cause -> cause instanceof NotFoundException
                                            ? failOnMissingState()
                                            : Future.failedFuture(cause));
        });
    }

    private Future<Map<Long, SegmentBounds>> fetchBounds(StreamEpoch epoch) {
        return fetchBounds(source, epoch.segments());
    }

    private Future<Map<Long, SegmentBounds>> fetchBounds(MirrorSource side, List<StreamSegment> segments) {
        Map<Long, SegmentBounds> found = new TreeMap<>();
        return Future.all(segments.stream()
                        .map(segment -> side.bounds(stream, segment.id())
                                .onSuccess(bounds -> bounds.ifPresent(value -> found.put(segment.id(), value))))
                        .toList())
                .map(found);
    }

    private Future<TargetSnapshot> targetState() {
        TargetSnapshot state = cachedState;
        if (state != null) {
            return Future.succeededFuture(state);
        }
        Future<TargetSnapshot> fetch = stateFetch;
        if (fetch == null || fetch.isComplete()) {
            fetch = target.epoch(stream)
                    .compose(epoch -> source.identity(stream).compose(identity -> {
                        sourceIdentity = identity;
                        return epoch.isPresent() ? resume(epoch.get()) : createOnTarget();
                    }))
                    .andThen(found -> cachedState = found.result());
            stateFetch = fetch;
        }
        return fetch;
    }

    private Future<TargetSnapshot> createOnTarget() {
        return source.configuration(stream).compose(settings -> EpochHistory.epochsUpToHead(source, stream)
                .compose(history -> target.createStream(stream, settings, history)
                        .map(created -> new TargetSnapshot(history.get(history.size() - 1), Map.of()))));
    }

    private Future<TargetSnapshot> resume(int epoch) {
        return hasSameInitialSegments()
                .compose(isSameStream -> isSameStream
                        ? target.contents()
                                .currentSegments(stream)
                                .compose(current -> targetState(epoch, current))
                                .compose(state -> verifyTails(state).map(state))
                        : target.delete(stream).compose(deleted -> createOnTarget()));
    }

    /** Returns false if the target is a copy of a deleted stream. Copies have their own IDs, but the same segments. */
    private Future<Boolean> hasSameInitialSegments() {
        return source.firstSegments(stream)
                .compose(first -> target.contents().firstSegments(stream).map(copied -> ids(first)
                        .equals(ids(copied))));
    }

    private static List<Long> ids(List<StreamSegment> segments) {
        return segments.stream().map(StreamSegment::id).sorted().toList();
    }

    private Future<TargetSnapshot> targetState(int epoch, List<StreamSegment> current) {
        return fetchBounds(target.contents(), current).map(allBounds -> {
            Map<Long, Long> lengths = new TreeMap<>();
            allBounds.forEach((id, bounds) -> lengths.put(id, bounds.end()));
            return new TargetSnapshot(new StreamEpoch(epoch, 0, current), lengths);
        });
    }

    private Future<Boolean> execute(TargetSnapshot state, SyncStep step) {
        if (step instanceof SyncStep.Copy copy) {
            // Wait for all copies, even after a failure, so that none is in flight when the next step starts.
            return Future.join(copy.missing().stream().map(this::copy).toList()).map(ends -> {
                TargetSnapshot next = state;
                boolean isCaughtUp = copy.isCaughtUp();
                for (int i = 0; i < copy.missing().size(); i++) {
                    ByteRange range = copy.missing().get(i);
                    long end = ends.resultAt(i);
                    next = next.withLength(range.segment(), end);
                    isCaughtUp &= end == range.to();
                }
                cachedState = next;
                return isCaughtUp;
            });
        }
        if (step instanceof SyncStep.Skip skip) {
            return target.skip(stream, skip.segment(), skip.to()).map(done -> {
                long length = state.lengths().getOrDefault(skip.segment(), 0L);
                if (length > 0) {
                    listener.onDataLost(stream, skip.to() - length);
                }
                cachedState = state.withLength(skip.segment(), skip.to());
                return false;
            });
        }
        if (step instanceof SyncStep.Advance advance) {
            return EpochHistory.withCreationTime(source, stream, advance.next())
                    .compose(next -> target.advance(stream, next).map(done -> {
                        cachedState = state.advanceTo(next);
                        return false;
                    }));
        }
        if (step instanceof SyncStep.Seal && keepsOpen) {
            return Future.succeededFuture(true);
        }
        if (step instanceof SyncStep.Seal) {
            return target.seal(stream).map(done -> {
                cachedState = new TargetSnapshot(new StreamEpoch(state.epoch().number(), 0, List.of()), Map.of());
                return true;
            });
        }
        return Future.succeededFuture(((SyncStep.Idle) step).isCaughtUp());
    }

    private Future<Long> copy(ByteRange range) {
        return withinBudget(
                        Math.min(range.bytes(), EventFrames.MAX_EVENT),
                        () -> target.append(stream, range, reader(source, range.segment())))
                .onSuccess(end -> listener.onCopied(end - range.from()));
    }

    private <T> Future<T> withinBudget(long bytes, Supplier<Future<T>> call) {
        Promise<Void> granted = Promise.promise();
        budget.reserve(bytes, granted::complete);
        return granted.future().compose(ignored -> call.get()).onComplete(ignored -> budget.release(bytes));
    }

    private ByteRangeReader reader(MirrorSource side, long segment) {
        return (from, maxBytes) -> side.read(stream, segment, from, maxBytes);
    }

    /** Fails with {@link ConflictException} unless the last bytes of each target segment match the source. */
    Future<Void> verifyTails() {
        TargetSnapshot state = cachedState;
        return state == null
                ? Future.failedFuture(
                        new ConflictException("stream " + stream + " has not been fully copied to the target"))
                : verifyTails(state);
    }

    /**
     * Compares the last bytes of each segment. IDs and lengths are insufficient: a source restored from an older backup
     * has the same IDs and soon reaches the same lengths.
     */
    private Future<Void> verifyTails(TargetSnapshot state) {
        List<StreamSegment> segments = state.epoch().segments();
        return fetchBounds(source, segments).compose(sourceBounds -> fetchBounds(target.contents(), segments)
                .compose(targetBounds -> BoundedFanOut.forEach(segments, segment -> {
                    SegmentBounds original = sourceBounds.get(segment.id());
                    SegmentBounds copy = targetBounds.get(segment.id());
                    return original == null || copy == null
                            ? Future.succeededFuture()
                            : verifyTail(segment.id(), original, copy);
                })));
    }

    private Future<Void> verifyTail(long segment, SegmentBounds original, SegmentBounds copy) {
        long to = Math.min(original.end(), copy.end());
        long from = Math.max(to - VERIFIED_TAIL_BYTES, Math.max(original.start(), copy.start()));
        if (from >= to) {
            return Future.succeededFuture();
        }
        return withinBudget(2 * (to - from), () -> reader(source, segment)
                        .readAll(from, to)
                        .compose(sourceBytes -> reader(target.contents(), segment)
                                .readAll(from, to)
                                .map(sourceBytes::equals)))
                .compose(isSame -> isSame
                        ? Future.succeededFuture()
                        : Future.failedFuture(divergedError("last bytes of segment " + SegmentName.shortName(segment)
                                + " in stream " + stream + " differ between source and target")));
    }

    /** Returns the source's mark, if set. Only single-segment streams can have a mark. */
    Future<Optional<Long>> mark() {
        return targetState()
                .compose(state -> state.epoch().segments().size() == 1
                        ? source.mark(stream, state.epoch().segments().get(0).id())
                                .map(mark -> mark == Long.MIN_VALUE ? Optional.<Long>empty() : Optional.of(mark))
                                // The segment may have been deleted even though the stream still exists.
                                .recover(cause -> cause instanceof NotFoundException
                                        ? Future.succeededFuture(Optional.empty())
                                        : Future.failedFuture(cause))
                        : Future.succeededFuture(Optional.empty()));
    }
}
