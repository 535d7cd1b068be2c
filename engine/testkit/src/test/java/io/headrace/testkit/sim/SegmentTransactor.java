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
import java.util.function.Consumer;

/**
 * Runs transactions sequentially: writes a few events to a transaction segment, then merges or deletes it. Like a
 * controller workflow, it retries each step until it receives a reply.
 */
final class SegmentTransactor extends SegmentClient {

    private enum Step {
        CREATE,
        SET_UP,
        APPEND,
        END
    }

    static final int EVENTS = 3;

    private final SegmentsEnvironment.Lane lane;
    private final int firstNumber;

    /** Target segments of merged transactions, by writer number. */
    final Map<Integer, String> merged = new HashMap<>();

    /** Writer numbers of aborted transactions. */
    final List<Integer> aborted = new ArrayList<>();

    private int count;
    private Step step = Step.CREATE;
    private long appended;
    private int target;
    private boolean commits;
    private boolean busy;

    SegmentTransactor(SegmentsEnvironment world, SegmentsEnvironment.Lane lane, int firstNumber) {
        super(world, 5_000);
        this.lane = lane;
        this.firstNumber = firstNumber;
    }

    @Override
    boolean isDone() {
        return world.isFinishing() && step == Step.CREATE && !busy;
    }

    @Override
    void onConnected() {
        if (step == Step.APPEND) {
            step = Step.SET_UP;
        }
    }

    @Override
    void onDisconnected() {
        busy = false;
    }

    private int number() {
        return firstNumber + count;
    }

    private String segment() {
        return lane.name + "#transaction." + number();
    }

    private UUID id() {
        return new UUID(2, number());
    }

    @Override
    void proceed() {
        if (busy) {
            return;
        }
        switch (step) {
            case CREATE -> {
                request(new SegmentCommand.Create(segment(), 0, 0, 0), reply -> {
                    step = Step.SET_UP;
                    commits = world.random.nextInt(4) > 0;
                    target = lane.newest;
                    lane.openTransactions++;
                });
            }
            case SET_UP ->
                request(new SegmentCommand.SetupAppend(segment(), id(), connectionId()), reply -> {
                    if (reply instanceof SegmentReply.AppendReady ready) {
                        appended = Math.max(0, ready.lastEventNumber());
                        step = Step.APPEND;
                    } else {
                        // A stale owner has not seen the segment's creation.
                        disconnect();
                    }
                });
            case APPEND -> {
                if (appended == EVENTS) {
                    step = Step.END;
                } else {
                    append();
                }
            }
            case END -> commitOrAbort();
        }
    }

    private void append() {
        byte[] event = SegmentEvents.encode(number(), appended + 1, 50 + number() % 50);
        request(
                new SegmentCommand.Append(
                        segment(),
                        id(),
                        connectionId(),
                        appended + 1,
                        1,
                        SegmentCommand.UNCONDITIONAL,
                        Unpooled.wrappedBuffer(event)),
                reply -> {
                    if (reply instanceof SegmentReply.Appended) {
                        appended++;
                    } else {
                        disconnect();
                    }
                });
    }

    private void commitOrAbort() {
        if (!commits) {
            request(new SegmentCommand.Delete(segment()), reply -> {
                aborted.add(number());
                next();
            });
            return;
        }
        String to = lane.segment(target);
        boolean batch = number() % 2 == 0;
        SegmentCommand merge = batch
                ? new SegmentCommand.MergeBatch(to, List.of(segment()))
                : new SegmentCommand.Merge(to, segment(), List.of());
        request(merge, reply -> {
            if (reply instanceof SegmentReply.Sealed) {
                target++;
            } else if (reply instanceof SegmentReply.NoSuchSegment missing
                    && missing.segment().equals(to)) {
                disconnect();
            } else {
                merged.put(number(), to);
                next();
            }
        });
    }

    private void next() {
        lane.openTransactions--;
        count++;
        appended = 0;
        step = Step.CREATE;
    }

    private void request(SegmentCommand command, Consumer<SegmentReply> onReply) {
        busy = true;
        send(command, reply -> {
            busy = false;
            onReply.accept(reply);
        });
    }
}
