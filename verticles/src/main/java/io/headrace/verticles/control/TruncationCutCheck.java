/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.EventCursor;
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
 * header. Truncation is also the remedy for damaged data and full storage, so it proceeds if the events cannot be read in
 * time. The steps run one at a time, on any thread.
 */
final class TruncationCutCheck implements ReplyTo<Object> {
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
        timer = vertx.setTimer(TIMEOUT_MILLIS, id -> truncate());
        streams.submit(command.scope(), new StreamCommand.GetStreamConfiguration(command.stream()), this);
    }

    @Override
    public void reply(Object reply) {
        if (reply instanceof StreamReply.Configuration found
                && found.configuration().storesRecords()) {
            checkNextSegment();
        } else if (reply instanceof SegmentReply.EventsWalked step) {
            switch (step.outcome()) {
                case MORE -> walk(step.cursor());
                case FINISHED, INVALID_EVENT -> checkNextSegment();
                case INSIDE_EVENT -> reject(step.cursor().offset());
            }
        } else {
            truncate();
        }
    }

    @Override
    public void lost(String reason) {
        truncate();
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
        walk(EventCursor.NEAR_END);
    }

    private void walk(EventCursor from) {
        if (!isDone.get()) {
            segments.submit(segment, new SegmentCommand.WalkEvents(segment, from, offset), this);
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
