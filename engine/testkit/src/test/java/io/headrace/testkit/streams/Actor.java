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
    final StreamsWorld world;
    final DataPath data;
    private final int paceMicros;
    private boolean busy;

    Actor(StreamsWorld world, int paceMicros) {
        this.world = world;
        this.data = new DataPath(world);
        this.paceMicros = paceMicros;
    }

    final void start() {
        world.simulation.after(1 + world.random.nextInt(paceMicros), this::act);
    }

    private void act() {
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

    final void ask(StreamCommand command, Consumer<StreamReply> onReply) {
        busy = true;
        world.ask(command, reply -> {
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
