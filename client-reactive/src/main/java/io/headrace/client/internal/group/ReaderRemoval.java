/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.UpdateDistance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Builds the records for a reader that leaves its group or is marked offline. All clients compute a group's lag from
 * the last reported positions or from the last checkpoint. The records therefore report the reader's unprocessed events
 * as unread, and the last reader to leave takes a checkpoint at the resume position.
 */
final class ReaderRemoval {
    private ReaderRemoval() {}

    /** Returns the records that remove several readers. */
    static List<GroupRecord> records(GroupState state, List<String> readers, Map<String, Long> offsets) {
        GroupUpdate update = new GroupUpdate(state);
        readers.forEach(reader -> update.addAll(records(update.state(), reader, offsets)));
        return update.records();
    }

    /**
     * @param offsets the resume offsets for the reader's segments; missing entries default to the offsets in the state
     */
    static List<GroupRecord> records(GroupState state, String reader, Map<String, Long> offsets) {
        SortedMap<String, SegmentPosition> positions = new TreeMap<>();
        state.segmentsOf(reader)
                .forEach((segment, offset) ->
                        positions.put(segment, state.position(segment, offsets.getOrDefault(segment, offset))));
        if (positions.isEmpty()) {
            return List.of(new RemoveReader(reader, offsets));
        }
        List<GroupRecord> records = new ArrayList<>();
        records.add(new UpdateDistance(reader, 0, positions));
        boolean isLast = state.assigned().size() == 1;
        if (isLast && !state.config().settings().checkpointInterval().isZero()) {
            String checkpoint = UUID.randomUUID().toString();
            records.add(new CreateCheckpoint(checkpoint));
            records.add(new RemoveReader(reader, offsets));
            records.add(new ClearCheckpointsBefore(checkpoint));
        } else {
            records.add(new RemoveReader(reader, offsets));
        }
        return Collections.unmodifiableList(records);
    }
}
