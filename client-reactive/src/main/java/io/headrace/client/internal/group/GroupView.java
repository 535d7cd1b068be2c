/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Derives user-facing views from the group state. */
public final class GroupView {
    private static final int SILENT_NAME_BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    private GroupView() {}

    /** Returns the IDs of the members with the given name or ID. */
    static List<String> membersNamed(GroupState state, String name) {
        return state.assigned().keySet().stream()
                .filter(id -> id.startsWith(name))
                .filter(id -> id.equals(name) || MemberId.nameOf(id).equals(name))
                .toList();
    }

    /**
     * Returns the group's position: the reported offsets of assigned segments and the resume offsets of unassigned
     * segments.
     */
    public static SortedMap<String, StreamCut> lastRead(GroupState state) {
        SortedMap<String, Long> positions = new TreeMap<>(state.lastRead());
        positions.putAll(state.unassigned());
        return StreamCutConverter.byStream(positions);
    }

    /** Returns the cuts at which reading would resume if all current readers went offline. */
    public static SortedMap<String, StreamCut> confirmed(GroupState state) {
        Map<String, Long> positions = new TreeMap<>(state.unassigned());
        state.assigned().values().forEach(positions::putAll);
        return StreamCutConverter.byStream(positions);
    }

    public static SortedMap<String, StreamCut> lastCheckpoint(GroupState state) {
        return StreamCutConverter.byStream(state.checkpoints().last());
    }

    /**
     * Returns the group's configuration with the given start cuts. Cuts for streams that the group no longer reads are
     * ignored.
     *
     * @throws IllegalArgumentException if cuts are given but none matches a stream of the group
     */
    public static ReaderGroupConfiguration startingAt(GroupState state, Map<String, StreamCut> cuts) {
        ReaderGroupConfiguration settings = state.config().settings();
        Map<StreamName, StreamCut> byName = new HashMap<>();
        cuts.forEach((stream, cut) -> {
            if (settings.streams().containsKey(stream)) {
                byName.put(StreamName.of(stream), cut);
            }
        });
        if (byName.isEmpty() && !cuts.isEmpty()) {
            throw new IllegalArgumentException("checkpoint covers streams " + cuts.keySet()
                    + ", but the reader group reads " + settings.streams().keySet());
        }
        return settings.from(byName);
    }

    /** Generates a unique name for a silent checkpoint. */
    public static String silentName() {
        byte[] random = new byte[SILENT_NAME_BYTES];
        RANDOM.nextBytes(random);
        return CheckpointState.silentName(Base64.getEncoder().encodeToString(random));
    }
}
