/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.read.SuccessorSearch;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Resolves the segments that a group reads after a finished segment. Confined to the event loop. */
final class GroupSuccessorResolver {
    private final LoopResources resources;
    private final Map<StreamName, SuccessorSearch> byStream = new HashMap<>();

    GroupSuccessorResolver(LoopResources resources) {
        this.resources = resources;
    }

    /**
     * Resolves a segment's successors, keyed by qualified name. The result is empty if the stream is sealed or the
     * group's end cut falls within the segment. Successors already in the group are omitted, since the group may have
     * started from a cut at which only some of them had been started.
     *
     * @param state the group state, which may be slightly stale
     */
    Future<Map<String, FutureSegment>> resolve(String segment, GroupState state) {
        if (state.ends().getOrDefault(segment, Long.MAX_VALUE) != Long.MAX_VALUE) {
            return Future.succeededFuture(Map.of());
        }
        SegmentName name = SegmentName.parse(segment).orElseThrow();
        StreamName stream = new StreamName(name.scope(), name.stream());
        Set<Long> known = knownSegmentIds(state, stream);
        return byStream.computeIfAbsent(stream, this::search)
                .findSuccessors(name.id(), known, ids(state.ends().keySet(), stream))
                .map(successors -> {
                    Map<String, FutureSegment> byName = new TreeMap<>();
                    for (io.headrace.client.Successor successor : successors) {
                        long id = successor.segment().id();
                        if (!known.contains(id)) {
                            byName.put(
                                    SegmentOperations.nameOf(stream, id),
                                    new FutureSegment(
                                            Set.copyOf(successor.predecessors()),
                                            SegmentOperations.range(successor.segment())));
                        }
                    }
                    return byName;
                });
    }

    private SuccessorSearch search(StreamName stream) {
        return new SuccessorSearch(segment -> resources.streams().successors(stream, segment));
    }

    /** Returns the IDs of the group's assigned, unassigned and future segments. */
    private static Set<Long> knownSegmentIds(GroupState state, StreamName stream) {
        Set<String> names = new HashSet<>(state.unassigned().keySet());
        state.assigned().values().forEach(offsets -> names.addAll(offsets.keySet()));
        names.addAll(state.future().keySet());
        return ids(names, stream);
    }

    private static Set<Long> ids(Set<String> segments, StreamName stream) {
        Set<Long> ids = new TreeSet<>();
        segments.forEach(segment -> SegmentName.parse(segment)
                .filter(name -> name.scopedStream().equals(stream.toString()))
                .ifPresent(name -> ids.add(name.id())));
        return ids;
    }
}
