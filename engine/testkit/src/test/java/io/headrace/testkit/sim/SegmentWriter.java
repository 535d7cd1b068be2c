/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Writes numbered events exactly once. After reconnecting, it resumes from the last event number stored in the segment;
 * when a segment is sealed, it continues in the next one. A conditional writer specifies the expected length and sends
 * one append at a time.
 */
final class SegmentWriter extends SegmentClient {
    private static final int WINDOW = 4;

    final int number;
    private final SegmentsEnvironment.Lane lane;
    private final UUID id;
    private final boolean conditional;
    private final List<Integer> payloads = new ArrayList<>();

    /** This writer's last observed event number, by segment. */
    private final Map<String, ObservedMaximum> observed = new HashMap<>();

    private long quota;
    private int segmentIndex;
    private long sent;
    private long confirmed;
    private long expectedPrevious;
    private long expectedLength;
    private int inFlight;
    private boolean ready;

    SegmentWriter(SegmentsEnvironment world, SegmentsEnvironment.Lane lane, int number, long quota) {
        super(world, 2_000);
        this.lane = lane;
        this.number = number;
        this.quota = quota;
        this.id = new UUID(1, number);
        this.conditional = world.random.nextInt(4) == 0;
        lane.writers.add(this);
    }

    @Override
    boolean isDone() {
        if (world.isFinishing()) {
            quota = Math.min(quota, payloads.size());
        }
        return confirmed >= quota;
    }

    /** Returns the index of the current segment within the lane. */
    int segmentIndex() {
        return segmentIndex;
    }

    /** Returns the number of the last acknowledged event. */
    long confirmed() {
        return confirmed;
    }

    @Override
    void onConnected() {
        String segment = lane.segment(segmentIndex);
        send(new SegmentCommand.SetupAppend(segment, id, connectionId()), reply -> {
            if (reply instanceof SegmentReply.AppendReady appendReady) {
                long last = Math.max(0, appendReady.lastEventNumber());
                ObservedMaximum lastObserved = observed(segment);
                if (last < lastObserved.lowerBound(epoch()) || last > payloads.size()) {
                    throw world.simulation.violation(segment + " returned last event number " + last + " for writer "
                            + number + "; acknowledged: " + lastObserved.lowerBound(epoch()) + ", sent: "
                            + payloads.size());
                }
                lastObserved.observe(epoch(), last);
                confirmed = Math.max(confirmed, last);
                sent = confirmed;
                expectedPrevious = appendReady.lastEventNumber();
                if (conditional) {
                    fetchLength();
                } else {
                    ready = true;
                }
            } else {
                disconnect();
            }
        });
    }

    private ObservedMaximum observed(String segment) {
        return observed.computeIfAbsent(segment, name -> new ObservedMaximum());
    }

    private void fetchLength() {
        send(new SegmentCommand.GetInfo(lane.segment(segmentIndex)), reply -> {
            if (reply instanceof SegmentReply.Info info) {
                expectedLength = info.length();
                ready = true;
            } else {
                disconnect();
            }
        });
    }

    @Override
    void onDisconnected() {
        ready = false;
        inFlight = 0;
    }

    @Override
    void proceed() {
        if (ready && inFlight < (conditional ? 1 : WINDOW) && sent < quota) {
            append();
        }
    }

    private void append() {
        String segment = lane.segment(segmentIndex);
        int events = (int) Math.min(1 + world.random.nextInt(5), quota - sent);
        long first = sent + 1;
        long last = sent + events;
        List<byte[]> encoded = new ArrayList<>();
        for (long event = first; event <= last; event++) {
            if (event > payloads.size()) {
                boolean huge = world.simulation.chance(world.hugeEventProbability) && world.hugeEventsLeft-- > 0;
                payloads.add(huge ? 900_000 + world.random.nextInt(1_800_000) : world.random.nextInt(200));
            }
            encoded.add(SegmentEvents.encode(number, event, payloads.get((int) event - 1)));
        }
        byte[] block =
                Unpooled.wrappedBuffer(encoded.toArray(new byte[0][])).copy().array();
        long length = conditional ? expectedLength : SegmentCommand.UNCONDITIONAL;
        inFlight++;
        sent = last;
        var append = new SegmentCommand.Append(
                segment, id, connectionId(), last, events, length, Unpooled.wrappedBuffer(block));
        send(append, reply -> {
            inFlight--;
            if (reply instanceof SegmentReply.Appended appended) {
                onAppended(segment, appended, block.length, first, last, encoded);
            } else if (reply instanceof SegmentReply.Sealed) {
                // All earlier appends have been acknowledged or rejected by now.
                segmentIndex++;
                disconnect();
            } else if (reply instanceof SegmentReply.ConditionFailed && conditional) {
                sent = confirmed;
                ready = false;
                fetchLength();
            } else if (reply instanceof SegmentReply.NoSuchSegment
                    || reply instanceof SegmentReply.InvalidEventNumber) {
                // InvalidEventNumber: a delayed setup from an earlier connection has rebound the writer.
                disconnect();
            } else {
                throw world.simulation.violation(
                        "writer " + number + " received unexpected reply " + reply + " to " + append);
            }
        });
    }

    private void onAppended(
            String segment, SegmentReply.Appended appended, int bytes, long first, long last, List<byte[]> events) {
        if (appended.previousEventNumber() != expectedPrevious) {
            throw world.simulation.violation("writer " + number + " appended after event "
                    + appended.previousEventNumber() + ", expected " + expectedPrevious);
        }
        expectedPrevious = last;
        expectedLength = appended.length();
        observed(segment).observe(epoch(), last);
        if (last > confirmed) {
            confirmed = last;
        }
        long offset = appended.length() - bytes;
        for (long event = first; event <= last; event++) {
            world.history.position(number, event, segment, offset);
            offset += events.get((int) (event - first)).length;
        }
    }
}
