/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;

/** The memory of a producer's writer while it has calls in flight. Confined to the event loop, as its budget must be. */
final class WriterReservation {
    private static final long TIMEOUT_MILLIS = 20_000;

    private final Promise<Void> granted = Promise.promise();
    private final ByteBudget share;
    private long bytes;

    /** @param size the bytes for which to queue in the owner's turn; must not fail */
    WriterReservation(Vertx vertx, ByteBudget budget, BudgetOwner owner, Future<Long> size) {
        this.share = budget.shareOf(owner);
        size.onSuccess(known -> enqueue(vertx, owner, known));
    }

    private void enqueue(Vertx vertx, BudgetOwner owner, long size) {
        bytes = Math.min(size, share.maxRequest());
        Runnable grant = granted::complete;
        share.reserve(bytes, grant);
        if (!granted.future().isComplete()) {
            // The owner's other producers may never become idle.
            long timer = vertx.setTimer(TIMEOUT_MILLIS, id -> {
                if (share.cancel(bytes, grant)) {
                    granted.fail(new ProblemException(
                            429,
                            owner + " has used its share of the node's memory for active producers ("
                                    + (share.inFlight() >> 10) + " of " + (share.limit() >> 10)
                                    + " KiB); retry with fewer producers"));
                }
            });
            granted.future().onSuccess(done -> vertx.cancelTimer(timer));
        }
    }

    /** Completes when the writer may be used, or fails with status 429. Listeners run in the order of their registration. */
    Future<Void> granted() {
        return granted.future();
    }

    /** Sets the size in bytes, even beyond the owner's share. Does nothing unless the reservation was granted. */
    void resize(long size) {
        if (granted.future().succeeded()) {
            long before = bytes;
            bytes = Math.min(size, share.maxRequest());
            share.resize(before, bytes);
        }
    }
}
