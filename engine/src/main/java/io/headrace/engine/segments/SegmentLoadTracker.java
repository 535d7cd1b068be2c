/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.Turn;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Measures and reports the load of segments that have a scaling policy. Measurements are volatile and restart when the
 * partition owner changes. Only recently written segments have a meter, and at most as many as fit in the segment cache.
 * {@link IdleSegmentScanner} finds the others.
 */
final class SegmentLoadTracker {
    private static final int KBYTES = 1;
    private static final int EVENTS = 2;

    /** Maximum number of meters checked per partition tick, which bounds the tick duration. */
    private static final int MAX_METERS_PER_TICK = 256;

    /** The number of meters that a partition may have however small its cache is. */
    static final int MIN_CAPACITY = 1_024;

    /** Sampling finds a rarely written segment without maintaining an order on each append. */
    private static final int EVICTION_SAMPLES = 8;

    private final SegmentsState state;
    private final IdleSegmentScanner scanner;
    private final LoadOptions options;
    private final SegmentLoadListener listener;
    private final LongObjectMap<LoadMeter> bySegment = new LongObjectHashMap<>();

    /** All meters in arbitrary order, and the index of the next one to check. */
    private final List<LoadMeter> meters = new ArrayList<>();

    private int next;

    /**
     * Segments with lower IDs were inherited from a previous owner. Those without a write within {@code idleMillis} are
     * idle, but may never have been reported as such.
     */
    private long firstNewSegmentId;

    private boolean hasEvictedMeters;
    private long ownedSinceMillis;
    private long writeReportMillis;
    private @Nullable Consumer<String> writeListener;

    SegmentLoadTracker(SegmentsState state, LoadOptions options, SegmentLoadListener listener) {
        this.state = state;
        this.scanner = new IdleSegmentScanner(state, this::reportIfIdle);
        this.options = options;
        this.listener = listener;
    }

    int count() {
        return meters.size();
    }

    void onRecovered(long nowMillis) {
        scanner.schedule(nowMillis + options.idleMillis());
        ownedSinceMillis = nowMillis;
        firstNewSegmentId = state.nextId();
    }

    /** Returns whether the segment has a load-based scaling policy. */
    static boolean isMeasured(Segment segment) {
        return segment.scaleType == KBYTES || segment.scaleType == EVENTS;
    }

    /**
     * Starts measuring after segment creation or a policy change, so that a segment without writes is reported as idle.
     */
    void onPolicyChanged(Segment segment, long nowMillis) {
        LoadMeter meter = bySegment.get(Segment.hashKey(segment.id));
        if (meter != null && !meter.matchesPolicy(segment)) {
            removeMeter(segment);
            meter = null;
        }
        if (meter == null && isMeasured(segment)) {
            add(segment, nowMillis, nowMillis);
        }
    }

    /** Stops measuring a segment. */
    void removeMeter(Segment segment) {
        removeMeter(segment.id);
    }

    private void removeMeter(long segment) {
        LoadMeter meter = bySegment.remove(Segment.hashKey(segment));
        if (meter != null) {
            LoadMeter last = meters.remove(meters.size() - 1);
            if (last != meter) {
                meters.set(meter.index, last);
                last.index = meter.index;
            }
        }
    }

    /** See {@link SegmentsMachine#setWriteListener}. */
    void setWriteListener(long intervalMillis, Consumer<String> newListener) {
        writeReportMillis = intervalMillis;
        writeListener = newListener;
    }

    private void reportWrite(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        Consumer<String> receiver = writeListener;
        if (receiver == null || turn.now() < segment.nextWriteReportMillis) {
            return;
        }
        segment.nextWriteReportMillis = turn.now() + writeReportMillis;
        String name = segment.name;
        if (!segment.isTransient && !SegmentName.isTransactionSegment(name)) {
            turn.afterCommit(() -> receiver.accept(name));
        }
    }

