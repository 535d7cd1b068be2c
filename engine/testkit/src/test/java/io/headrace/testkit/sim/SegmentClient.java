/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A simulated client that sends commands at random intervals and reconnects when its connection breaks. */
abstract class SegmentClient {
    final SegmentsEnvironment world;
    private final int maxIntervalMicros;
    private @Nullable SegmentConnection connection;

    SegmentClient(SegmentsEnvironment world, int maxIntervalMicros) {
        this.world = world;
        this.maxIntervalMicros = maxIntervalMicros;
    }

    final void start() {
        world.simulation.after(world.random.nextInt(maxIntervalMicros), this::tick);
    }

    private void tick() {
        if (isDone()) {
            return;
        }
        SegmentConnection current = connection;
        if (current == null) {
            connection = world.connect(() -> {
                connection = null;
                onDisconnected();
            });
            if (connection != null) {
                onConnected();
            }
        } else if (!world.isFinishing() && world.simulation.chance(world.disconnectProbability)) {
            current.disconnect();
        } else {
            proceed();
        }
        world.simulation.after(world.random.nextInt(maxIntervalMicros), this::tick);
    }

    /** Sends a command on the current connection. The callback is not invoked if the connection breaks. */
    final void send(SegmentCommand command, Consumer<SegmentReply> onReply) {
        SegmentConnection current = connection;
        if (current != null) {
            current.send(command, onReply);
        }
    }

    final long connectionId() {
        return connection == null ? 0 : connection.id;
    }

    final long epoch() {
        return connection == null ? 0 : connection.owner.epoch();
    }

    /** Closes the current connection. */
    final void disconnect() {
        SegmentConnection current = connection;
        if (current != null) {
            current.disconnect();
        }
    }

    /** Called when a connection is established. */
    abstract void onConnected();

    /** Called when the connection is lost, along with all outstanding replies. */
    abstract void onDisconnected();

    /** Called periodically while connected. */
    abstract void proceed();

    abstract boolean isDone();
}
