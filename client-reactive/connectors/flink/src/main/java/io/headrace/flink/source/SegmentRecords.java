/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.apache.flink.connector.base.source.reader.RecordsWithSplitIds;
import org.jspecify.annotations.Nullable;

/** Carries one segment's events, or its end marker, to the task thread. */
final class SegmentRecords implements RecordsWithSplitIds<Event<byte[]>> {
    private @Nullable String segment;
    private final Iterator<Event<byte[]>> events;
    private final Set<String> finished;
    private Runnable onProcessed = () -> {};

    private SegmentRecords(@Nullable String segment, List<Event<byte[]>> events, Set<String> finished) {
        this.segment = segment;
        this.events = events.iterator();
        this.finished = finished;
    }

    static SegmentRecords none() {
        return new SegmentRecords(null, List.of(), Set.of());
    }

    /** Returns a batch without events that runs an action on the task thread, after all earlier events. */
    static SegmentRecords running(Runnable action) {
        SegmentRecords records = none();
        records.onProcessed = action;
        return records;
    }

    static SegmentRecords of(String segment, List<Event<byte[]>> events) {
        return new SegmentRecords(segment, events, Set.of());
    }

    static SegmentRecords endOf(String segment) {
        return new SegmentRecords(null, List.of(), Set.of(segment));
    }

    @Override
    public @Nullable String nextSplit() {
        String next = segment;
        segment = null;
        return next;
    }

    @Override
    public @Nullable Event<byte[]> nextRecordFromSplit() {
        return events.hasNext() ? events.next() : null;
    }

    @Override
    public Set<String> finishedSplits() {
        return finished;
    }

    @Override
    public void recycle() {
        onProcessed.run();
    }
}
