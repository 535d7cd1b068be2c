/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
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
    private static final int COMPARED = 64 << 10;

    private final StreamName stream;
    private final Source source;
    private final Target target;
    private final ByteBudget budget;
    private final MirrorListener listener;
    private final boolean keepsOpen;

    /** The cached target state, or null if it must be fetched. */
    private @Nullable Mirrored known;

    /**
     * The latest fetch of the target state. A sync pass and a step share an in-flight fetch, because a second response
     * could overwrite state that the step has since updated.
     */
    private @Nullable Future<Mirrored> asked;

    private long missing;

    StreamMirror(
            StreamName stream,
            Source source,
            Target target,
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
    Mirrored known() {
        return known;
    }

    /** Executes the next step. Returns true if the target has then caught up with the source as of this call. */
    Future<Boolean> step() {
        return look().compose(seen -> {
            missing = known == null ? 0 : known.missing(seen);
            return step(seen);
        });
    }

    /** Returns the number of uncopied bytes in the current segments, as of the last poll. */
    long missing() {
        return missing;
    }

    /** Executes the next step towards a previously captured snapshot. */
    Future<Boolean> step(Seen seen) {
        return at().compose(at -> take(at, Step.next(at, seen))).onFailure(cause -> known = null);
    }

    /** Copies all data up to the snapshot, but no newer data. */
    Future<Void> catchUp(Seen seen) {
        return Repetition.until(() -> step(seen));
    }

    /**
     * Captures the source state, creating the target stream if necessary. Fails with {@link NotFoundException} if the
     * source stream was deleted or recreated; the next call starts copying a recreated stream.
     */
    Future<Seen> look() {
        return at().compose(at -> (at.isSealed() ? stillSealed() : look(at))
                        .recover(cause ->
                                cause instanceof NotFoundException ? explain(cause) : Future.failedFuture(cause)))
                .onFailure(cause -> known = null);
    }

    /** Determines why the source lacks state that the target has: the stream was either recreated or rolled back. */
    private Future<Seen> explain(Throwable missing) {
        return beginAlike()
                .compose(alike -> Future.failedFuture(
                        alike
                                ? anotherHistory(
                                        "stream " + stream + " is scaled or sealed on the target but not on the source")
                                : missing));
    }

    private static ConflictException anotherHistory(String difference) {
        return new ConflictException(difference + ": the target was copied from a different source");
    }

    private Future<Seen> stillSealed() {
        return source.currentSegments(stream)
                .compose(open -> open.isEmpty() || keepsOpen
                        ? Future.succeededFuture(new Seen(Map.of(), Map.of()))
                        : Future.failedFuture(madeAnew()));
    }

    private NotFoundException madeAnew() {
        return new NotFoundException("stream " + stream + " was recreated on the source");
    }

    private Future<Seen> look(Mirrored at) {
        return allBounds(at.epoch()).compose(allBounds -> {
            boolean allOpen = allBounds.size() == at.epoch().segments().size()
                    && allBounds.values().stream().noneMatch(SegmentBounds::isSealed);
            return allOpen
                    ? Future.succeededFuture(new Seen(allBounds, Map.of()))
                    : EpochHistory.successors(source, stream, at.epoch())
                            .compose(next -> allBounds.isEmpty()
                                            && next.values().stream().allMatch(List::isEmpty)
                                    ? Future.failedFuture(madeAnew())
                                    : Future.succeededFuture(new Seen(allBounds, next)));
        });
    }

    private Future<Map<Long, SegmentBounds>> allBounds(Epoch epoch) {
        return allBounds(source, epoch.segments());
    }

    private Future<Map<Long, SegmentBounds>> allBounds(Source side, List<StreamSegment> segments) {
        Map<Long, SegmentBounds> found = new TreeMap<>();
        return Future.all(segments.stream()
                        .map(segment -> side.bounds(stream, segment.id())
                                .onSuccess(bounds -> bounds.ifPresent(some -> found.put(segment.id(), some))))
                        .toList())
                .map(found);
    }

    private Future<Mirrored> at() {
        Mirrored at = known;
        if (at != null) {
            return Future.succeededFuture(at);
        }
        Future<Mirrored> answer = asked;
        if (answer == null || answer.isComplete()) {
            answer = target.epoch(stream)
                    .compose(epoch -> epoch.isPresent() ? resumed(epoch.get()) : begun())
                    .andThen(found -> known = found.result());
            asked = answer;
        }
        return answer;
    }

    private Future<Mirrored> begun() {
        return source.configuration(stream).compose(settings -> EpochHistory.untilData(source, stream)
                .compose(history -> target.begin(stream, settings, history)
                        .map(begun -> new Mirrored(history.get(history.size() - 1), Map.of()))));
    }

    private Future<Mirrored> resumed(int epoch) {
        return beginAlike()
                .compose(alike -> alike
                        ? target.contents()
                                .currentSegments(stream)
                                .compose(current -> at(epoch, current))
                                .compose(at -> compareEnds(at).map(at))
                        : target.delete(stream).compose(deleted -> begun()));
    }

    /** Returns false if the stream was deleted and recreated on the source. */
    private Future<Boolean> beginAlike() {
        return source.firstSegments(stream)
                .compose(first -> target.contents().firstSegments(stream).map(copied -> ids(first)
                        .equals(ids(copied))));
    }

    private static List<Long> ids(List<StreamSegment> segments) {
        return segments.stream().map(StreamSegment::id).sorted().toList();
    }

    private Future<Mirrored> at(int epoch, List<StreamSegment> current) {
        return allBounds(target.contents(), current).map(allBounds -> {
            Map<Long, Long> lengths = new TreeMap<>();
            allBounds.forEach((id, bounds) -> lengths.put(id, bounds.end()));
            return new Mirrored(new Epoch(epoch, 0, current), lengths);
        });
    }

    private Future<Boolean> take(Mirrored at, Step step) {
        if (step instanceof Step.Copy copy) {
            // Wait for all copies, even after a failure, so that none is in flight when the next step starts.
            return Future.join(copy.missing().stream().map(this::copy).toList()).map(ends -> {
                Mirrored next = at;
                boolean isAll = copy.isAll();
                for (int i = 0; i < copy.missing().size(); i++) {
                    Stretch part = copy.missing().get(i);
                    long end = ends.resultAt(i);
                    next = next.with(part.segment(), end);
                    isAll &= end == part.to();
                }
                known = next;
                return isAll;
            });
        }
        if (step instanceof Step.Skip skip) {
            return target.skip(stream, skip.segment(), skip.to()).map(done -> {
                long length = at.lengths().getOrDefault(skip.segment(), 0L);
                if (length > 0) {
                    listener.lost(stream, skip.to() - length);
                }
                known = at.with(skip.segment(), skip.to());
                return false;
            });
        }
        if (step instanceof Step.Advance advance) {
            return EpochHistory.dated(source, stream, advance.next())
                    .compose(next -> target.advance(stream, next).map(done -> {
                        known = at.in(next);
                        return false;
                    }));
        }
        if (step instanceof Step.Seal && keepsOpen) {
            return Future.succeededFuture(true);
        }
        if (step instanceof Step.Seal) {
            return target.seal(stream).map(done -> {
                known = new Mirrored(new Epoch(at.epoch().number(), 0, List.of()), Map.of());
                return true;
            });
        }
        return Future.succeededFuture(((Step.Rest) step).isAll());
    }

    private Future<Long> copy(Stretch part) {
        return withinBudget(
                        Math.min(part.bytes(), EventFrames.MAX_EVENT),
                        () -> target.append(stream, part, reader(source, part.segment())))
                .onSuccess(end -> listener.copied(end - part.from()));
    }

    private <T> Future<T> withinBudget(long bytes, Supplier<Future<T>> call) {
        Promise<Void> granted = Promise.promise();
        budget.reserve(bytes, granted::complete);
        return granted.future().compose(go -> call.get()).onComplete(over -> budget.release(bytes));
    }

    private Reader reader(Source side, long segment) {
        return (from, most) -> side.read(stream, segment, from, most);
    }

    /** Fails with {@link ConflictException} unless the last bytes of each target segment match the source. */
    Future<Void> compareEnds() {
        Mirrored at = known;
        return at == null
                ? Future.failedFuture(
                        new ConflictException("stream " + stream + " has not been fully copied to the target"))
                : compareEnds(at);
    }

    /**
     * Compares the last bytes of each segment. IDs and lengths are insufficient: a source restored from an older backup
     * has the same IDs and soon reaches the same lengths.
     */
    private Future<Void> compareEnds(Mirrored at) {
        List<StreamSegment> segments = at.epoch().segments();
        return allBounds(source, segments).compose(there -> allBounds(target.contents(), segments)
                .compose(here -> InParts.each(segments, segment -> {
                    SegmentBounds original = there.get(segment.id());
                    SegmentBounds copy = here.get(segment.id());
                    return original == null || copy == null
                            ? Future.succeededFuture()
                            : compareEnd(segment.id(), original, copy);
                })));
    }

    private Future<Void> compareEnd(long segment, SegmentBounds original, SegmentBounds copy) {
        long to = Math.min(original.end(), copy.end());
        long from = Math.max(to - COMPARED, Math.max(original.start(), copy.start()));
        if (from >= to) {
            return Future.succeededFuture();
        }
        return withinBudget(2 * (to - from), () -> reader(source, segment)
                        .readAll(from, to)
                        .compose(there -> reader(target.contents(), segment)
                                .readAll(from, to)
                                .map(there::equals)))
                .compose(isSame -> isSame
                        ? Future.succeededFuture()
                        : Future.failedFuture(anotherHistory("last bytes of segment " + SegmentName.shortName(segment)
                                + " in stream " + stream + " differ between source and target")));
    }

    /** Returns the source's mark, if set. Only single-segment streams can have a mark. */
    Future<Optional<Long>> mark() {
        return at().compose(at -> at.epoch().segments().size() == 1
                ? source.mark(stream, at.epoch().segments().get(0).id())
                        .map(mark -> mark == Long.MIN_VALUE ? Optional.<Long>empty() : Optional.of(mark))
                        // The segment may have been deleted even though the stream still exists.
                        .recover(cause -> cause instanceof NotFoundException
                                ? Future.succeededFuture(Optional.empty())
                                : Future.failedFuture(cause))
                : Future.succeededFuture(Optional.empty()));
    }
}
