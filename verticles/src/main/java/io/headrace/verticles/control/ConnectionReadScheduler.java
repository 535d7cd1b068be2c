/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the input of each owner per round of the event loop. Netty reads every ready connection before it runs any task, so
 * an owner with many connections would stall the partitions on the same loop. Confined to the listener's event loop.
 */
final class ConnectionReadScheduler {
    private static final int ROUND_BYTES = 32 << 10;
    private static final long ROUND_MILLIS = 1;

    /** A connection's next read can be larger than its last one. */
    private static final int MIN_READ_BYTES = 4 << 10;

    private static final class Usage {
        /** The size of each paused connection's last read, in the order of their turns. */
        final Map<Channel, Integer> paused = new LinkedHashMap<>();

        long bytes;
    }

    /** A round is scheduled while this is not empty. */
    private final Map<BudgetOwner, Usage> owners = new HashMap<>();

    /** Must be called on the connection's context. */
    void register(Channel connection) {
        Channels.onReceived(connection, bytes -> onRead(connection, bytes));
    }

    private void onRead(Channel connection, int bytes) {
        if (owners.isEmpty()) {
            scheduleRound(connection.eventLoop());
        }
        Usage usage = owners.computeIfAbsent(ConnectionOwner.of(connection), owner -> new Usage());
        usage.bytes += bytes;
        if (usage.bytes > ROUND_BYTES) {
            connection.config().setAutoRead(false);
            usage.paused.put(connection, Math.max(bytes, MIN_READ_BYTES));
        }
    }

    private void scheduleRound(EventLoop loop) {
        var unused = loop.schedule(() -> startRound(loop), ROUND_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void startRound(EventLoop loop) {
        for (Usage usage : owners.values()) {
            usage.bytes = 0;
            Iterator<Map.Entry<Channel, Integer>> turns =
                    usage.paused.entrySet().iterator();
            int expected = 0;
            while (expected < ROUND_BYTES && turns.hasNext()) {
                Map.Entry<Channel, Integer> next = turns.next();
                expected += next.getValue();
                next.getKey().config().setAutoRead(true);
                turns.remove();
            }
        }
        owners.values().removeIf(usage -> usage.paused.isEmpty());
        if (!owners.isEmpty()) {
            scheduleRound(loop);
        }
    }
}
