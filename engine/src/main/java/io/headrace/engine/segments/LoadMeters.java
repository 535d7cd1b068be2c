/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.Turn;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures and reports the load of segments that have a scaling policy. Measurements are volatile and restart when the
 * partition owner changes. Only recently written segments have a meter.
 */
final class LoadMeters {
    private static final int KBYTES = 1;
    private static final int EVENTS = 2;

    /** Maximum number of meters checked per partition tick, which bounds the tick duration. */
    private static final int SWEEP = 256;

    private final LoadOptions options;
    private final LoadReports reports;
    private final LongObjectMap<LoadMeter> bySegment = new LongObjectHashMap<>();

    /** All meters in arbitrary order, and the index of the next one to check. */
    private final List<LoadMeter> all = new ArrayList<>();

    private int next;

    /**
     * Segments with lower IDs were inherited from a previous owner. Those without a write within {@code idleMillis} are
     * idle, but may never have been reported as such.
     */
    private long firstOwn;

    private boolean inheritedReported;
    private long ownedSinceMillis;

    LoadMeters(LoadOptions options, LoadReports reports) {
        this.options = options;
        this.reports = reports;
    }

    int count() {
        return all.size();
    }

    void recovered(SegmentsState state, long nowMillis) {
        ownedSinceMillis = nowMillis;
        firstOwn = state.nextId();
    }

    /** Returns whether the segment has a load-based scaling policy. */
    static boolean isMeasured(Segment segment) {
        return segment.scaleType == KBYTES || segment.scaleType == EVENTS;
    }

    /**
     * Starts measuring after segment creation or a policy change, so that a segment without writes is reported as idle.
     */
    void policySet(Segment segment, long nowMillis) {
        LoadMeter meter = bySegment.get(segment.id);
        if (meter != null && !meter.fits(segment)) {
            ended(segment);
            meter = null;
        }
        if (meter == null && isMeasured(segment)) {
            add(segment, nowMillis, nowMillis);
        }
    }

    /** Stops measuring a segment. */
    void ended(Segment segment) {
        ended(segment.id);
    }

    private void ended(long segment) {
        LoadMeter meter = bySegment.remove(segment);
        if (meter != null) {
            LoadMeter last = all.remove(all.size() - 1);
            if (last != meter) {
                all.set(meter.index, last);
                last.index = meter.index;
            }
        }
    }

    void appended(Segment segment, int bytes, int events, Turn<SegmentCommand, SegmentReply> turn) {
        if (!isMeasured(segment)) {
            return;
        }
        long now = turn.now();
        LoadMeter meter = bySegment.get(segment.id);
        if (meter == null) {
            meter = add(segment, now, now);
        }
        meter.add(bytes, events, now);
        report(meter, turn);
    }

    /**
     * Records a merge as if the data had been written evenly over the source's lifetime.
     *
     * @param source the source segment before the merge; a transient segment counts as one event
     */
    void merged(Segment target, Segment source, Turn<SegmentCommand, SegmentReply> turn) {
        ended(source);
        if (!isMeasured(target)) {
            return;
        }
        long now = turn.now();
        LoadMeter meter = bySegment.get(target.id);
        if (meter == null) {
            // The target has had no writes under this owner; otherwise it would have a meter.
            long known = Math.max(ownedSinceMillis, target.createdMillis);
            meter = add(target, Math.min(now, Math.max(known, source.createdMillis)), now);
        }
        long events = source.isTransient ? 1 : source.eventCount;
        meter.addSpread(source.length, events, source.createdMillis, now);
    }

    /** Reports the load of a merge target if a report is due. Called after all merges have been recorded. */
    void mergesDone(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        LoadMeter meter = bySegment.get(target.id);
        if (meter != null) {
            report(meter, turn);
        }
    }

    private LoadMeter add(Segment segment, long startMillis, long nowMillis) {
        LoadMeter meter = new LoadMeter(segment, options, startMillis, nowMillis);
        meter.index = all.size();
        all.add(meter);
        bySegment.put(segment.id, meter);
        return meter;
    }

    private void report(LoadMeter meter, Turn<SegmentCommand, SegmentReply> turn) {
        if (meter.takeReport(turn.now())) {
            send(meter.name, meter.load(turn.now(), false), turn);
        }
    }

    private void send(String segment, Load load, Turn<SegmentCommand, SegmentReply> turn) {
        turn.afterCommit(() -> reports.report(segment, load));
    }

    /**
     * Reports segments that have become idle. Returns true exactly once, when the caller must pass all segments to
     * {@link #reportIfInherited}.
     */
    boolean tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (int left = Math.min(SWEEP, all.size()); left > 0; left--) {
            next = next < all.size() ? next : 0;
            LoadMeter meter = all.get(next);
            if (meter.isIdle(turn.now())) {
                send(meter.name, meter.load(turn.now(), true), turn);
                ended(meter.segment);
            } else {
                next++;
            }
        }
        boolean due = !inheritedReported && turn.now() - ownedSinceMillis >= options.idleMillis();
        inheritedReported |= due;
        return due;
    }

    void reportIfInherited(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        if (segment.id < firstOwn && isMeasured(segment) && !segment.sealed && bySegment.get(segment.id) == null) {
            long owned = turn.now() - ownedSinceMillis;
            send(segment.name, Load.silence(segment.scaleType, owned, turn.now()), turn);
        }
    }
}
