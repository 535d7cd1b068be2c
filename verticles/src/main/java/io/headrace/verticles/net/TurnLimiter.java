/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits the requests that are being started at once, so that one owner cannot fill the queues of the controller and the
 * partitions. If none of an owner's requests completes for some time, its turns end anyway, because requests for unavailable
 * data must not block its others. A timeout for each turn would also admit more work when the node is merely overloaded.
 * Confined to one event loop.
 */
public final class TurnLimiter {

    private final Vertx vertx;
    private final ByteBudget turns;
    private final String resource;
    private final long stallMillis;
    private final Map<BudgetOwner, RunningTurns> running = new HashMap<>();

    /** @param limit the number of concurrent turns, of which one owner gets half */
    public TurnLimiter(Vertx vertx, int limit, long stallMillis) {
        this.vertx = vertx;
        this.turns = new ByteBudget(limit);
        this.resource = "the concurrent requests (" + limit + ")";
        this.stallMillis = stallMillis;
    }

    /**
     * Waits for a turn of a connection's owner, or until the connection closes.
     *
     * @return an idempotent action that ends the turn; never fails
     */
    public Future<Runnable> acquire(Channel connection) {
        BudgetOwner owner = ConnectionOwner.of(connection);
        return ConnectionOwner.reserve(connection, turns.shareOf(owner), 1, resource)
                .map(isReserved -> isReserved
                        ? running.computeIfAbsent(owner, RunningTurns::new).add()
                        : () -> {});
    }

    private final class RunningTurns {
        private final BudgetOwner owner;
        private final Set<Object> tokens = new HashSet<>();
        private long timer;

        RunningTurns(BudgetOwner owner) {
            this.owner = owner;
            this.timer = vertx.setTimer(stallMillis, id -> endAll());
        }

        Runnable add() {
            Object token = new Object();
            tokens.add(token);
            return () -> {
                if (tokens.remove(token)) {
                    onEnded(1);
                }
            };
        }

        void endAll() {
            int count = tokens.size();
            tokens.clear();
            onEnded(count);
        }

        private void onEnded(int count) {
            vertx.cancelTimer(timer);
            if (tokens.isEmpty()) {
                running.remove(owner, this);
            } else {
                timer = vertx.setTimer(stallMillis, id -> endAll());
            }
            turns.shareOf(owner).release(count);
        }
    }
}
