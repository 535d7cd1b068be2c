/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits the requests that are being started at once, so that one owner cannot fill the queues of the controller and the
 * partitions. A turn also ends after a time, because requests for unavailable data must not block their owner's others.
 * Confined to one event loop.
 */
public final class TurnLimiter {

    private final Vertx vertx;
    private final ByteBudget turns;
    private final long turnMillis;

    /** The running turns by timer ID. */
    private final Map<Long, ByteBudget> running = new HashMap<>();

    private boolean isClosed;

    /** @param limit the number of concurrent turns, of which one owner gets half */
    TurnLimiter(Vertx vertx, int limit, long turnMillis) {
        this.vertx = vertx;
        this.turns = new ByteBudget(limit);
        this.turnMillis = turnMillis;
    }

    /**
     * Waits for a turn of a connection's owner, or until the connection closes.
     *
     * @return an idempotent action that ends the turn; never fails
     */
    public Future<Runnable> acquire(Channel connection) {
        ByteBudget share = turns.shareOf(ConnectionOwner.of(connection));
        return ConnectionOwner.reserve(connection, share, 1).map(isReserved -> isReserved ? begin(share) : () -> {});
    }

    private Runnable begin(ByteBudget share) {
        if (isClosed) {
            share.release(1);
            return () -> {};
        }
        long timer = vertx.setTimer(turnMillis, this::end);
        running.put(timer, share);
        return () -> end(timer);
    }

    private void end(long timer) {
        ByteBudget share = running.remove(timer);
        if (share != null) {
            vertx.cancelTimer(timer);
            share.release(1);
        }
    }

    /** Ends all turns, because their timers end with the gateway. */
    void close() {
        isClosed = true;
        List.copyOf(running.keySet()).forEach(this::end);
    }
}
