/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** A simulated client that performs one operation at a time, at random intervals. */
abstract class Actor {
    final StreamsEnvironment world;
    final SimulatedConnectionPool data;
    private final int maxIntervalMicros;
    private boolean busy;

    Actor(StreamsEnvironment world, int maxIntervalMicros) {
        this.world = world;
        this.data = new SimulatedConnectionPool(world);
        this.maxIntervalMicros = maxIntervalMicros;
    }

    final void start() {
        world.simulation.after(1 + world.random.nextInt(maxIntervalMicros), this::tick);
    }

    private void tick() {
        if (!isDone()) {
            if (!busy) {
                proceed();
            }
            start();
        }
    }

    /** Performs the next step, sending at most one command. */
    abstract void proceed();

    /** Returns true if the actor has no unfinished work. */
    abstract boolean isIdle();

    final boolean isDone() {
        return world.isFinishing() && !busy && isIdle();
    }

    final void request(StreamCommand command, Consumer<StreamReply> onReply) {
        busy = true;
        world.request(command, reply -> {
            busy = false;
            onReply.accept(reply);
        });
    }

    /** Sends a command to a segment. Runs {@code onLost} if no reply is received. */
    final void send(
            String segment,
            LongFunction<? extends SegmentCommand> command,
            Consumer<SegmentReply> onReply,
            Runnable onLost) {
        busy = true;
        data.send(
                segment,
                command,
                reply -> {
                    busy = false;
                    onReply.accept(reply);
                },
                () -> {
                    busy = false;
                    onLost.run();
                });
    }
}
