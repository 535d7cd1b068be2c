/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Vertx;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps a stream of records from being truncated inside an event, after which readers would take part of a value for a
 * header. A producer chooses those bytes, and could make them enclose the events of others, so an unchecked cut is refused.
 *
 * <p>Truncation remains the remedy for lost data: the walk passes over damage, and reads nothing for a cut at the tail or
 * at an indexed time. The steps run one at a time, on any thread.
 */
final class TruncationCutCheck implements ReplyTo<Object> {
    /** Applies to each step, because the number of steps grows with the stream. */
    private static final long TIMEOUT_MILLIS = 5_000;

    private final Vertx vertx;
    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final StreamCommand.TruncateStream command;
    private final ReplyTo<StreamReply> replyTo;
    private final Iterator<Map.Entry<Long, Long>> unchecked;
    private final AtomicBoolean isDone = new AtomicBoolean();
    private volatile long timer = -1;
    private String segment = "";
    private long offset;

    TruncationCutCheck(
            Vertx vertx,
            PartitionRouter<StreamCommand, StreamReply> streams,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            StreamCommand.TruncateStream command,
            ReplyTo<StreamReply> replyTo) {
        this.vertx = vertx;
        this.streams = streams;
        this.segments = segments;
        this.command = command;
        this.replyTo = replyTo;
        this.unchecked = command.cut().offsets().entrySet().stream()
                .filter(entry ->
                        entry.getKey() >= 0 && SegmentName.numberOf(entry.getKey()) >= 0 && entry.getValue() > 0)
                .iterator();
    }

    void start() {
        restartTimer();
        streams.submit(command.scope(), new StreamCommand.GetStreamConfiguration(command.stream()), this);
    }

    @Override
    public void reply(Object reply) {
        if (reply instanceof StreamReply.Configuration found
                && found.configuration().storesRecords()) {
            checkNextSegment();
        } else if (reply instanceof SegmentReply.EventsWalked step) {
            switch (step.outcome()) {
                case MORE -> walk(step.offset());
                case FINISHED, INVALID_EVENT -> checkNextSegment();
                case INSIDE_EVENT -> reject(step.offset());
            }
        } else if (reply instanceof SegmentReply.NoSuchSegment) {
            checkNextSegment();
        } else if (reply instanceof StreamReply.Configuration
                || (reply instanceof StreamReply.Failed failed && failed.code() == StreamReply.Code.NOT_FOUND)) {
            truncate();
        } else {
            lost(reply instanceof StreamReply.Failed failure ? failure.message() : reply.toString());
        }
    }

    @Override
    public void lost(String reason) {
        if (tryFinish()) {
            replyTo.lost("cannot check that the cut of stream " + command.stream() + " lies between events: " + reason
                    + "; retry, or truncate at a time or at the tail, which reads no events");
        }
    }

    private void restartTimer() {
        vertx.cancelTimer(timer);
        timer = vertx.setTimer(TIMEOUT_MILLIS, id -> lost("no response within " + TIMEOUT_MILLIS + " ms"));
    }

    private void checkNextSegment() {
        if (!unchecked.hasNext()) {
            truncate();
            return;
        }
        Map.Entry<Long, Long> next = unchecked.next();
        segment = SegmentName.of(command.scope(), command.stream().stream(), next.getKey())
                .qualified();
        offset = next.getValue();
        walk(SegmentCommand.WalkEvents.NEAR_END);
    }

    private void walk(long from) {
        if (!isDone.get()) {
            restartTimer();
            segments.submit(segment, new SegmentCommand.WalkEvents(segment, from, offset, Search.NONE), this);
        }
    }

    private void reject(long eventOffset) {
        if (tryFinish()) {
            replyTo.reply(new StreamReply.Failed(
                    StreamReply.Code.INVALID_ARGUMENT,
                    "offset " + offset + " of segment " + segment + " is inside the event at offset " + eventOffset
                            + "; truncate a stream of records between events"));
        }
    }

    private void truncate() {
        if (tryFinish()) {
            streams.submit(command.scope(), command, replyTo);
        }
    }

    private boolean tryFinish() {
        vertx.cancelTimer(timer);
        return isDone.compareAndSet(false, true);
    }
}
