/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.StreamLag.Deleted;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Advances a group past data that was deleted before being read. Skips all deleted segments and streams in one step, up
 * to the oldest retained events. A recreated stream is read from its head. Assigned segments are left to their readers.
 * Confined to the event loop.
 */
final class DeletedDataSkipper {
    /** A synthetic reader used to complete segments. Never visible to other members. */
    private static final String SYNTHETIC_READER = "skipping";

    private final LoopResources resources;
    private final GroupSuccessorResolver successors;
    private final SortedMap<String, Deleted> deletions = new TreeMap<>();

    /** The known offsets of the last checkpoint, excluding deleted segments. */
    private final SortedMap<String, Long> checkpoint;

    private GroupState state;

    private DeletedDataSkipper(LoopResources resources, GroupState state) {
        this.resources = resources;
        this.successors = new GroupSuccessorResolver(resources);
        this.checkpoint = new TreeMap<>(state.checkpoints().last());
        this.state = state.apply(new AddReader(SYNTHETIC_READER));
    }

    /**
     * The result of skipping deleted data.
     *
     * @param state the new group state; unchanged if no data was skipped
     * @param deleted the type of deletion, keyed by {@code scope/stream}
     */
    record SkipResult(GroupState state, SortedMap<String, Deleted> deleted) {

        /** Returns whether all of the group's streams were deleted. */
        boolean areAllStreamsDeleted() {
            return deleted.values().stream()
                            .filter(deletion -> deletion == Deleted.STREAM)
                            .count()
                    == state.config().settings().streams().size();
        }

        /**
         * Creates the exception that reports the missing data to a reader.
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
            List<String> missing = new ArrayList<>();
            all.forEach((stream, deletion) -> missing.add(
                    switch (deletion) {
                        case STREAM -> stream + " was deleted";
                        case FORMER_STREAM -> stream + " was deleted and recreated";
                        default -> "events in " + stream + " were deleted before they were read";
                    }));
            return new TruncatedException("reader group " + group + " missed data: " + String.join(", ", missing), -1);
        }
    }

    /** Computes the resume position for a group that has no readers, or whose reader has just left. */
    static Future<SkipResult> skip(LoopResources resources, GroupState state) {
        return skip(resources, state, stream -> true);
    }

    /**
     * Like {@link #skip}, but only for streams in which the group has no segments. Deletions in other streams are
     * detected and reported by their readers.
     */
    static Future<SkipResult> resolveMissingStreams(LoopResources resources, GroupState state) {
        return skip(resources, state, stream -> !hasSegments(state, stream));
    }

    private static Future<SkipResult> skip(LoopResources resources, GroupState state, Predicate<String> streamFilter) {
        DeletedDataSkipper skipper = new DeletedDataSkipper(resources, state);
        Future<Void> done = Future.succeededFuture();
        for (Map.Entry<String, Bounds> stream :
                state.config().settings().streams().entrySet()) {
            boolean isBounded = stream.getValue().to().isPresent();
            if (streamFilter.test(stream.getKey())) {
                done = done.compose(before -> skipper.skip(StreamName.of(stream.getKey()), isBounded));
            }
        }
        return done.map(all -> new SkipResult(skipper.result(state), skipper.deletions));
    }

    /**
     * Returns whether any unbounded stream has no current or future segments in the group, because it was fully read or
     * deleted.
     */
    static boolean isStreamMissing(GroupState state) {
        return state.config().settings().streams().entrySet().stream()
                .anyMatch(stream -> stream.getValue().to().isEmpty() && !hasSegments(state, stream.getKey()));
    }

    private static boolean hasSegments(GroupState state, String stream) {
        return containsSegmentOf(stream, state.unassigned().keySet())
                || containsSegmentOf(stream, state.future().keySet())
                || state.assigned().values().stream()
                        .anyMatch(segments -> containsSegmentOf(stream, segments.keySet()));
    }

    private static boolean containsSegmentOf(String stream, Set<String> segments) {
        return segments.stream().anyMatch(segment -> isSegmentOf(stream, segment));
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
        return resources
                .streams()
                .head(stream)
                .compose(head -> isFullyRead
                        ? restartIfRecreated(stream, head)
                        : advanceToHead(stream, head).map(passed -> {
                            if (deletions.get(name) == Deleted.FORMER_STREAM
                                    && !isBounded
                                    && !hasSegments(state, name)) {
                                startAtHead(stream, head);
                            }
                            return null;
                        }))
                .recover(cause -> {
                    if (cause instanceof NotFoundException) {
                        unassignedSegments(name).forEach(segment -> complete(segment, Map.of()));
                        deletions.put(name, Deleted.STREAM);
                        return Future.succeededFuture();
                    }
                    return Future.failedFuture(cause);
                });
    }

