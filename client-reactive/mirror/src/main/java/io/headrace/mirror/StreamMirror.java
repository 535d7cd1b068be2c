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

/** Copies one stream: compares both sides, does the next step, and compares again. One step at a time. On the loop. */
final class StreamMirror {
    /** So much of the end of a segment is compared to see that both sides have the same stream, in bytes. */
    private static final int COMPARED = 64 << 10;

    private final StreamName stream;
    private final Source source;
    private final Target target;
    private final ByteBudget budget;
    private final MirrorListener listener;
    private final boolean keepsOpen;

    /** The stream at the target; null if that has to be asked. */
    private @Nullable Mirrored known;

    /** The last question for that. A round may ask beside a step; a second answer could come when the step has changed it. */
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

    /** What the target has, as far as that is known; null before the first step and after a failure. */
    @Nullable
    Mirrored known() {
        return known;
    }

    /** Does the next step. True if the target then has everything that the source had when this was called. */
    Future<Boolean> step() {
        return look().compose(seen -> {
            missing = known == null ? 0 : known.missing(seen);
            return step(seen);
        });
    }

    /** Bytes that the source had at the last look, in the segments that are copied now, and the target had not. */
    long missing() {
        return missing;
    }

    /** Does the next step towards what was seen before. */
    Future<Boolean> step(Seen seen) {
        return at().compose(at -> take(at, Step.next(at, seen))).onFailure(cause -> known = null);
    }

    /** Copies everything that was seen, and nothing that the source has had since. */
    Future<Void> catchUp(Seen seen) {
        return Repetition.until(() -> step(seen));
    }

    /**
     * What the source has now. Creates the stream at the target if it is not there. {@link NotFoundException} also if the source has
     * another stream of that name now; the next call begins with that.
     */
    Future<Seen> look() {
        return at().compose(at -> (at.isSealed() ? stillSealed() : look(at))
                        .recover(cause ->
                                cause instanceof NotFoundException ? explain(cause) : Future.failedFuture(cause)))
                .onFailure(cause -> known = null);
    }

    /** The source lacks what the target has. Unless it has another stream now, it has gone back in time. */
    private Future<Seen> explain(Throwable missing) {
        return beginAlike()
                .compose(alike -> Future.failedFuture(
                        alike
                                ? anotherHistory(
                                        "the target has " + stream + " scaled or sealed, and the source has not")
                                : missing));
    }

    private static ConflictException anotherHistory(String difference) {
        return new ConflictException(difference + ": this is not the source that it was copied from");
    }

    private Future<Seen> stillSealed() {
        return source.currentSegments(stream)
                .compose(open -> open.isEmpty() || keepsOpen
                        ? Future.succeededFuture(new Seen(Map.of(), Map.of()))
                        : Future.failedFuture(madeAnew()));
    }

    private NotFoundException madeAnew() {
        return new NotFoundException("the source has made " + stream + " anew");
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

    /** False if the source has deleted the stream, and another one has its name. */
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
            // All of them: none is still under way when the next step begins.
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

    /** {@link ConflictException} unless the source has the last bytes of each segment at the target as well. */
    Future<Void> compareEnds() {
        Mirrored at = known;
        return at == null
                ? Future.failedFuture(new ConflictException("the target does not have all of " + stream))
                : compareEnds(at);
    }

    /** Ids and lengths are not enough: a source that was restored from an older backup has the same ids, and soon the same lengths. */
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
                        : Future.failedFuture(
                                anotherHistory("the last bytes of the segment " + SegmentName.shortName(segment)
                                        + " of " + stream + " are not the same on both sides")));
    }

    /** What the source has marked, if it is a stream that can have a mark. */
    Future<Optional<Long>> mark() {
        return at().compose(at -> at.epoch().segments().size() == 1
                ? source.mark(stream, at.epoch().segments().get(0).id())
                        .map(mark -> mark == Long.MIN_VALUE ? Optional.<Long>empty() : Optional.of(mark))
                        // The segment may be deleted while the stream is not.
                        .recover(cause -> cause instanceof NotFoundException
                                ? Future.succeededFuture(Optional.empty())
                                : Future.failedFuture(cause))
                : Future.succeededFuture(Optional.empty()));
    }
}
