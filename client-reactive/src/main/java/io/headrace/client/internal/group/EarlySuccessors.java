/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.internal.group.SegmentProgress.Role;
import io.headrace.codecs.name.SegmentName;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The rules by which a member reads past a sealed segment that still has unfinished events, so that only their keys wait.
 * All functions are pure.
 *
 * <p>The segment stays assigned at its first unfinished event, so checkpoints, retention and other clients never pass that
 * event. Its owner reads a successor <i>early</i>, without an assignment, if it holds all of the successor's incomplete
 * predecessors and has read them to their ends. No other member can then do so. The successor's progress is stored from
 * offset 0, atomically with that of the predecessors. Every acquisition in the stream discards it, and a member that honors the
 * predecessor's progress stores it again. A key's older events are therefore never repeated without its newer ones.
 *
 * <p>The append that completes the last predecessor also acquires the successor. Releasing a predecessor stops its
 * successors. If a merge waits for failing events at several members, their {@linkplain Role#STALLED stalled} segments move to
 * one of them, the <i>collector</i>.
 */
final class EarlySuccessors {
    private EarlySuccessors() {}

    /** Returns the successors of the given finished segments, each with the names of its incomplete predecessors. */
    static SortedMap<String, Set<String>> of(Collection<OwnedSegment> finished, GroupState state) {
        SortedMap<String, Set<String>> waiting = new TreeMap<>();
        if (finished.isEmpty()) {
            return waiting;
        }
        for (OwnedSegment segment : finished) {
            Objects.requireNonNull(segment.successors)
                    .forEach((name, successor) -> waiting.put(name, names(name, successor.predecessors())));
        }
        // The state lists a successor as soon as one of its predecessors is complete.
        state.future().forEach((name, remaining) -> waiting.put(name, names(name, remaining)));
        waiting.keySet().removeIf(state::isCurrent);
        waiting.values().removeIf(predecessors -> finished.stream().noneMatch(own -> predecessors.contains(own.name)));
        return waiting;
    }

    private static Set<String> names(String successor, Set<Long> ids) {
        SegmentName name = SegmentName.parse(successor).orElseThrow();
        return ids.stream()
                .map(id -> SegmentName.of(name.scope(), name.stream(), id).qualified())
                .collect(Collectors.toSet());
    }

    static boolean isStalled(GroupState state, String segment) {
        return state.progressIn(segment).role() == Role.STALLED;
    }

    /** Returns the member that owns the oldest assigned, stalled segment in the stream of the given one. */
    static Optional<String> collector(GroupState state, String segment) {
        Map<Long, String> owners = new TreeMap<>();
        state.assigned()
                .forEach((reader, offsets) -> GroupState.inStreamOf(segment, offsets).keySet().stream()
                        .filter(name -> isStalled(state, name))
                        .forEach(name ->
                                owners.put(SegmentName.parse(name).orElseThrow().id(), reader)));
        return owners.values().stream().findFirst();
    }
}
