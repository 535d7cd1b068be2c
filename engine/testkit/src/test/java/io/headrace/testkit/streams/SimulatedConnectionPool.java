/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.testkit.sim.SegmentConnection;
import io.headrace.testkit.sim.SimulatedPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Manages one client's connections to the {@code segments} partitions, opening them on demand. */
final class SimulatedConnectionPool {
    private static final int MAX_WAIT_MICROS = 30_000;

    /** A connection and its pending requests. */
    private static final class Channel {
        final List<Runnable> waiting = new ArrayList<>();

        @Nullable
        SegmentConnection connection;
    }

    private final StreamsEnvironment world;
    private final Map<String, Channel> channels = new HashMap<>();

    SimulatedConnectionPool(StreamsEnvironment world) {
        this.world = world;
    }

    /**
     * Sends a command and invokes exactly one of the two callbacks. {@code onReply} must not keep a reference to the
     * reply's data buffer.
     *
     * @param command creates the command from the connection ID
     * @param onLost called if the connection fails or cannot be established; the command may have taken effect
     */
    void send(
            String segment,
            LongFunction<? extends SegmentCommand> command,
            Consumer<SegmentReply> onReply,
            Runnable onLost) {
        Channel channel = channelFor(segment);
        SegmentConnection connection = channel.connection;
        if (connection == null) {
            world.simulation.after(world.random.nextInt(MAX_WAIT_MICROS), onLost);
            return;
        }
        channel.waiting.add(onLost);
        connection.send(command.apply(connection.id), reply -> {
            channel.waiting.remove(onLost);
            onReply.accept(reply);
        });
    }

    /**
     * Returns the ID of the connection used for a segment, or 0 if there is none. A changed ID invalidates the append
     * setup.
     */
    long connectionTo(String segment) {
        Channel channel = channels.get(world.segmentsOf(segment).name());
        return channel == null || channel.connection == null ? 0 : channel.connection.id;
    }

    void disconnect(String segment) {
        SegmentConnection connection = channelFor(segment).connection;
        if (connection != null) {
            connection.disconnect();
        }
    }

    private Channel channelFor(String segment) {
        SimulatedPartition<SegmentCommand, SegmentReply> partition = world.segmentsOf(segment);
        Channel channel = channels.computeIfAbsent(partition.name(), name -> new Channel());
        if (channel.connection == null) {
            var owner = world.ownerOf(partition);
            if (owner != null) {
                channel.connection = new SegmentConnection(
                        world.simulation, world.history, world.nextConnection(), owner, () -> onDisconnected(channel));
            }
        }
        return channel;
    }

    private static void onDisconnected(Channel channel) {
        channel.connection = null;
        List<Runnable> lost = new ArrayList<>(channel.waiting);
        channel.waiting.clear();
        lost.forEach(Runnable::run);
    }
}
