/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;

/** Repeatedly reads segments from the start and waits at the tail. The history verifies every byte. */
final class SegmentReader extends SegmentClient {
    private String segment;
    private long offset;
    private boolean readPending;

    SegmentReader(SegmentsEnvironment world) {
        super(world, 3_000);
        segment = world.randomLane().segment(0);
    }

    @Override
    boolean isDone() {
        return world.isFinishing() && !readPending;
    }

    @Override
    void onConnected() {
        switchSegment();
    }

    @Override
    void onDisconnected() {
        readPending = false;
    }

    @Override
    void proceed() {
        if (readPending) {
            // A tail read may never complete.
            if (world.isFinishing() || world.random.nextInt(20) == 0) {
                disconnect();
            }
            return;
        }
        readPending = true;
        int maxLength = world.random.nextInt(3) == 0 ? 1 << 20 : 1 + world.random.nextInt(5_000);
        send(new SegmentCommand.Read(segment, offset, maxLength, connectionId()), reply -> {
            readPending = false;
            if (reply instanceof SegmentReply.Data data) {
                offset += data.data().readableBytes();
                if (data.endOfSegment()) {
                    switchSegment();
                }
            } else if (reply instanceof SegmentReply.Truncated truncated) {
                if (offset >= truncated.startOffset()) {
                    throw world.simulation.violation(
                            segment + " rejected a read at valid offset " + offset + ": " + truncated);
                }
                offset = truncated.startOffset();
            } else {
                switchSegment();
            }
        });
    }

    private void switchSegment() {
        SegmentsEnvironment.Lane lane = world.randomLane();
        segment = lane.segment(world.random.nextInt(lane.newest + 1));
        offset = 0;
    }
}
