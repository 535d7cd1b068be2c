/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The configuration of a reader group. Clients compare it field by field.
 *
 * @param retentionType the wire code: 0 for none, 1 for manual release, 2 for release at the last checkpoint. A
 *     non-zero value subscribes the group to its streams
 * @param generation starts at 0 and is incremented by each update
 * @param id the group ID; assigned by the controller if it is all zeros in a create request
 * @param startCuts the start cut for each stream, possibly unbounded
 * @param endCuts the end cut for each stream, possibly unbounded
 * @param rolloverBytes the rollover size of the group's state stream, or 0 for the default
 */
public record ReaderGroupConfiguration(
        long groupRefreshMillis,
        long automaticCheckpointMillis,
        int maxOutstandingCheckpoints,
        int retentionType,
        long generation,
        UUID id,
        SortedMap<StreamName, StreamCut> startCuts,
        SortedMap<StreamName, StreamCut> endCuts,
        long rolloverBytes) {

    public static final UUID NO_ID = new UUID(0, 0);

    public ReaderGroupConfiguration {
        startCuts = Collections.unmodifiableSortedMap(new TreeMap<>(startCuts));
        endCuts = Collections.unmodifiableSortedMap(new TreeMap<>(endCuts));
    }

    /** Creates a configuration that reads the given streams in full, with the client's default settings. */
    public static ReaderGroupConfiguration forStreams(UUID id, int retentionType, StreamName... streams) {
        Map<StreamName, StreamCut> cuts = new TreeMap<>();
        for (StreamName stream : streams) {
            cuts.put(stream, StreamCut.UNBOUNDED);
        }
        return new ReaderGroupConfiguration(
                3_000, 30_000, 3, retentionType, 0, id, new TreeMap<>(cuts), new TreeMap<>(cuts), 0);
    }

    public boolean isSubscriber() {
        return retentionType != 0;
    }

    public ReaderGroupConfiguration with(UUID newId, long newGeneration) {
        return new ReaderGroupConfiguration(
                groupRefreshMillis,
                automaticCheckpointMillis,
                maxOutstandingCheckpoints,
                retentionType,
                newGeneration,
                newId,
                startCuts,
                endCuts,
                rolloverBytes);
    }
}
