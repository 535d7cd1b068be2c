/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The progress of deleting the table segments that clients have created in a scope. The controller does not know them, so it
 * lists them in every {@code segments} partition. Not persisted: a new owner lists what is left.
 */
final class TableSegmentRemoval {
    /** Bounds the names in memory, of which a partition returns about 8 KiB per call. */
    private static final int PARTITIONS_PER_STEP = 32;

    private final String scope;

    /** The name after which to continue, by the routing name of each partition that is not fully listed. */
    private final Map<String, String> cursors = new LinkedHashMap<>();

    private final List<Call> deletions = new ArrayList<>();

    /** Starts at the beginning of the partitions, each of which is given by a name that it owns. */
    TableSegmentRemoval(String scope, List<String> partitions) {
        this.scope = scope;
        partitions.forEach(partition -> cursors.put(partition, ""));
    }

    boolean isDone() {
        return cursors.isEmpty() && deletions.isEmpty();
    }

    List<Call> nextStep() {
        if (!deletions.isEmpty()) {
            return List.copyOf(deletions);
        }
        return cursors.entrySet().stream()
                .limit(PARTITIONS_PER_STEP)
                .<Call>map(cursor -> new Call.ToSegment(
                        new SegmentCommand.ListTableSegments(cursor.getKey(), scope, cursor.getValue())))
                .toList();
    }

    void onStepCompleted(CallResults results) {
        if (results.calls().equals(deletions)) {
            deletions.clear();
        }
        for (int i = 0; i < results.calls().size(); i++) {
            if (results.calls().get(i) instanceof Call.ToSegment call
                    && results.replies().get(i) instanceof SegmentReply.TableSegments found) {
                onListed(call.command().segment(), found);
            }
        }
    }

    private void onListed(String partition, SegmentReply.TableSegments found) {
        for (String name : found.names()) {
            deletions.add(new Call.ToSegment(new SegmentCommand.DeleteListed(name, found.nextId())));
        }
        if (found.next().isEmpty()) {
            cursors.remove(partition);
        } else {
            cursors.put(partition, found.next());
        }
    }
}
