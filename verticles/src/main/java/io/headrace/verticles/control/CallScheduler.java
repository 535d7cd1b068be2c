/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.Principal;
import io.headrace.verticles.net.TurnLimiter;
import io.headrace.verticles.quota.OwnerMonitor;
import io.netty.channel.Channel;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Admits calls within their owner's share. A call counts from before it is decoded until its response is encoded, even if the
 * caller cancels it, because a partition still holds the request. Confined to the listener's event loop.
 */
final class CallScheduler {
    private static final int CALL_OVERHEAD_BYTES = 4 << 10;

    /** Reserved for a response with a list, which is enough for about 2,000 segments. */
    static final int LIST_BYTES = 128 << 10;

    /** Reserved for a call that scans every partition, so that an owner runs only two at a time. */
    static final int SCAN_BYTES = 12 << 20;

    // A lookup can return thousands of segments, which are encoded on an event loop that also runs partitions.
    private static final int LOOKUP_TURNS = 16;
    private static final long LOOKUP_STALL_MILLIS = 250;

    private final ByteBudget requests;
    private final ByteBudget responses;
    private final UnsentBytesLimiter unsent;
    private final Set<Reservation> reservations = new HashSet<>();

    /** @param limit the bytes for decoded requests, and again for responses */
    CallScheduler(long limit) {
        this.requests = new ByteBudget(limit);
        this.responses = new ByteBudget(limit);
        this.unsent = new UnsentBytesLimiter(responses);
    }

    /** Creates the limiter for {@link Reservation#inTurn}. */
    static TurnLimiter newLookupTurns(Vertx vertx) {
        return new TurnLimiter(vertx, LOOKUP_TURNS, LOOKUP_STALL_MILLIS);
    }

    /** Counts the unsent responses of a new connection. */
    void register(Channel connection) {
        unsent.register(connection);
    }

    void registerWith(OwnerMonitor owners) {
        owners.register("controller requests", requests);
        owners.register("controller responses", responses);
    }

    /** Returns a reservation that holds nothing yet. */
    Reservation newReservation(BudgetOwner owner, long decodedBytes) {
        return new Reservation(owner, CALL_OVERHEAD_BYTES + decodedBytes);
    }

    /** Releases all calls, whose outcomes can no longer be delivered. */
    void close() {
        List.copyOf(reservations).forEach(Reservation::release);
    }

    /** The memory of one call. */
    final class Reservation {
        private final long bytes;
        private final Promise<Void> released = Promise.promise();
        private BudgetOwner owner;

        private Reservation(BudgetOwner owner, long bytes) {
            this.owner = owner;
            this.bytes = bytes;
        }

        /** Charges the call to an owner instead of the previous one. Returns false, and holds nothing, if it does not fit. */
        boolean tryCharge(BudgetOwner newOwner) {
            releaseRequest();
            owner = newOwner;
            return !isOversized() && requests.shareOf(owner).tryReserve(bytes) && reservations.add(this);
        }

        /** Runs a call in its owner's turn, once there is room for a response with a list, unless the connection closes first. */
        void whenListFits(Channel connection, int listBytes, Runnable call) {
            unsent.send(connection, listBytes, space -> {
                        if (!released.future().isComplete()) {
                            call.run();
                        }
                        return released.future();
                    })
                    .onComplete(done -> release());
        }

        /** Runs a lookup in its owner's turn. A node needs none, because its gateway has already made its users take turns. */
        void inTurn(TurnLimiter turns, Channel connection, Runnable lookup) {
            if (owner.account().equals(Principal.NODE)) {
                lookup.run();
                return;
            }
            turns.acquire(connection).onSuccess(end -> {
                released.future().onComplete(done -> end.run());
                if (connection.isOpen()) {
                    lookup.run();
                } else {
                    release();
                }
            });
        }

        /** Returns false if responses that were larger than expected have taken the owner far beyond its share. */
        boolean canSend(int responseBytes) {
            return responseBytes <= LIST_BYTES || responses.shareOf(owner).available() > -responses.limit() / 4;
        }

        String limitMessage() {
            return isOversized()
                    ? "request needs " + bytes + " bytes of memory, but the limit is " + requests.maxRequest()
                            + "; send fewer elements"
                    : "the calls of " + owner + " have reached their share of " + requests.limit()
                            + " bytes; retry when earlier calls have completed";
        }

        /** Idempotent. */
        void release() {
            releaseRequest();
            released.tryComplete();
        }

        private boolean isOversized() {
            return bytes > requests.maxRequest();
        }

        private void releaseRequest() {
            if (reservations.remove(this)) {
                requests.shareOf(owner).release(bytes);
            }
        }
    }
}