    void recordAppend(Segment segment, int bytes, int events, Turn<SegmentCommand, SegmentReply> turn) {
        reportWrite(segment, turn);
        if (!isMeasured(segment)) {
            return;
        }
        long now = turn.now();
        LoadMeter meter = bySegment.get(Segment.hashKey(segment.id));
        if (meter == null) {
            meter = add(segment, now, now);
        }
        // After each seal, the Pravega client sends an empty append with an event count of 1 to all its other segments.
        // If these counted, scaling would cause more scaling.
        meter.add(bytes, bytes == 0 ? 0 : events, now);
        report(meter, turn);
    }

    /**
     * Records a merge as if the data had been written evenly over the source's lifetime.
     *
     * @param source the source segment before the merge; a transient segment counts as one event
     */
    void recordMerge(Segment target, Segment source, Turn<SegmentCommand, SegmentReply> turn) {
        removeMeter(source);
        reportWrite(target, turn);
        if (!isMeasured(target)) {
            return;
        }
        long now = turn.now();
        LoadMeter meter = bySegment.get(Segment.hashKey(target.id));
        if (meter == null) {
            // The target has had no recent writes under this owner; otherwise it would have a meter.
            long known = Math.max(ownedSinceMillis, target.createdMillis);
            meter = add(target, Math.min(now, Math.max(known, source.createdMillis)), now);
        }
        long events = source.isTransient ? 1 : source.eventCount;
        meter.addSpread(source.length, events, source.createdMillis, now);
    }

    /** Reports the load of a merge target if a report is due. Called after all merges have been recorded. */
    void onMergesComplete(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        LoadMeter meter = bySegment.get(Segment.hashKey(target.id));
        if (meter != null) {
            report(meter, turn);
        }
    }

    private LoadMeter add(Segment segment, long startMillis, long nowMillis) {
        if (meters.size() >= MIN_CAPACITY && meters.size() >= state.cacheCapacity()) {
            evictMeter(nowMillis);
        }
        LoadMeter meter = new LoadMeter(segment, options, startMillis, nowMillis);
        meter.index = meters.size();
        meters.add(meter);
        bySegment.put(Segment.hashKey(segment.id), meter);
        return meter;
    }

    private void evictMeter(long nowMillis) {
        LoadMeter oldest = meters.get(next % meters.size());
        for (int i = 0; i < EVICTION_SAMPLES; i++) {
            next = (next + 1) % meters.size();
            LoadMeter meter = meters.get(next);
            oldest = meter.lastWriteMillis() < oldest.lastWriteMillis() ? meter : oldest;
        }
        removeMeter(oldest.segment);
        hasEvictedMeters = true;
        scanner.schedule(nowMillis + options.idleMillis());
    }

    private void report(LoadMeter meter, Turn<SegmentCommand, SegmentReply> turn) {
        if (meter.pollReportDue(turn.now())) {
            send(meter.name, meter.load(turn.now(), false), turn);
        }
    }

    private void send(String segment, SegmentLoad load, Turn<SegmentCommand, SegmentReply> turn) {
        turn.afterCommit(() -> listener.report(segment, load));
    }

    /** Reports segments that have become idle. */
    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (int left = Math.min(MAX_METERS_PER_TICK, meters.size()); left > 0; left--) {
            next = next < meters.size() ? next : 0;
            LoadMeter meter = meters.get(next);
            if (meter.isIdle(turn.now())) {
                send(meter.name, meter.load(turn.now(), true), turn);
                removeMeter(meter.segment);
            } else {
                next++;
            }
        }
        scanner.tick(turn);
    }

    private void reportIfIdle(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        if (!isMeasured(segment) || segment.sealed || bySegment.containsKey(Segment.hashKey(segment.id))) {
            return;
        }
        if (hasEvictedMeters && turn.now() - segment.lastModifiedMillis < options.idleMillis()) {
            scanner.schedule(turn.now() + options.idleMillis());
        } else if (hasEvictedMeters || segment.id < firstNewSegmentId) {
            long owned = turn.now() - ownedSinceMillis;
            send(segment.name, SegmentLoad.idle(segment.scaleType, owned, turn.now()), turn);
        }
    }
}
