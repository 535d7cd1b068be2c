/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import java.util.ArrayList;
import java.util.List;

/** Collects the records of one conditional append, and tracks the state that they produce. Not thread-safe. */
final class GroupUpdate {

    private final GroupState before;
    private final List<GroupRecord> records = new ArrayList<>();
    private GroupState state;
    private boolean completesSegments;

    GroupUpdate(GroupState before) {
        this.before = before;
        this.state = before;
    }

    /** Returns the state after the records added so far. */
    GroupState state() {
        return state;
    }

    void add(GroupRecord change) {
        records.add(change);
        if (change instanceof GroupRecord.CompleteSegment complete) {
            completesSegments = true;
            state = state.withCompletedSegment(complete);
        } else {
            state = state.apply(change);
        }
    }

    void addAll(List<GroupRecord> changes) {
        changes.forEach(this::add);
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    /** Returns the records to append; see {@link GroupState#recordsFor}. */
    List<GroupRecord> records() {
        return completesSegments ? before.recordsFor(records) : records;
    }
}
