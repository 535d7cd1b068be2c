/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.Place;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.StreamLag.Deleted;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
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
final class DeletedData {
    /** A synthetic reader used to complete segments. Never visible to other members. */
    private static final String SKIPPER = "skipping";

    private final Resources resources;
    private final Successors successors;
    private final SortedMap<String, Deleted> found = new TreeMap<>();

    /** The known offsets of the last checkpoint, excluding deleted segments. */
    private final SortedMap<String, Long> checkpoint;

    private GroupState state;

    private DeletedData(Resources resources, GroupState state) {
        this.resources = resources;
        this.successors = new Successors(resources);
        this.checkpoint = new TreeMap<>(state.checkpoints().last());
        this.state = state.apply(new AddReader(SKIPPER));
    }

    /**
     * The result of skipping deleted data.
     *
     * @param state the new group state; unchanged if no data was skipped
     * @param deleted the type of deletion, keyed by {@code scope/stream}
     */
    record Skipped(GroupState state, SortedMap<String, Deleted> deleted) {

        /** Returns whether all of the group's streams were deleted. */
        boolean isAllGone() {
            return deleted.values().stream()
                            .filter(what -> what == Deleted.STREAM)
                            .count()
                    == state.config().settings().streams().size();
        }

        /**
         * Creates the exception that reports the missing data to a reader.
         *
         * @param segment the segment in which the reader detected the deletion
         */
        HeadraceException explain(String group, String segment) {
            if (isAllGone()) {
                return new NotFoundException(
                        "reader group " + group + " has no streams to read: " + String.join(", ", deleted.keySet())
                                + (deleted.size() == 1 ? " was deleted" : " were deleted"));
            }
            SortedMap<String, Deleted> all = new TreeMap<>(deleted);
            SegmentName.parse(segment).ifPresent(name -> all.putIfAbsent(name.scopedStream(), Deleted.EVENTS));
            List<String> missing = new ArrayList<>();
            all.forEach((stream, what) -> missing.add(
                    switch (what) {
                        case STREAM -> stream + " was deleted";
                        case FORMER_STREAM -> stream + " was deleted and recreated";
                        default -> "events in " + stream + " were deleted before they were read";
                    }));
            return new TruncatedException("reader group " + group + " missed data: " + String.join(", ", missing), -1);
        }
    }

    /** Computes the resume position for a group that has no readers, or whose reader has just left. */
    static Future<Skipped> skip(Resources resources, GroupState state) {
        return skip(resources, state, stream -> true);
    }

    /**
     * Like {@link #skip}, but only for streams in which the group has no segments. Deletions in other streams are
     * detected and reported by their readers.
     */
    static Future<Skipped> findStreams(Resources resources, GroupState state) {
        return skip(resources, state, stream -> !hasSegments(state, stream));
    }

    private static Future<Skipped> skip(Resources resources, GroupState state, Predicate<String> isLookedAt) {
        DeletedData data = new DeletedData(resources, state);
        Future<Void> done = Future.succeededFuture();
        for (Map.Entry<String, Bounds> stream :
                state.config().settings().streams().entrySet()) {
            boolean ends = stream.getValue().to().isPresent();
            if (isLookedAt.test(stream.getKey())) {
                done = done.compose(before -> data.skip(StreamName.of(stream.getKey()), ends));
            }
        }
        return done.map(all -> new Skipped(data.result(state), data.found));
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
        return isAnyOf(stream, state.unassigned().keySet())
                || isAnyOf(stream, state.future().keySet())
                || state.assigned().values().stream().anyMatch(segments -> isAnyOf(stream, segments.keySet()));
    }

    private static boolean isAnyOf(String stream, Set<String> segments) {
        return segments.stream().anyMatch(segment -> isOf(stream, segment));
    }

    private static boolean isOf(String stream, String segment) {
        return SegmentName.parse(segment)
                .filter(name -> name.scopedStream().equals(stream))
                .isPresent();
    }

    private static long id(String segment) {
        return SegmentName.parse(segment).orElseThrow().id();
    }

    private Future<Void> skip(StreamName stream, boolean ends) {
        String name = stream.toString();
        boolean isRead = !hasSegments(state, name);
        if (isRead && ends) {
            return Future.succeededFuture();
        }
        return resources
                .streams()
                .head(stream)
                .compose(head -> isRead
                        ? beginAgain(stream, head)
                        : toHead(stream, head).map(passed -> {
                            if (found.get(name) == Deleted.FORMER_STREAM && !ends && !hasSegments(state, name)) {
                                begin(stream, head);
                            }
                            return null;
                        }))
                .recover(cause -> {
                    if (cause instanceof NotFoundException) {
                        free(name).forEach(segment -> complete(segment, Map.of()));
                        found.put(name, Deleted.STREAM);
                        return Future.succeededFuture();
                    }
                    return Future.failedFuture(cause);
                });
    }

