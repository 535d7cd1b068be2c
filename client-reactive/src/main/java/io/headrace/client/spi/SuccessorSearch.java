/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;

/**
 * Finds the successors to read after a finished segment, for a reader or group that may start and end at any cut.
 *
 * <p>A checkpoint taken during scaling needs special handling. It lists only unfinished segments, so it may contain
 * just one of two merged segments. A reader that starts there never reads the other one, so the successor must not wait
 * for it. A reader that ends there must not continue to the successor. Not thread-safe.
 */
final class SuccessorSearch {
    /**
     * A cached successor lookup.
     *
     * @param epoch an epoch that existed at the time of the lookup; if the segment had no successors yet, they will
     *     belong to a later epoch
     */
    private record Lookup(int epoch, Future<List<Successor>> response) {}

    private final LongFunction<Future<List<Successor>>> successors;

    /** Lookups by segment ID. Cached because thousands of searches may traverse the same thousands of segments. */
    private final SortedMap<Long, Lookup> lookups = new TreeMap<>();

    /**
     * Creates a search. The caller must discard it after a failed lookup, since later lookups may also fail.
     *
     * @param successors fetches a segment's successors; yields an empty list if the segment is not sealed or the entire
     *     stream is sealed
     */
    SuccessorSearch(LongFunction<Future<List<Successor>>> successors) {
        this.successors = successors;
    }

    /**
     * Finds the successors of a fully read segment, each with the predecessors it must wait for. The result is empty if
     * the stream is sealed.
     *
     * @param known the IDs of all segments being read or waiting for predecessors, including this one; may be slightly
     *     stale
     * @param ends the segment IDs of the end cut; empty if unbounded
     */
    Future<List<Successor>> findSuccessors(long segment, Collection<Long> known, Collection<Long> ends) {
        if (!known.isEmpty()) {
            // Searches never traverse segments older than all known segments.
            lookups.headMap(Collections.min(known)).clear();
        }
        lookups.remove(segment); // one old segment that stays open would otherwise retain all later lookups
        return successors.apply(segment).compose(all -> {
            List<Successor> candidates = all.stream()
                    .filter(candidate -> ends.contains(candidate.segment().id())
                            || Collections.disjoint(candidate.predecessors(), ends))
                    .toList();
            Set<Long> missing = new TreeSet<>();
            candidates.stream()
                    .filter(candidate -> !known.contains(candidate.segment().id()))
                    .forEach(candidate -> missing.addAll(candidate.predecessors()));
            missing.removeAll(known);
            return unreachableFrom(ends, missing).compose(within -> {
                missing.removeAll(within); // the remaining segments are past the end cut
                return unreachableFrom(known, within)
                        .map(unreachable -> candidates.stream()
                                .filter(candidate ->
                                        ends.contains(candidate.segment().id())
                                                || Collections.disjoint(candidate.predecessors(), missing))
                                .map(candidate -> withoutPredecessors(unreachable, candidate))
                                .toList());
            });
        });
    }

    private static Successor withoutPredecessors(Set<Long> unreachable, Successor successor) {
        return new Successor(
                successor.segment(),
                successor.predecessors().stream()
                        .filter(id -> !unreachable.contains(id))
                        .toList());
    }

    /**
     * Finds the start segments that are not past the end cut. Truncation can move the start past the end.
     *
     * @param starts the start offsets by segment ID
     * @param ends the segment IDs of the end cut; empty if unbounded
     */
    Future<Set<Long>> excludePastEnd(Map<Long, Long> starts, Collection<Long> ends) {
        Set<Long> before = new TreeSet<>(ends);
        starts.forEach((id, offset) -> {
            if (offset >= 0) {
                // A start segment cannot be a successor of an unfinished start segment.
                before.remove(id);
            }
        });
        Set<Long> others = new TreeSet<>(starts.keySet());
        others.removeAll(ends);
        return unreachableFrom(before, others).map(within -> {
            Set<Long> all = new TreeSet<>(starts.keySet());
            all.removeIf(id -> others.contains(id) && !within.contains(id));
            return all;
        });
    }

    /** Finds whether any of {@code others} is a direct or transitive successor of a segment. */
    Future<Boolean> precedesAny(long segment, Set<Long> others) {
        return unreachableFrom(List.of(segment), others).map(unreachable -> unreachable.size() < others.size());
    }

    /** Finds the {@code segments} that are not direct or transitive successors of any of {@code others}. */
    private Future<Set<Long>> unreachableFrom(Collection<Long> others, Collection<Long> segments) {
        if (segments.isEmpty()) {
            return Future.succeededFuture(Set.of());
        }
        Promise<Set<Long>> found = Promise.promise();
        traverse(new TreeSet<>(others), new TreeSet<>(segments), found);
        return found.future();
    }

    /**
     * Traverses the successors of {@code frontier}, oldest first, and removes them from {@code remaining}. Modifies both sets.
     */
    private void traverse(SortedSet<Long> frontier, SortedSet<Long> remaining, Promise<Set<Long>> found) {
        while (!remaining.isEmpty()
                && !frontier.isEmpty()
                && SegmentName.epochOf(frontier.first()) < SegmentName.epochOf(remaining.last())) {
            long oldest = frontier.first();
            frontier.remove(oldest);
            Future<List<Successor>> response = lookUp(oldest, SegmentName.epochOf(remaining.last()));
            if (!response.succeeded()) {
                response.onComplete(
                        candidates -> {
                            visit(candidates, frontier, remaining);
                            traverse(frontier, remaining, found);
                        },
                        found::fail);
                return;
            }
            visit(response.result(), frontier, remaining);
        }
        found.complete(remaining);
    }

    private static void visit(List<Successor> candidates, SortedSet<Long> frontier, SortedSet<Long> remaining) {
        for (Successor candidate : candidates) {
            remaining.remove(candidate.segment().id());
            frontier.add(candidate.segment().id());
        }
    }

    /** Looks up a segment's successors. The result includes at least all successors created up to {@code epoch}. */
    private Future<List<Successor>> lookUp(long segment, int epoch) {
        Lookup cached = lookups.get(segment);
        if (cached != null && (epoch <= cached.epoch || isSealed(cached.response))) {
            return cached.response;
        }
        Future<List<Successor>> response = successors.apply(segment);
        lookups.put(segment, new Lookup(epoch, response));
        return response;
    }

    private static boolean isSealed(Future<List<Successor>> response) {
        return response.succeeded() && !response.result().isEmpty();
    }
}