    /** Returns a stream's unassigned segments, oldest first. */
    private List<String> unassignedSegments(String stream) {
        return state.unassigned().keySet().stream()
                .filter(segment -> isSegmentOf(stream, segment))
                .sorted(Comparator.comparingLong(DeletedDataSkipper::id))
                .toList();
    }

    /**
     * Checks whether a fully read stream has been recreated, meaning that it is writable or never contained the last
     * checkpoint's segments. The state holds no other stream identity, so a sealed stream is assumed to be the original
     * if the last checkpoint does not reference it.
     */
    static Future<Boolean> isRecreated(LoopResources resources, StreamName stream, GroupState state) {
        // The highest segment number belongs to the newest incarnation of the stream, regardless of epoch.
        Optional<Long> read = state.checkpoints().last().keySet().stream()
                .filter(segment -> isSegmentOf(stream.toString(), segment))
                .map(DeletedDataSkipper::id)
                .max(Comparator.comparingInt(SegmentName::numberOf));
        return resources
                .streams()
                .currentSegments(stream)
                .compose(current -> current.isEmpty() && read.isPresent()
                        ? isUnknownSegment(resources, stream, read.get())
                        : Future.succeededFuture(!current.isEmpty()));
    }

    private static Future<Boolean> isUnknownSegment(LoopResources resources, StreamName stream, long segmentId) {
        return resources
                .streams()
                .successors(stream, segmentId)
                .map(false)
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture(true) : Future.failedFuture(cause));
    }

    private Future<Void> restartIfRecreated(StreamName stream, SortedMap<Long, Long> head) {
        return isRecreated(resources, stream, state).map(recreated -> {
            if (recreated) {
                startAtHead(stream, head);
            }
            return null;
        });
    }

    private void startAtHead(StreamName stream, SortedMap<Long, Long> head) {
        SortedMap<String, Long> segments = new TreeMap<>();
        head.forEach((id, offset) -> segments.put(SegmentOperations.nameOf(stream, id), offset));
        state = state.withSegments(segments);
        checkpoint.putAll(segments);
    }

    private Future<Void> advanceToHead(StreamName stream, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .segmentsBetween(stream, head, Map.of())
                .compose(retained -> skipDeletedSegments(stream, head, Set.copyOf(retained)));
    }

    /** Skips deleted segments recursively, oldest first. */
    private Future<Void> skipDeletedSegments(StreamName stream, SortedMap<Long, Long> head, Set<Long> retained) {
        String name = stream.toString();
        Optional<String> deleted = unassignedSegments(name).stream()
                .filter(segment -> !retained.contains(id(segment)))
                .findFirst();
        if (deleted.isEmpty()) {
            unassignedSegments(name)
                    .forEach(segment -> advanceToStart(name, segment, head.getOrDefault(id(segment), 0L)));
            return Future.succeededFuture();
        }
        String segment = deleted.get();
        return successors
                .resolve(segment, state)
                .map(nextSegments -> {
                    if (state.unassigned().getOrDefault(segment, SegmentPosition.FINISHED) >= 0) {
                        deletions.putIfAbsent(name, Deleted.EVENTS);
                    }
                    return nextSegments;
                })
                .recover(cause -> {
                    if (cause instanceof NotFoundException) {
                        deletions.put(name, Deleted.FORMER_STREAM);
                        return Future.succeededFuture(Map.of());
                    }
                    return Future.failedFuture(cause);
                })
                .compose(nextSegments -> {
                    complete(segment, nextSegments);
                    return skipDeletedSegments(stream, head, retained);
                });
    }

    private void complete(String segment, Map<String, GroupRecord.FutureSegment> nextSegments) {
        checkpoint.remove(segment);
        state = state.apply(new AcquireSegment(SYNTHETIC_READER, segment))
                .withCompletedSegment(new CompleteSegment(
                        SYNTHETIC_READER,
                        segment,
                        Optional.ofNullable(state.ranges().get(segment)),
                        nextSegments));
    }

    /** Advances the position in a truncated segment to its start offset. */
    private void advanceToStart(String stream, String segment, long start) {
        long offset = state.unassigned().getOrDefault(segment, SegmentPosition.FINISHED);
        if (offset >= 0 && offset < start) {
            deletions.putIfAbsent(stream, Deleted.EVENTS);
            checkpoint.put(segment, start);
            state = state.apply(new AcquireSegment(SYNTHETIC_READER, segment))
                    .apply(new ReleaseSegment(SYNTHETIC_READER, segment, start));
        }
    }

    private GroupState result(GroupState before) {
        GroupState after = state.apply(new RemoveReader(SYNTHETIC_READER, Map.of()));
        return after.equals(before) ? before : after.withCheckpoint(checkpoint);
    }
}
