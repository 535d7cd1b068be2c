/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.UUID;
import java.util.function.Consumer;

/** Creates, seals, truncates and deletes a lane's segments and updates an attribute, one command at a time. */
final class SegmentOperator extends SegmentClient {
    private static final UUID ATTRIBUTE = new UUID(7, 7);

    private final SegmentsEnvironment.Lane lane;
    private long unique;
    private boolean created;
    private boolean busy;

    SegmentOperator(SegmentsEnvironment world, SegmentsEnvironment.Lane lane) {
        super(world, 20_000);
        this.lane = lane;
    }

    @Override
    boolean isDone() {
        return world.isFinishing() && created && !busy;
    }

    @Override
    void onConnected() {}

    @Override
    void onDisconnected() {
        busy = false;
    }

    @Override
    void proceed() {
        if (busy) {
            return;
        }
        if (!created) {
            step(create(lane.segment(0)), reply -> created = !(reply instanceof SegmentReply.NoSuchSegment));
            return;
        }
        int index = world.random.nextInt(lane.newest + 1);
        String segment = lane.segment(index);
        SegmentHistory history = world.history.of(segment);
        switch (world.random.nextInt(10)) {
            case 0 -> roll();
            case 1, 2 -> {
                if (world.allowsDeletion && history.eventEnd > 0) {
                    step(new SegmentCommand.Truncate(segment, history.eventEnd), reply -> {});
                }
            }
            case 3 -> {
                boolean hasNoWriters = lane.writers.stream().allMatch(writer -> writer.segmentIndex() > index);
                // If the reply to its seal was lost, the newest segment has no writers, but is the target of new
                // transactions.
                if (world.allowsDeletion && hasNoWriters && lane.openTransactions == 0 && index < lane.newest) {
                    step(new SegmentCommand.Delete(segment), reply -> {});
                }
            }
            case 4, 5, 6 -> swap(segment);
            default -> step(new SegmentCommand.GetInfo(segment), reply -> {});
        }
    }

    private static SegmentCommand create(String segment) {
        return new SegmentCommand.Create(segment, 0, 0, 0);
    }

    private void roll() {
        step(create(lane.segment(lane.newest + 1)), created -> {
            busy = true;
            send(new SegmentCommand.Seal(lane.segment(lane.newest)), done -> {
                busy = false;
                if (!(done instanceof SegmentReply.NoSuchSegment)) {
                    lane.newest++;
                }
            });
        });
    }

    private void swap(String segment) {
        step(new SegmentCommand.GetAttribute(segment, ATTRIBUTE), reply -> {
            if (reply instanceof SegmentReply.Attribute attribute) {
                busy = true;
                send(
                        new SegmentCommand.UpdateAttribute(segment, ATTRIBUTE, ++unique, attribute.value()),
                        updated -> busy = false);
            }
        });
    }

    private void step(SegmentCommand command, Consumer<SegmentReply> onReply) {
        busy = true;
        send(command, reply -> {
            busy = false;
            onReply.accept(reply);
        });
    }
}
