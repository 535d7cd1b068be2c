/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RecreatedException;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.ByteRangeReader;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
    private final CopyBudget budget;
    private final MirrorListener listener;
    private final ContinuityGuard continuity;

    /** Runs after each attempt to delete the copy of a stream in order to replace it. */
    private final Runnable onCopyDeleted;

    /** The number of the last listing in which the source had the stream. Maintained by {@link MirrorRegistry}. */
    long lastListing;

    /** The target state at the last call of {@link #takeChange}. */
    private @Nullable TargetSnapshot reportedState;

    /** Whether this process has called {@link #sealSource}. */
    private boolean keepsOpen;

    /** The state in which the target's segments were sealed individually, to avoid repeating that on each poll. */
    private @Nullable TargetSnapshot stateWithSealedSegments;

    /** The cached target state, or null if it must be fetched. */
    private @Nullable TargetSnapshot cachedState;

    /**
     * The latest fetch of the target state. A sync pass and a step share an in-flight fetch, because a second response
     * could overwrite state that the step has since updated.
     */
    private @Nullable Future<TargetSnapshot> stateFetch;

    /** The identity of the source stream that {@link #cachedState} was compared with. */
    private @Nullable StreamIdentity sourceIdentity;

    /** How the target was last found to be ahead of the source. Only a successful step resets this to null. */
    private @Nullable String divergence;

    private long missing;

    /** Whether this process has created the copy and has yet to catch up. Data that is skipped then was never due. */
    private boolean isInitialCopy;

    /** Replaced along with the copy, because it remembers what the target has. */
    private ProducerStateMirror producers;

    StreamMirror(
            StreamName stream,
            MirrorSource source,
            MirrorTarget target,
            CopyBudget budget,
            MirrorListener listener,
            ContinuityGuard continuity,
            Runnable onCopyDeleted) {
        this.stream = stream;
        this.source = source;
        this.target = target;
        this.budget = budget;
        this.listener = listener;
        this.continuity = continuity;
        this.onCopyDeleted = onCopyDeleted;
        this.producers = new ProducerStateMirror(stream, source, target, listener);
    }

    ProducerStateMirror producers() {
        return producers;
    }

    StreamName stream() {
        return stream;
    }

    /** Returns the cached target state, or null before the first step and after a failure. */
    @Nullable
    TargetSnapshot cachedState() {
        return cachedState;
    }

    /** Returns whether the target state is known, and differs from that at the last call. */
    boolean takeChange() {
        boolean isChanged = cachedState != null && !cachedState.equals(reportedState);
        reportedState = cachedState;
        return isChanged;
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
                .compose(state -> verifyAndExecute(state, SyncStep.next(state, snapshot)))
                .andThen(result -> {
                    if (result.succeeded()) {
                        divergence = null;
                        isInitialCopy &= !result.result();
                    }
                })
                .recover(this::recordFailure);
    }

    private <T> Future<T> recordFailure(Throwable cause) {
        cachedState = null;
        if (cause.getCause() instanceof SourceDivergedException) {
            divergence = cause.getMessage();
        }
        return Future.failedFuture(cause);
    }

    /** Describes the data that the target has and the source lacks, or returns null if none is known. */
    @Nullable
    String divergence() {
        return divergence;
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
                .recover(this::recordFailure);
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
                .compose(same -> Future.failedFuture(SourceDivergedException.conflict(
                        "stream " + stream + " is scaled or sealed on the target but not on the source")));
    }

    private Future<SourceSnapshot> verifyStillSealed() {
        return verifyNotRecreated()
                .compose(same -> source.currentSegments(stream))
                .compose(open -> open.isEmpty()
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
                        stateWithSealedSegments = null;
                        return epoch.isPresent() ? resume(epoch.get()) : createOnTarget();
                    }))
                    .andThen(found -> cachedState = found.result());
            stateFetch = fetch;
        }
        return fetch;
    }

    private Future<TargetSnapshot> createOnTarget() {
        isInitialCopy = true;
        producers = new ProducerStateMirror(stream, source, target, listener);
        return source.configuration(stream)
                .compose(settings -> EpochHistory.initialEpochs(source, stream)
                        .compose(history -> target.createStream(stream, settings, history)
                                .map(created -> new TargetSnapshot(history.get(history.size() - 1), Map.of()))));
    }

    private Future<TargetSnapshot> resume(int epoch) {
        return hasSameInitialSegments()
                .compose(isSameStream -> isSameStream ? canCatchUp(epoch) : Future.succeededFuture(false))
                .compose(canResume -> canResume
                        ? target.contents()
                                .currentSegments(stream)
                                .compose(current -> targetState(epoch, current))
                                .compose(state -> verifyTails(state).map(state))
                        : continuity
                                .verify(stream.scope())
                                .compose(checked -> target.delete(stream).andThen(ended -> onCopyDeleted.run()))
                                .compose(deleted -> createOnTarget()));
    }

    private Future<Boolean> canCatchUp(int epoch) {
        return EpochHistory.isExpired(source, stream, epoch).map(isExpired -> {
            if (isExpired) {
                listener.onWarning(
                        "events in " + stream
                                + " were truncated before they were copied, and the copy is older than the stream's history; copying the stream again");
            }
            return !isExpired;
        });
    }

    /**
     * Returns whether the copy has any data or history, and fails if the source does not continue it. Changes neither
     * side. Must not be mixed with steps on the same instance.
     */
    Future<Boolean> verifyCopy() {
        return target.epoch(stream)
                .compose(epoch -> epoch.isEmpty()
                        ? Future.succeededFuture(false)
                        : target.contents()
                                .currentSegments(stream)
                                .compose(current -> targetState(epoch.get(), current))
                                .compose(state -> state.isUnused()
                                        ? Future.succeededFuture(false)
                                        : verifyContinues(state).map(true)));
    }

    private Future<Void> verifyContinues(TargetSnapshot state) {
        return source.identity(stream)
                .compose(identity -> {
                    sourceIdentity = identity;
                    return hasSameInitialSegments();
                })
                .compose(isSameStream ->
                        isSameStream ? verifyTails(state) : Future.<Void>failedFuture(new RecreatedException(stream)))
                .compose(same ->
                        EpochHistory.isExpired(source, stream, state.epoch().number()))
                .compose(isFarAhead -> isFarAhead ? Future.succeededFuture() : verifyNextStep(state));
    }

    private Future<Void> verifyNextStep(TargetSnapshot state) {
        return (state.isSealed() ? verifyStillSealed() : pollSource(state))
                .map(snapshot -> SyncStep.next(state, snapshot))
                .mapEmpty();
    }

    /** Returns false if the target is a copy of a deleted stream. Copies have their own IDs, but the same segments. */
    private Future<Boolean> hasSameInitialSegments() {
        return source.firstSegments(stream)
                .compose(first -> target.contents().firstSegments(stream).map(copied -> {
                    if (ids(first).get(0) < ids(copied).get(0)) {
                        throw SourceDivergedException.conflict(
                                "stream " + stream + " was recreated on the target but not on the source");
                    }
                    return ids(first).equals(ids(copied));
                }));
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

    /** A recreated scope may reuse the segment IDs, and the deletion of a scope begins by sealing its streams. */
    private Future<Boolean> verifyAndExecute(TargetSnapshot state, SyncStep step) {
        return step instanceof SyncStep.Idle
                ? execute(state, step)
                : continuity.verifyId(stream.scope()).compose(same -> execute(state, step));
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
                if (length > 0 || !(isInitialCopy || Names.isInternalName(stream.name()))) {
                    listener.onDataLost(stream, skip.to() - length);
                }
                cachedState = state.withLength(skip.segment(), skip.to());
                return false;
            });
        }
        if (step instanceof SyncStep.Advance advance) {
            return EpochHistory.withCreationTime(source, stream, advance.next())
                    .compose(next -> advance(state, next))
                    .compose(done -> BoundedFanOut.forEach(advance.deleted(), id -> target.deleteSegment(stream, id)))
                    .map(false);
        }
        if (step instanceof SyncStep.Seal) {
            return isKeptOpen(state)
                    .compose(isKeptOpen -> isKeptOpen ? Future.<Void>succeededFuture() : seal(state))
                    .map(true);
        }
        return Future.succeededFuture(((SyncStep.Idle) step).isCaughtUp());
    }

    private Future<Void> advance(TargetSnapshot state, StreamEpoch next) {
        return isKeptOpen(state)
                .compose(wasKeptOpen -> target.advance(stream, next).compose(done -> {
                    cachedState = state.advanceTo(next);
                    return wasKeptOpen || keepsOpen
                            ? target.keepOpen(stream, lowestId(next), true)
                            : Future.succeededFuture();
                }));
    }

    /** Only the controller can tell a sealed stream from a byte stream whose writer has sealed its segment. */
    private Future<Void> seal(TargetSnapshot state) {
        return source.currentSegments(stream).compose(current -> {
            if (current.isEmpty()) {
                StreamEpoch sealed = new StreamEpoch(state.epoch().number(), 0, List.of());
                return target.seal(stream).onSuccess(done -> cachedState = new TargetSnapshot(sealed, Map.of()));
            }
            return state.equals(stateWithSealedSegments)
                    ? Future.succeededFuture()
                    : BoundedFanOut.forEach(
                                    state.epoch().segments(), segment -> target.sealSegment(stream, segment.id()))
                            .onSuccess(done -> stateWithSealedSegments = state);
        });
    }

    /**
     * Seals an open source stream without sealing its copy. The target records this first, because after an interruption
     * the source would look like a stream that its application has sealed.
     */
    Future<Void> sealSource() {
        return source.currentSegments(stream)
                .compose(current -> targetState().compose(state -> {
                    if (current.isEmpty() || state.isSealed()) {
                        return Future.succeededFuture();
                    }
                    long segment = lowestId(state.epoch());
                    return isKeptOpen(state).compose(wasKeptOpen -> {
                        keepsOpen = true;
                        return target.keepOpen(stream, segment, true)
                                .compose(done -> source.seal(stream)
                                        .recover(cause -> wasKeptOpen
                                                ? Future.failedFuture(cause)
                                                : onSealFailed(segment, cause)));
                    });
                }));
    }

    /** Keeps the record if the seal may still take effect, because a copy that is sealed by mistake cannot be reopened. */
    private Future<Void> onSealFailed(long segment, Throwable cause) {
        if (MirrorFailureTracker.isTransient(MirrorLoop.toError(cause))) {
            return Future.failedFuture(cause);
        }
        keepsOpen = false;
        return target.keepOpen(stream, segment, false).transform(cleared -> Future.failedFuture(cause));
    }

    private Future<Boolean> isKeptOpen(TargetSnapshot state) {
        return keepsOpen ? Future.succeededFuture(true) : target.isKeptOpen(stream, lowestId(state.epoch()));
    }

    private static long lowestId(StreamEpoch epoch) {
        return ids(epoch.segments()).get(0);
    }

    private Future<Long> copy(ByteRange range) {
        return budget.run(
                        Math.min(range.bytes(), EventFrames.MAX_EVENT),
                        () -> target.append(stream, range, reader(source, range.segment())))
                .onSuccess(end -> listener.onCopied(end - range.from()));
    }

    private ByteRangeReader reader(MirrorSource side, long segment) {
        return (from, maxBytes) -> side.read(stream, segment, from, maxBytes);
    }

    /** Returns whether the target has every event that the source has acknowledged. Copies no events. */
    Future<Boolean> hasAllEvents() {
        // In this order, a commit that finishes between the two requests is seen by the first.
        return source.hasCommittingTransactions(stream)
                .compose(isCommitting -> isCommitting ? Future.succeededFuture(false) : hasAllVisibleEvents());
    }

    private Future<Boolean> hasAllVisibleEvents() {
        return targetState()
                .compose(state -> pollSource().map(snapshot -> {
                    SyncStep next = SyncStep.next(state, snapshot);
                    return next instanceof SyncStep.Seal || (next instanceof SyncStep.Idle idle && idle.isCaughtUp());
                }));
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
        return fetchBounds(source, segments)
                .compose(sourceBounds -> fetchBounds(target.contents(), segments)
                        .compose(targetBounds -> BoundedFanOut.forEach(segments, segment -> {
                            SegmentBounds original = sourceBounds.get(segment.id());
                            SegmentBounds copy = targetBounds.get(segment.id());
                            return original == null || copy == null
                                    ? Future.succeededFuture()
                                    : verifyTail(segment.id(), original, copy);
                        })));
    }

    private Future<Void> verifyTail(long segment, SegmentBounds original, SegmentBounds copy) {
        if (copy.isSealed() && !original.isSealed()) {
            return Future.failedFuture(SourceDivergedException.conflict("segment " + SegmentName.shortName(segment)
                    + " in stream " + stream + " is sealed on the target but not on the source"));
        }
        long to = Math.min(original.end(), copy.end());
        long from = Math.max(to - VERIFIED_TAIL_BYTES, Math.max(original.start(), copy.start()));
        if (from >= to) {
            return Future.succeededFuture();
        }
        return budget.run(
                        2 * (to - from),
                        () -> reader(source, segment)
                                .readAll(from, to)
                                .compose(sourceBytes -> reader(target.contents(), segment)
                                        .readAll(from, to)
                                        .map(sourceBytes::equals)))
                .compose(isSame -> isSame
                        ? Future.succeededFuture()
                        : Future.failedFuture(SourceDivergedException.conflict(
                                "last bytes of segment " + SegmentName.shortName(segment) + " in stream " + stream
                                        + " differ between source and target")));
    }
}
