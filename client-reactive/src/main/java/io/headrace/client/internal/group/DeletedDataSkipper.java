/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.admin.StreamLag.Deleted;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.SegmentStatus;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Advances a group past data that was deleted before being read. Skips all deleted segments and streams in one step, up
 * to the oldest retained events. A recreated stream is read from its head. Assigned segments are left to their readers,
 * unless they have expired. Confined to the event loop.
 */
final class DeletedDataSkipper {
    /** A synthetic reader used to complete segments. Never visible to other members. */
    private static final String SYNTHETIC_READER = "skipping";

    private final LoopResources resources;
    private final GroupSuccessorResolver successors;
    private final SortedMap<String, Deleted> deletions = new TreeMap<>();
    private final Set<String> expired = new HashSet<>();
    private final Set<String> finished = new HashSet<>();

    /** The known offsets of the last checkpoint, excluding deleted segments. */
    private final SortedMap<String, Long> checkpoint;

    /** The first unprocessed offsets of the reader that has just left, by segment name. */
    private final Map<String, Long> unread;

    private GroupState state;

    private DeletedDataSkipper(LoopResources resources, GroupState state, Map<String, Long> unread) {
        this.unread = unread;
        this.resources = resources;
        this.successors = new GroupSuccessorResolver(resources);
        this.checkpoint = new TreeMap<>(state.checkpoints().last());
        this.state = StreamMarkers.addMissing(state).apply(new AddReader(SYNTHETIC_READER));
    }

    /**
     * The result of skipping deleted data.
     *
     * @param state the new group state; unchanged if no data was skipped
     * @param deleted the type of deletion, keyed by {@code scope/stream}
     * @param expired the streams in which the group's position had expired, so that the loss is only assumed
     * @param finished the deleted streams in which the skipped segments had no unread events
     */
    record SkipResult(GroupState state, SortedMap<String, Deleted> deleted, Set<String> expired, Set<String> finished) {

        /** Returns whether all of the group's streams were deleted. */
        boolean areAllStreamsDeleted() {
            return deleted.values().stream()
                            .filter(deletion -> deletion == Deleted.STREAM)
                            .count()
                    == state.config().settings().streams().size();
        }

        /**
         * Creates the exception that reports the missing data to a reader, or makes it rejoin if nothing is missing.
         *
         * @param segment the segment in which the reader detected the deletion
         */
        HeadraceException toException(String group, String segment) {
            if (areAllStreamsDeleted()) {
                return new NotFoundException(
                        "reader group " + group + " has no streams to read: " + String.join(", ", deleted.keySet())
                                + (deleted.size() == 1 ? " was deleted" : " were deleted"));
            }
            SortedMap<String, Deleted> all = new TreeMap<>(deleted);
            SegmentName.parse(segment).ifPresent(name -> all.putIfAbsent(name.scopedStream(), Deleted.EVENTS));
            all.keySet().removeAll(finished);
            if (all.isEmpty()) {
                return new UnavailableException("stream " + String.join(", ", new TreeSet<>(finished))
                        + " was deleted after the group had read all its events");
            }
            List<String> missing = new ArrayList<>();
            all.forEach((stream, deletion) -> missing.add(
                    switch (deletion) {
                        case STREAM -> stream + " was deleted";
                        case FORMER_STREAM -> stream + " was deleted and recreated";
                        default ->
                            expired.contains(stream)
                                    ? "its position has expired from the history of " + stream
                                            + ", and any unread events were deleted"
                                    : "events in " + stream + " were deleted before they were read";
                    }));
            return new TruncatedException("reader group " + group + " missed data: " + String.join(", ", missing), -1);
        }
    }

    /**
     * Computes the resume position for a group whose reader has just left.
     *
     * @param unread that reader's first unprocessed offsets, by segment name
     */
    static Future<SkipResult> skip(LoopResources resources, GroupState state, Map<String, Long> unread) {
        return skip(resources, state, unread, stream -> true);
    }

    /**
     * Like {@link #skip}, but only for streams in which the group has no segments. Deletions in other streams are
     * detected and reported by their readers. Also adds missing {@link StreamMarkers}.
     */
    static Future<SkipResult> resolveMissingStreams(LoopResources resources, GroupState state) {
        return skip(resources, state, Map.of(), stream -> !hasSegments(state, stream));
    }

    private static Future<SkipResult> skip(
            LoopResources resources, GroupState state, Map<String, Long> unread, Predicate<String> streamFilter) {
        DeletedDataSkipper skipper = new DeletedDataSkipper(resources, state, unread);
        Future<Void> done = Future.succeededFuture();
        for (Map.Entry<String, Bounds> stream :
                state.config().settings().streams().entrySet()) {
            boolean isBounded = stream.getValue().to().isPresent();
            if (streamFilter.test(stream.getKey())) {
                done = done.compose(before -> skipper.skip(StreamName.of(stream.getKey()), isBounded));
            }
        }
        return done.map(
                all -> new SkipResult(skipper.result(state), skipper.deletions, skipper.expired, skipper.finished));
    }

