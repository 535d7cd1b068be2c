/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Row.TruncationRow;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.Work.TruncateStream;
import io.headrace.engine.streams.Work.VerifyCut;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Advances the head of a stream, on request or for {@link RetentionManager}, which also truncates sealed streams. Verifies
 * that the cut is within the data, logs it as the new head, then truncates the segments in the cut and empties all
 * earlier segments. An empty segment keeps its final length and its writers' event numbers until {@link HistoryExpiry}
 * deletes it.
 */
final class StreamTruncation implements Workflow {

    /** Maximum number of segments in a stream cut. */
    static final int MAX_CUT_SEGMENTS = 2 * ScalingPolicy.MAX_SEGMENTS;

    private final HistoryExpiry expiry;

    StreamTruncation(HistoryExpiry expiry) {
        this.expiry = expiry;
    }

    void truncate(StreamCommand.TruncateStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfStream(command.stream());
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.reply(replyTo, UpdateStreamStatus.STREAM_NOT_FOUND);
            return;
        }
        StreamCut cut = StreamCuts.ofClient(stream.sealedSizes, command.cut());
        if (stream.isSealed()) {
            c.reply(replyTo, UpdateStreamStatus.STREAM_SEALED);
        } else if (stream.work instanceof VerifyCut || stream.work instanceof TruncateStream) {
            if (cut.equals(cutOf(stream.work))) {
                c.park(subject, Event.TRUNCATED, replyTo);
            } else if (c.hasWaiters(subject, Event.TRUNCATED)) {
                c.reply(replyTo, UpdateStreamStatus.FAILURE);
            } else {
                // Not a conflict: the running truncation was started by retention, or its caller is no longer waiting.
                c.enqueue(subject, command, replyTo);
            }
        } else if (stream.isBusy()) {
            c.enqueue(subject, command, replyTo);
        } else if (cut.offsets().size() > MAX_CUT_SEGMENTS || !StreamCuts.isValid(stream.graph, cut)) {
            c.reply(replyTo, UpdateStreamStatus.FAILURE);
        } else if (cut.equals(stream.head())) {
            c.reply(replyTo, UpdateStreamStatus.SUCCESS);
        } else if (!begin(stream, cut, c)) {
            c.reply(replyTo, UpdateStreamStatus.FAILURE);
        } else {
            c.park(subject, Event.TRUNCATED, replyTo);
        }
    }

    /**
     * Starts truncating a stream at a valid cut. The stream must not be busy. Returns false if the cut precedes the
     * head for any key.
     */
    static boolean begin(StreamData stream, StreamCut cut, StreamsContext c) {
        if (StreamCuts.compare(stream.graph, cut, stream.head()) != Order.EQUAL_OR_AFTER) {
            return false;
        }
        if (!stream.isSealed()) {
            c.put(stream.row.with(StreamState.TRUNCATING));
        }
        c.begin(new Subject.OfStream(stream.name()), new VerifyCut(cut));
        return true;
    }

    private static StreamCut cutOf(Work work) {
        return work instanceof VerifyCut verify ? verify.cut() : ((TruncateStream) work).cut();
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        StreamData stream = c.state().stream(name);
        if (stream == null) {
            return List.of();
        }
        if (stream.work instanceof VerifyCut verify) {
            return WorkflowCalls.lengths(name, segmentsToMeasure(stream, verify.cut()));
        }
        List<Call> calls = new ArrayList<>();
        if (stream.work instanceof TruncateStream truncate) {
            truncate.cut().offsets().forEach((id, offset) -> {
                if (offset > 0) {
                    calls.add(WorkflowCalls.truncate(stream, id, offset));
                }
            });
            for (SegmentRange s : StreamCuts.segmentsBetween(stream.graph, truncate.previousHead(), truncate.cut())) {
                if (!truncate.cut().offsets().containsKey(s.id())) {
                    // The length is unknown only if the segment was missing when it was sealed.
                    Long length = stream.sealedSizes.get(s.id());
                    calls.add(
                            length == null
                                    ? WorkflowCalls.delete(SegmentNames.segment(name, s.id()))
                                    : WorkflowCalls.truncate(stream, s.id(), length));
                }
            }
        }
        return Collections.unmodifiableList(calls);
    }

    /** Returns the segments whose lengths must be fetched to verify the cut. */
    private static List<Long> segmentsToMeasure(StreamData stream, StreamCut cut) {
        List<Long> ids = new ArrayList<>();
        cut.offsets().forEach((id, offset) -> {
            if (offset > 0 && !stream.sealedSizes.containsKey(id)) {
                ids.add(id);
            }
        });
        return ids;
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream == null) {
            return;
        }
        if (stream.work instanceof VerifyCut verify) {
            StreamCut cut = verify.cut();
            if (isWithinData(
                    stream, cut, WorkflowCalls.lengths(stream.name(), segmentsToMeasure(stream, cut), results))) {
                StreamCut previousHead = stream.head();
                long size =
                        stream.sizeBeforeHead() + StreamCuts.size(stream.graph, stream.sealedSizes, previousHead, cut);
                c.put(new TruncationRow(stream.name(), cut, size));
                EmptyStreamExpiry.onTruncated(stream, c);
                c.begin(subject, new TruncateStream(previousHead, cut));
            } else {
                finish(subject, stream, UpdateStreamStatus.FAILURE, c);
            }
        } else {
            finish(subject, stream, UpdateStreamStatus.SUCCESS, c);
            expiry.begin(stream, c);
        }
    }

    private static boolean isWithinData(StreamData stream, StreamCut cut, Map<Long, Long> lengths) {
        for (Map.Entry<Long, Long> entry : cut.offsets().entrySet()) {
            long length = stream.sealedSizes.getOrDefault(entry.getKey(), lengths.getOrDefault(entry.getKey(), 0L));
            if (entry.getValue() > length) {
                return false;
            }
        }
        return true;
    }

    private static void finish(Subject subject, StreamData stream, UpdateStreamStatus status, StreamsContext c) {
        if (!stream.isSealed()) {
            c.put(stream.row.with(StreamState.ACTIVE));
        }
        c.end(subject);
        c.notifyWaiters(subject, Event.TRUNCATED, status);
    }
}
