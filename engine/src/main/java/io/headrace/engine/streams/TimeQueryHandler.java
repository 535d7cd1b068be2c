/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentReply.EventBoundary;
import io.headrace.engine.segments.SegmentReply.OffsetAtTime;
import io.headrace.engine.segments.SegmentReply.TimeOfOffset;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.Times;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.UpperBound;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Converts between write times and stream positions, and finds event boundaries near a position, by querying the
 * segments.
 */
final class TimeQueryHandler implements Workflow {
    /** Maximum number of concurrent queries. */
    private static final int MAX_RUNNING = 1_000;

    /**
     * Number of earlier epochs that may hold data written at a given time. Segments are sealed only after their
     * successors are created, and a rolling commit adds two epochs at once.
     */
    private static final int OVERLAPPING_EPOCHS = 2;

    /**
     * A query awaiting segment replies.
     *
     * @param segments the IDs of the queried segments, in call order
     * @param epoch the epoch that was current at the requested time
     */
    private record PendingQuery(StreamCommand.TimeQuery query, List<Long> segments, int epoch) {}

    // Not persisted.
    private final Map<Subject, PendingQuery> running = new HashMap<>();
    private long lastQueryId;

    void handle(StreamCommand.TimeQuery query, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(query.stream());
        if (stream == null || stream.state() == StreamState.CREATING) {
            c.reply(replyTo, StreamQueryHandler.unavailable(query, stream));
        } else if (running.size() >= MAX_RUNNING) {
            c.fail(
                    replyTo,
                    Code.RESOURCE_EXHAUSTED,
                    "too many pending time queries (limit " + MAX_RUNNING + "); retry in a second");
        } else {
            Subject subject = new Subject.OfTimeQuery(query.stream(), ++lastQueryId);
            running.put(subject, createPendingQuery(query, stream));
            c.park(subject, Event.QUERY_COMPLETED, replyTo);
            c.start(subject);
        }
    }

    private static PendingQuery createPendingQuery(StreamCommand.TimeQuery query, StreamData stream) {
        EpochGraph graph = stream.graph;
        if (query instanceof StreamCommand.GetCutAtTime at) {
            int epoch = graph.epochAt(at.millis());
            List<Long> segments = graph.segmentsOf(oldest(epoch), epoch).stream()
                    .map(SegmentRange::id)
                    .toList();
            return new PendingQuery(query, segments, epoch);
        }
        return new PendingQuery(
                query,
                cutOf(query).offsets().keySet().stream()
                        .filter(id -> graph.find(id) != null)
                        .toList(),
                0);
    }

    private static int oldest(int epoch) {
        return Math.max(0, epoch - OVERLAPPING_EPOCHS);
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        PendingQuery pending = running.get(subject);
        if (pending == null || !c.hasWaiters(subject, Event.QUERY_COMPLETED)) {
            return List.of();
        }
        List<Call> calls = new ArrayList<>();
        for (long id : pending.segments()) {
            String segment = SegmentNames.segment(pending.query().stream(), id);
            calls.add(new Call.ToSegment(call(pending.query(), segment, id)));
        }
        return Collections.unmodifiableList(calls);
    }

    private static SegmentCommand call(StreamCommand.TimeQuery query, String segment, long id) {
        if (query instanceof StreamCommand.GetCutAtTime at) {
            return new SegmentCommand.GetOffsetAtTime(segment, at.millis());
        }
        long offset = offset(cutOf(query), id);
        return query instanceof StreamCommand.GetEventsFrom
                ? new SegmentCommand.GetEventBoundary(segment, offset)
                : new SegmentCommand.GetTimeOfOffset(segment, offset);
    }

    private static StreamCut cutOf(StreamCommand.TimeQuery query) {
        return query instanceof StreamCommand.GetEventsFrom from
                ? from.cut()
                : ((StreamCommand.GetTimesOfCut) query).cut();
    }

    /** Returns a segment's offset in a cut. A negative offset denotes the end of a fully read segment. */
    private static long offset(StreamCut cut, long segment) {
        long offset = cut.offsets().getOrDefault(segment, 0L);
        return offset < 0 ? Long.MAX_VALUE : offset;
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        PendingQuery pending = running.remove(subject);
        if (pending == null) {
            return;
        }
        StreamData stream = c.state().stream(pending.query().stream());
        Map<Long, SegmentReply> replies = new TreeMap<>();
        for (int i = 0; i < results.replies().size(); i++) {
            SegmentReply reply = results.replies().get(i);
            if (reply != null) {
                replies.put(pending.segments().get(i), reply);
            }
        }
        StreamReply reply;
        if (stream == null || pending.epoch() >= stream.graph.size()) {
            reply = StreamQueryHandler.unavailable(pending.query(), null);
        } else if (pending.query() instanceof StreamCommand.GetEventsFrom) {
            reply = new Cut(StreamCut.of(events(replies)));
        } else {
            reply = pending.query() instanceof StreamCommand.GetTimesOfCut
                    ? new Times(times(replies))
                    : new Cut(cut(stream, pending.epoch(), replies));
        }
        c.notifyWaiters(subject, Event.QUERY_COMPLETED, reply);
    }

    private static Map<Long, Long> events(Map<Long, SegmentReply> replies) {
        Map<Long, Long> events = new TreeMap<>();
        replies.forEach((id, reply) -> {
            if (reply instanceof EventBoundary event) {
                events.put(id, event.offset());
            }
        });
        return events;
    }

    private static Map<Long, Long> times(Map<Long, SegmentReply> replies) {
        Map<Long, Long> times = new TreeMap<>();
        replies.forEach((id, reply) -> {
            if (reply instanceof TimeOfOffset time && time.millis() != SegmentCommand.NO_VALUE) {
                times.put(id, time.millis());
            }
        });
        return times;
    }

    /**
     * Returns the cut in the latest epoch that skips no data from the requested time. Truncated segments precede the
     * head, so the result is clamped to the head.
     */
    private static StreamCut cut(StreamData stream, int epochAtTime, Map<Long, SegmentReply> replies) {
        int oldest = Math.max(stream.graph.first(), oldest(epochAtTime));
        int epoch = Math.max(oldest, epochAtTime);
        while (epoch > oldest && hasDataBefore(stream.graph, oldest, epoch, replies)) {
            epoch--;
        }
        Map<Long, Long> offsets = new TreeMap<>();
        for (SegmentRange segment : stream.graph.epoch(epoch).segments()) {
            if (replies.get(segment.id()) instanceof OffsetAtTime found) {
                offsets.put(segment.id(), found.offset());
            }
        }
        return UpperBound.of(stream.graph, List.of(StreamCut.of(offsets), stream.head()));
    }

    /** Returns whether segments sealed before {@code epoch} hold data from the requested time. */
    private static boolean hasDataBefore(EpochGraph graph, int oldest, int epoch, Map<Long, SegmentReply> replies) {
        return graph.segmentsOf(oldest, epoch - 1).stream()
                .filter(segment -> !graph.epoch(epoch).contains(segment.id()))
                .anyMatch(segment -> replies.get(segment.id()) instanceof OffsetAtTime found && !found.isEnd());
    }
}