    /**
     * Returns whether a joining member must call {@link #resolveMissingStreams}: an unbounded stream has no marker yet,
     * or has no current or future segments in the group because it was fully read or deleted.
     */
    static boolean isStreamMissing(GroupState state) {
        return !StreamMarkers.missing(state).isEmpty()
                || state.config().settings().streams().entrySet().stream()
                        .anyMatch(stream -> stream.getValue().to().isEmpty() && !hasSegments(state, stream.getKey()));
    }

    private static boolean hasSegments(GroupState state, String stream) {
        return !state.segmentIds(StreamName.of(stream)).isEmpty();
    }

    private static boolean isSegmentOf(String stream, String segment) {
        return SegmentName.parse(segment)
                .filter(name -> name.scopedStream().equals(stream))
                .isPresent();
    }

    private static long id(String segment) {
        return SegmentName.parse(segment).orElseThrow().id();
    }

    private Future<Void> skip(StreamName stream, boolean isBounded) {
        String name = stream.toString();
        boolean isFullyRead = !hasSegments(state, name);
        if (isFullyRead && isBounded) {
            return Future.succeededFuture();
        }
        Map<Long, Long> offsets = new HashMap<>();
        unassignedSegments(name)
                .forEach(segment -> offsets.put(id(segment), unread.getOrDefault(segment, offsetIn(segment))));
        return resources
                .streams()
                .head(stream)
                .compose(head -> isFullyRead
                        ? restartIfRecreated(stream, head)
                        : skipExpired(stream)
                                .compose(skipped -> advanceToHead(stream, head))
                                .map(passed -> {
                                    if (deletions.get(name) == Deleted.FORMER_STREAM) {
                                        dropUnreachableSegments(name);
                                        if (!isBounded && !hasSegments(state, name)) {
                                            startAtHead(stream, head);
                                        }
                                    }
                                    return null;
                                }))
                .recover(cause -> {
                    if (cause instanceof NotFoundException) {
                        unassignedSegments(name).forEach(segment -> complete(segment, Map.of()));
                        dropUnreachableSegments(name);
                        deletions.put(name, Deleted.STREAM);
                        return Future.succeededFuture();
                    }
                    return Future.failedFuture(cause);
                })
                .compose(skipped -> checkFinished(stream, offsets));
    }

    /** @param offsets the positions in the segments that have been skipped, by segment ID */
    private Future<Void> checkFinished(StreamName stream, Map<Long, Long> offsets) {
        Deleted deletion = deletions.get(stream.toString());
        if (deletion != Deleted.STREAM && deletion != Deleted.FORMER_STREAM) {
            return Future.succeededFuture();
        }
        Future<Map<Long, Long>> lengths = offsets.isEmpty()
                ? Future.succeededFuture(Map.of())
                : new GroupCalls(resources.controller()).finalLengths(stream);
        return lengths.onSuccess(ends -> {
                    if (offsets.entrySet().stream()
                            .allMatch(position -> isAtEnd(position.getValue(), ends.get(position.getKey())))) {
                        finished.add(stream.toString());
                    }
                })
                .mapEmpty();
    }

    private static boolean isAtEnd(long offset, @Nullable Long length) {
        return length != null && (offset == length || offset == SegmentPosition.FINISHED);
    }

    /**
     * Removes a deleted stream's future segments once no other segment of it is left. They wait for predecessors that
     * the group can no longer discover.
     */
    private void dropUnreachableSegments(String stream) {
        GroupState without = state.withoutFutureSegments(stream);
        if (!hasSegments(without, stream)) {
            state = without;
        }
    }

    /** Returns a stream's unassigned segments, oldest first. */
    private List<String> unassignedSegments(String stream) {
        return state.unassigned().keySet().stream()
                .filter(segment -> isSegmentOf(stream, segment))
                .sorted(Comparator.comparingLong(DeletedDataSkipper::id))
                .toList();
    }

    private Future<Void> restartIfRecreated(StreamName stream, SortedMap<Long, Long> head) {
        return StreamMarkers.isRecreated(resources, stream, state).map(recreated -> {
            if (recreated) {
                startAtHead(stream, head);
            }
            return null;
        });
    }

    private void startAtHead(StreamName stream, SortedMap<Long, Long> head) {
        SortedMap<String, Long> segments = new TreeMap<>();
        head.forEach((id, offset) -> segments.put(SegmentOperations.nameOf(stream, id), offset));
        state = StreamMarkers.renew(state.withSegments(segments), stream);
        checkpoint.putAll(segments);
    }