    /** Returns a stream's unassigned segments, oldest first. */
    private List<String> free(String stream) {
        return state.unassigned().keySet().stream()
                .filter(segment -> isOf(stream, segment))
                .sorted(Comparator.comparingLong(DeletedData::id))
                .toList();
    }

    /**
     * Checks whether a fully read stream has been recreated, meaning that it is writable or never contained the last
     * checkpoint's segments. The state holds no other stream identity, so a sealed stream is assumed to be the original
     * if the last checkpoint does not reference it.
     */
    static Future<Boolean> isCreatedAgain(Resources resources, StreamName stream, GroupState state) {
        // The highest segment number belongs to the newest incarnation of the stream, regardless of epoch.
        Optional<Long> read = state.checkpoints().last().keySet().stream()
                .filter(segment -> isOf(stream.toString(), segment))
                .map(DeletedData::id)
                .max(Comparator.comparingInt(SegmentName::numberOf));
        return resources
                .streams()
                .currentSegments(stream)
                .compose(current -> current.isEmpty() && read.isPresent()
                        ? neverHad(resources, stream, read.get())
                        : Future.succeededFuture(!current.isEmpty()));
    }

    private static Future<Boolean> neverHad(Resources resources, StreamName stream, long segmentId) {
        return resources
                .streams()
                .successors(stream, segmentId)
                .map(false)
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture(true) : Future.failedFuture(cause));
    }

    private Future<Void> beginAgain(StreamName stream, SortedMap<Long, Long> head) {
        return isCreatedAgain(resources, stream, state).map(isAnother -> {
            if (isAnother) {
                begin(stream, head);
            }
            return null;
        });
    }

    private void begin(StreamName stream, SortedMap<Long, Long> head) {
        SortedMap<String, Long> segments = new TreeMap<>();
        head.forEach((id, offset) -> segments.put(Segments.nameOf(stream, id), offset));
        state = state.withSegments(segments);
        checkpoint.putAll(segments);
    }

    private Future<Void> toHead(StreamName stream, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .segmentsBetween(stream, head, Map.of())
                .compose(left -> pass(stream, head, Set.copyOf(left)));
    }

    /** Skips deleted segments recursively, oldest first. */
    private Future<Void> pass(StreamName stream, SortedMap<Long, Long> head, Set<Long> left) {
        String name = stream.toString();
        Optional<String> deleted = free(name).stream()
                .filter(segment -> !left.contains(id(segment)))
                .findFirst();
        if (deleted.isEmpty()) {
            free(name).forEach(segment -> move(name, segment, head.getOrDefault(id(segment), 0L)));
            return Future.succeededFuture();
        }
        String segment = deleted.get();
        return successors
                .of(segment, state)
                .map(followers -> {
                    if (state.unassigned().getOrDefault(segment, Place.FINISHED) >= 0) {
                        found.putIfAbsent(name, Deleted.EVENTS);
                    }
                    return followers;
                })
                .recover(cause -> {
                    if (cause instanceof NotFoundException) {
                        found.put(name, Deleted.FORMER_STREAM);
                        return Future.succeededFuture(Map.of());
                    }
                    return Future.failedFuture(cause);
                })
                .compose(followers -> {
                    complete(segment, followers);
                    return pass(stream, head, left);
                });
    }

    private void complete(String segment, Map<String, GroupRecord.FutureSegment> followers) {
        checkpoint.remove(segment);
        state = state.apply(new AcquireSegment(SKIPPER, segment))
                .completed(new CompleteSegment(
                        SKIPPER, segment, Optional.ofNullable(state.ranges().get(segment)), followers));
    }

    /** Advances the position in a truncated segment to its start offset. */
    private void move(String stream, String segment, long start) {
        long offset = state.unassigned().getOrDefault(segment, Place.FINISHED);
        if (offset >= 0 && offset < start) {
            found.putIfAbsent(stream, Deleted.EVENTS);
            checkpoint.put(segment, start);
            state = state.apply(new AcquireSegment(SKIPPER, segment))
                    .apply(new ReleaseSegment(SKIPPER, segment, start));
        }
    }

    private GroupState result(GroupState before) {
        GroupState after = state.apply(new RemoveReader(SKIPPER, Map.of()));
        return after.equals(before) ? before : after.withCheckpoint(checkpoint);
    }
}
