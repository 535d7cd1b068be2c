/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** Translates between a group's state and the {@link ReadFrontier} of each stream. Confined to the event loop. */
final class GroupSuccessorResolver {
    private record Bounded(StreamName stream, Map<Long, Long> ends) {}

    private final BiFunction<StreamName, Long, Future<List<Successor>>> history;
    private final Map<Bounded, ReadFrontier> frontiers = new HashMap<>();

    GroupSuccessorResolver(LoopResources resources) {
        this(resources.streams()::successors);
    }

    GroupSuccessorResolver(BiFunction<StreamName, Long, Future<List<Successor>>> history) {
        this.history = history;
    }

    /**
     * Resolves a segment's successors, keyed by qualified name. The result is empty if the stream is sealed or the
     * group's end cut falls within the segment. Successors already in the group are omitted, since the group may have
     * started from a cut at which only some of them had been started.
     *
     * @param state the group state, which may be slightly stale
     */
    Future<Map<String, FutureSegment>> resolve(String segment, GroupState state) {
        SegmentName name = SegmentName.parse(segment).orElseThrow();
        StreamName stream = new StreamName(name.scope(), name.stream());
        Set<Long> known = state.segmentIds(stream);
        Bounded key = new Bounded(stream, state.endsOf(stream));
        return frontiers
                .computeIfAbsent(key, absent -> new ReadFrontier(id -> history.apply(stream, id), key.ends()))
                .successors(name.id(), known)
                .onFailure(cause -> frontiers.remove(key))
                .map(successors -> {
                    Map<String, FutureSegment> byName = new TreeMap<>();
                    for (Successor successor : successors) {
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
}
