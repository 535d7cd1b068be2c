/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.ReaderGroupDescription.Member;
import io.headrace.client.admin.ReaderGroupDescription.PendingCheckpoint;
import io.headrace.client.admin.ReaderGroupDescription.Session;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Describes a group state. The views are computed on demand.
 *
 * @param heartbeats the known times of the last heartbeats, by member ID
 */
record GroupSnapshot(GroupState state, long revision, Map<String, Instant> heartbeats)
        implements ReaderGroupDescription {
    @Override
    public UUID id() {
        return state.config().id();
    }

    @Override
    public List<Member> members() {
        return state.assigned().keySet().stream()
                .map(this::member)
                .sorted(Comparator.comparing(Member::name))
                .toList();
    }

    private Member member(String id) {
        return new Member(
                MemberId.nameOf(id),
                MemberId.parse(id)
                        .map(parsed -> new Session(parsed.timeout(), Optional.ofNullable(heartbeats.get(id)))),
                Collections.unmodifiableSortedMap(state.segmentsOf(id)));
    }

    /** A Pravega reader can join under the name of a member with a session, in which case the two are merged. */
    @Override
    public SortedMap<String, SortedSet<String>> assignments() {
        SortedMap<String, SortedSet<String>> segments = new TreeMap<>();
        state.assigned()
                .forEach((id, offsets) -> segments.computeIfAbsent(MemberId.nameOf(id), name -> new TreeSet<>())
                        .addAll(offsets.keySet()));
        return segments;
    }

    @Override
    public SortedSet<String> unassignedSegments() {
        return new TreeSet<>(state.unassigned().keySet());
    }

    @Override
    public List<PendingCheckpoint> pendingCheckpoints() {
        CheckpointState checkpoints = state.checkpoints();
        return checkpoints.names().stream()
                .filter(name -> !checkpoints.isComplete(name) && !CheckpointState.isSilent(name))
                .map(name -> new PendingCheckpoint(
                        name, names(checkpoints.waiting().getOrDefault(name, Collections.emptySortedSet()))))
                .toList();
    }

    private static SortedSet<String> names(Collection<String> ids) {
        return ids.stream().map(MemberId::nameOf).collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public SortedMap<String, StreamCut> lastCheckpoint() {
        return GroupView.lastCheckpoint(state);
    }

    @Override
    public SortedMap<String, StreamCut> lastKnownCuts() {
        return GroupView.lastRead(state);
    }

    @Override
    public SortedMap<String, StreamCut> confirmedCuts() {
        return GroupView.confirmed(state);
    }

    @Override
    public Optional<StreamName> deadLetterStream() {
        return state.deadLetterStream();
    }
}
