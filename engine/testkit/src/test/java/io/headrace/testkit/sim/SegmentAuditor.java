/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/** Reads all remaining segments at the end of a run and counts their events. */
final class SegmentAuditor extends SegmentClient {

    /** Number of events found per writer. */
    final Map<Integer, Integer> found = new HashMap<>();

    private final Deque<String> remaining = new ArrayDeque<>();
    private final ByteBuf content = Unpooled.buffer();
    private long start;
    private long length;
    private boolean hasInfo;
    private boolean busy;
    private boolean started;

    SegmentAuditor(SegmentsEnvironment world) {
        super(world, 200);
    }

    @Override
    boolean isDone() {
        return started && remaining.isEmpty();
    }

    @Override
    void onConnected() {
        started = true;
        hasInfo = false;
        remaining.clear();
        found.clear();
        world.history.all().forEach(segment -> remaining.add(segment.name));
    }

    @Override
    void onDisconnected() {
        busy = false;
    }

    @Override
    void proceed() {
        if (busy || remaining.isEmpty()) {
            return;
        }
        busy = true;
        String segment = remaining.getFirst();
        if (!hasInfo) {
            send(new SegmentCommand.GetInfo(segment), this::onInfo);
        } else if (start + content.readableBytes() < length) {
            long offset = start + content.readableBytes();
            send(new SegmentCommand.Read(segment, offset, 1 << 20, connectionId()), this::append);
        } else {
            count(segment);
            next();
        }
    }

    private void onInfo(SegmentReply reply) {
        if (reply instanceof SegmentReply.Info info) {
            busy = false;
            hasInfo = true;
            start = info.startOffset();
            length = info.length();
            content.clear();
        } else {
            next();
        }
    }

    private void append(SegmentReply reply) {
        busy = false;
        content.writeBytes(((SegmentReply.Data) reply).data().duplicate());
    }

    private void next() {
        busy = false;
        hasInfo = false;
        remaining.removeFirst();
    }

    private void count(String segment) {
        Map<Integer, Long> last = new HashMap<>();
        for (SegmentEvents.ParsedEvent event : SegmentEvents.parse(content, start, world.simulation)) {
            Long before = last.put(event.writer(), event.number());
            if (before != null && event.number() != before + 1) {
                throw world.simulation.violation(
                        "event " + event + " is out of sequence after event " + before + " in " + segment);
            }
            world.history.position(event.writer(), event.number(), segment, event.offset());
            found.merge(event.writer(), 1, Integer::sum);
        }
    }
}
