/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.function.Consumer;

/**
 * A simulated client connection that delivers commands and replies in order, with random latency. After a disconnect,
 * replies are dropped, but in-flight commands may still arrive, even after the client has reconnected.
 */
public final class SegmentConnection {
    private static final int MAX_DELAY_MICROS = 1_500;

    public final long id;
    public final SimulatedPartition<SegmentCommand, SegmentReply>.Owner owner;
    private final Simulation simulation;
    private final SegmentsHistory history;
    private final Runnable onBroken;
    private long lastArrival;
    private long lastReply;
    private boolean broken;

    public SegmentConnection(
            Simulation simulation,
            SegmentsHistory history,
            long id,
            SimulatedPartition<SegmentCommand, SegmentReply>.Owner owner,
            Runnable onBroken) {
        this.simulation = simulation;
        this.history = history;
        this.id = id;
        this.owner = owner;
        this.onBroken = onBroken;
    }

    public boolean isBroken() {
        return broken;
    }

    /** Sends a command. The callback must not keep a reference to the reply's data buffer. */
    public void send(SegmentCommand command, Consumer<SegmentReply> onReply) {
        SegmentHistory.StateLowerBound floor = history.of(command.segment()).floor(owner.epoch());
        history.recordCommand(command);
        lastArrival = scheduleInOrder(
                lastArrival,
                () -> owner.submit(command, new ReplyTo<>() {
                    @Override
                    public void reply(SegmentReply reply) {
                        history.checkReply(command, reply, floor);
                        lastReply = scheduleInOrder(lastReply, () -> {
                            try {
                                if (!broken) {
                                    onReply.accept(reply);
                                }
                            } finally {
                                if (reply instanceof SegmentReply.Data data) {
                                    data.data().release();
                                }
                            }
                        });
                    }

                    @Override
                    public void lost(String reason) {
                        lastReply = scheduleInOrder(lastReply, SegmentConnection.this::disconnect);
                    }
                }));
    }

    /** Closes the connection. The owner is notified after a delay. */
    public void disconnect() {
        if (!broken) {
            broken = true;
            lastArrival = scheduleInOrder(lastArrival, () -> owner.submitOneWay(new SegmentCommand.Disconnected(id)));
            onBroken.run();
        }
    }

    /** Schedules {@code task} after all previously sent messages. */
    private long scheduleInOrder(long last, Runnable task) {
        long at = Math.max(last + 1, simulation.micros() + simulation.random().nextInt(MAX_DELAY_MICROS));
        simulation.after(at - simulation.micros(), task);
        return at;
    }
}