    /**
     * Replaces all expired segments at once, because their successors are unknown. A member that holds one is removed; it
     * would fail as soon as it read the segment.
     */
    private Future<Void> skipExpired(StreamName stream) {
        String name = stream.toString();
        Map<Long, Long> open = new TreeMap<>();
        state.withoutFutureSegments(name).segmentIds(stream).forEach(id -> open.put(id, 0L));
        return resources.streams().skipExpired(stream, open).map(next -> {
            if (next.equals(open)) {
                return null;
            }
            deletions.put(name, Deleted.EVENTS);
            expired.add(name);
            Predicate<String> isExpired = segment -> isSegmentOf(name, segment) && !next.containsKey(id(segment));
            state.assigned().forEach((reader, offsets) -> {
                if (offsets.keySet().stream().anyMatch(isExpired)) {
                    state = state.apply(new RemoveReader(reader, Map.of()));
                }
            });
            // Completing the remaining predecessors of a future segment discovers it again.
            state = state.withoutFutureSegments(name);
            unassignedSegments(name).stream().filter(isExpired).forEach(segment -> complete(segment, Map.of()));
            SortedMap<String, Long> added = new TreeMap<>();
            next.keySet().stream()
                    .filter(id -> !open.containsKey(id))
                    .forEach(id -> added.put(SegmentOperations.nameOf(stream, id), 0L));
            state = state.withSegments(added);
            checkpoint.putAll(added);
            return null;
        });
    }

    private Future<Void> advanceToHead(StreamName stream, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .identities()
                .of(stream)
                .compose(identity -> resources
                        .streams()
                        .segmentsBetween(stream, head, Map.of())
                        .compose(retained -> {
                            Map<Long, Long> starts = new HashMap<>();
                            retained.forEach(id -> starts.put(id, Math.max(0, head.getOrDefault(id, 0L))));
                            return skipLostData(stream.toString(), identity, starts);
                        }));
    }

    /**
     * Skips lost data recursively, oldest segment first.
     *
     * @param starts the first retained offset of each retained segment
     */
    private Future<Void> skipLostData(String stream, StreamIdentity identity, Map<Long, Long> starts) {
        for (String segment : unassignedSegments(stream)) {
            Long start = starts.get(id(segment));
            if (start == null) {
                return SegmentOperations.bounds(resources, segment)
                        .compose(bounds -> {
                            if (bounds.isPresent() && id(segment) > Collections.max(starts.keySet())) {
                                // Segments are published before their epoch becomes current.
                                starts.put(id(segment), bounds.get().start());
                                return Future.<Void>succeededFuture();
                            }
                            return skipSegment(stream, segment, identity, bounds);
                        })
                        .compose(skipped -> skipLostData(stream, identity, starts));
            }
            if (ReadFrontier.inspect(offsetIn(segment), SegmentBounds.retainedFrom(start))
                    instanceof SegmentStatus.DataLost lost) {
                deletions.putIfAbsent(stream, Deleted.EVENTS);
                advanceTo(segment, lost.resumeOffset());
            }
        }
        return Future.succeededFuture();
    }

    /** Completes a segment before the head. It counts as empty even if its truncation is still in progress. */
    private Future<Void> skipSegment(
            String stream, String segment, StreamIdentity identity, Optional<SegmentBounds> bounds) {
        Optional<SegmentBounds> emptied = bounds.map(found -> new SegmentBounds(found.end(), found.end(), true));
        SegmentStatus status = ReadFrontier.inspect(identity, id(segment), offsetIn(segment), emptied);
        if (status instanceof SegmentStatus.DataLost) {
            deletions.putIfAbsent(stream, Deleted.EVENTS);
        }
        return successorsOfDeleted(stream, segment, status).map(nextSegments -> {
            complete(segment, nextSegments);
            return null;
        });
    }

    private long offsetIn(String segment) {
        return state.unassigned().getOrDefault(segment, SegmentPosition.FINISHED);
    }

    private Future<Map<String, FutureSegment>> successorsOfDeleted(
            String stream, String segment, SegmentStatus status) {
        if (status instanceof SegmentStatus.Recreated) {
            return leaveFormerStream(stream);
        }
        // The stream may have been recreated since its identity was fetched, or restored to a state without the
        // segment.
        return successors
                .resolve(segment, state)
                .recover(cause ->
                        cause instanceof NotFoundException ? leaveFormerStream(stream) : Future.failedFuture(cause));
    }

    private Future<Map<String, FutureSegment>> leaveFormerStream(String stream) {
        deletions.put(stream, Deleted.FORMER_STREAM);
        return Future.succeededFuture(Map.of());
    }

    private void complete(String segment, Map<String, FutureSegment> nextSegments) {
        checkpoint.remove(segment);
        state = state.apply(new AcquireSegment(SYNTHETIC_READER, segment))
                .withCompletedSegment(new CompleteSegment(
                        SYNTHETIC_READER,
                        segment,
                        Optional.ofNullable(state.ranges().get(segment)),
                        nextSegments));
    }

    private void advanceTo(String segment, long offset) {
        checkpoint.put(segment, offset);
        state = state.apply(new AcquireSegment(SYNTHETIC_READER, segment))
                .apply(new ReleaseSegment(SYNTHETIC_READER, segment, offset));
    }

    private GroupState result(GroupState before) {
        GroupState after = state.apply(new RemoveReader(SYNTHETIC_READER, Map.of()));
        boolean hasMoved = !after.withEnds(before.ends()).equals(before);
        return hasMoved ? after.withCheckpoint(checkpoint) : after;
    }
}
