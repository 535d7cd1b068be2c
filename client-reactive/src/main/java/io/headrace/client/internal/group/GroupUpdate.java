/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import java.util.ArrayList;
import java.util.List;

/** Collects the records of one conditional append, and tracks the state that they produce. Not thread-safe. */
final class GroupUpdate {

    private final GroupState before;
    private final List<GroupRecord> records = new ArrayList<>();

    /** The state after the first {@link #applied} records. Applying copies the state, so it waits until that is needed. */
    private GroupState state;

    private int applied;
    private boolean completesSegments;

    GroupUpdate(GroupState before) {
        this.before = before;
        this.state = before;
    }

    /** Returns the state after the records added so far. */
    GroupState state() {
        if (applied < records.size()) {
            state = state.applyAll(records.subList(applied, records.size()));
            applied = records.size();
        }
        return state;
    }

    void add(GroupRecord change) {
        if (change instanceof GroupRecord.CompleteSegment complete) {
            completesSegments = true;
            state = state().withCompletedSegment(complete);
            applied++;
        }
        records.add(change);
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
