/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.RetiredRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.DeleteStream;
import io.headrace.engine.streams.Work.SealStream;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.DeleteStreamStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.epochs.Epoch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Seals and deletes streams. In the SEALING state, open transactions are aborted and pending commits are completed. The
 * segments are then sealed without successors, which signals to clients that the stream is sealed.
 */
final class StreamTermination implements Workflow {

    void seal(StreamCommand.SealStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfStream(command.stream());
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.reply(replyTo, UpdateStreamStatus.STREAM_NOT_FOUND);
        } else if (stream.isSealed()) {
            c.reply(replyTo, UpdateStreamStatus.SUCCESS);
        } else if (stream.state() == StreamState.SEALING) {
            c.park(subject, Event.SEALED, replyTo);
        } else if (stream.isBusy()) {
            c.enqueue(subject, command, replyTo);
        } else if (stream.preparedTransactions() > 0
                && !PreparedTransactionManager.isScopeBeingDeleted(stream.name(), c)) {
            c.fail(replyTo, Code.INVALID_ARGUMENT, PreparedTransactionManager.sealError(stream));
        } else if (CombinedStreamManager.allowSeal(stream.name(), replyTo, c)) {
            c.put(stream.row.with(StreamState.SEALING));
            c.park(subject, Event.SEALED, replyTo);
            c.release(subject);
        }
    }

    void delete(StreamCommand.DeleteStream command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        Subject subject = new Subject.OfStream(command.stream());
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.reply(replyTo, DeleteStreamStatus.STREAM_NOT_FOUND);
        } else if (!stream.isSealed()) {
            c.reply(replyTo, DeleteStreamStatus.STREAM_NOT_SEALED);
        } else if (stream.work instanceof DeleteStream) {
            c.park(subject, Event.DELETED, replyTo);
        } else if (stream.isBusy()) {
            c.enqueue(subject, command, replyTo);
        } else {
            c.park(subject, Event.DELETED, replyTo);
            beginDeletion(stream, c);
        }
    }

    /** Starts deleting a sealed stream. */
    static void beginDeletion(StreamData stream, StreamsContext c) {
        if (stream.hasDeferredMark) {
            c.remove(new Row.DeferredMarkRow(stream.name()));
        }
        c.begin(new Subject.OfStream(stream.name()), new DeleteStream(false));
    }

    /** Continues sealing a stream in the SEALING state, unless other work on the stream is in progress. */
    void proceed(StreamData stream, TransactionCoordinator transactions, StreamsContext c) {
        if (stream.state() != StreamState.SEALING || stream.work != null) {
            return;
        }
        transactions.abortOpen(stream, c);
        if (stream.transactions.isEmpty()) {
            c.begin(new Subject.OfStream(stream.name()), new SealStream());
        }
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        StreamData stream = c.state().stream(name);
        List<Call> calls = new ArrayList<>();
        if (stream == null) {
            return calls;
        }
        if (stream.work instanceof SealStream) {
            stream.current().segments().forEach(s -> calls.add(WorkflowCalls.seal(name, s.id())));
        } else if (stream.work instanceof DeleteStream delete) {
            boolean hasMark = !name.isMark() && c.state().stream(name.mark()) != null;
            if (!delete.markSealed()) {
                if (hasMark) {
                    calls.add(WorkflowCalls.to(new StreamCommand.SealStream(name.mark())));
                }
                if (needsFinalCut(stream, c)) {
                    calls.addAll(WorkflowCalls.lengths(name, currentIds(stream)));
                }
                return calls;
            }
            if (hasMark) {
                calls.add(WorkflowCalls.to(new StreamCommand.DeleteStream(name.mark())));
            }

            for (SegmentRange segment : stream.graph.segmentsOf(0, stream.graph.size() - 1)) {
                calls.add(WorkflowCalls.delete(SegmentNames.segment(name, segment.id())));
            }
        }
        return calls;
    }

    private static boolean needsFinalCut(StreamData stream, StreamsContext c) {
        return c.isUpgraded() && !c.state().subscribers(stream.name()).isEmpty();
    }

    private static List<Long> currentIds(StreamData stream) {
        return stream.current().segments().stream().map(SegmentRange::id).toList();
    }

    /** Includes the epochs back to the last one that received events, because an idle stream may have scaled since a group stopped. */
    private static StreamCut finalCut(StreamData stream, CallResults results) {
        Map<Long, Long> lengths = new HashMap<>(WorkflowCalls.lengths(stream.name(), currentIds(stream), results));
        for (int number = stream.current().number();
                number > stream.graph.first() && lengths.size() < StreamTruncation.MAX_CUT_SEGMENTS;
                number--) {
            Epoch previous = stream.graph.epoch(number - 1);
            if (!stream.graph.epoch(number).segments().stream()
                    .allMatch(segment ->
                            previous.contains(segment.id()) || lengths.getOrDefault(segment.id(), -1L) == 0)) {
                break;
            }
            previous.segments().forEach(segment -> lengths.computeIfAbsent(segment.id(), stream.sealedSizes::get));
        }
        return StreamCut.of(lengths);
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream == null) {
            return;
        }
        if (stream.work instanceof SealStream) {
            c.put(stream.row.with(StreamState.SEALED));
            c.end(subject);
            c.notifyWaiters(subject, Event.SEALED, UpdateStreamStatus.SUCCESS);
        } else if (stream.work instanceof DeleteStream delete) {
            if (!delete.markSealed()) {
                if (needsFinalCut(stream, c)) {
                    c.put(new Row.FinalCutRow(stream.name(), finalCut(stream, results)));
                }
                c.begin(subject, new DeleteStream(true));
            } else {
                // A mirrored stream can have lower numbers than its predecessor.
                int next = Math.max(c.state().firstNumber(stream.name()), stream.graph.highestNumber() + 1);
                c.put(new RetiredRow(stream.name(), next));
                StreamName evicted =
                        c.state().retired.evictionCandidate(c.quota().limitBytes());
                if (evicted != null) {
                    c.remove(new RetiredRow(evicted, 0));
                }
                c.end(subject);
                List<Row.SubscriberRow> subscribers =
                        List.copyOf(c.state().subscribers(stream.name()).values());
                c.remove(stream.row);
                subscribers.forEach(subscriber -> c.put(subscriber.withCut(StreamCut.UNBOUNDED)));
                c.notifyWaiters(subject, Event.DELETED, DeleteStreamStatus.SUCCESS);
            }
        }
    }
}
