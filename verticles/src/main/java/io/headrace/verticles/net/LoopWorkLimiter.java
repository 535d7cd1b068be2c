/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import java.util.concurrent.Executor;

/**
 * Limits the WebSocket messages or segment store requests that an event loop handles for one owner before it serves its other
 * connections again. Netty takes turns between connections, which favors an owner with many. Confined to the event loop.
 */
public final class LoopWorkLimiter {

    /** An owner's share takes about ten milliseconds. */
    private static final long BYTES_PER_ROUND = 1 << 20;

    /** The cost of a message, as the number of bytes that would take as long. */
    private static final int MESSAGE_BYTES = 512;

    /** Charged in advance to a connection that resumes, because the size of its next read is unknown. */
    private static final int RESUME_BYTES = 32 << 10;

    private final ByteBudget round = new ByteBudget(BYTES_PER_ROUND);
    private final Executor afterPoll;
    private boolean isScheduled;

    /** @param afterPoll runs a task on the event loop once the loop has served its sockets */
    public LoopWorkLimiter(Executor afterPoll) {
        this.afterPoll = afterPoll;
    }

    /** Counts a message or frame. Returns whether the connection must {@link #awaitTurn} before the next one. */
    public boolean charge(Channel connection, int bytes) {
        ByteBudget share = round.shareOf(ConnectionOwner.of(connection));
        share.reserve(Math.min(MESSAGE_BYTES + bytes, BYTES_PER_ROUND / 4));
        // A quiet loop lets its usage accumulate, which saves a task per message.
        if (round.inFlight() > BYTES_PER_ROUND / 4) {
            scheduleRound();
        }
        return share.isFull();
    }

    /** Completes when the connection may continue, or has closed. */
    public Future<?> awaitTurn(Channel connection) {
        return ConnectionOwner.reserve(
                        connection, round.shareOf(ConnectionOwner.of(connection)), RESUME_BYTES, "the event loop")
                .onComplete(done -> scheduleRound());
    }

    private void scheduleRound() {
        if (!isScheduled) {
            isScheduled = true;
            afterPoll.execute(() -> {
                isScheduled = false;
                startRound();
            });
        }
    }

    /** Forgets the work so far, and resumes the connections whose turn it is. */
    private void startRound() {
        round.usageByOwner().forEach((owner, bytes) -> round.shareOf(owner).release(bytes));
    }
}
