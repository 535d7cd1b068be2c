/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.verticles.quota.QuotaManager;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;

/**
 * Charges the bytes that one page or search reads without sending them to the peer's quota. Confined to the connection's
 * event loop.
 */
public final class ScanMeter {

    /** After this much throttling, the scan returns a position to continue from, long before its request would time out. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Vertx vertx;
    private final Channel peer;
    private long waitedNanos;

    public ScanMeter(Vertx vertx, Channel peer) {
        this.vertx = vertx;
        this.peer = peer;
    }

    /** Charges bytes. Completes with true when the quota allows more, or with false if the scan should end. */
    public Future<Boolean> charge(long bytes) {
        QuotaManager.recordScanned(peer, bytes);
        Future<Void> permit = QuotaManager.awaitOutbound(peer);
        if (permit.isComplete()) {
            return Future.succeededFuture(peer.isOpen());
        }
        long start = System.nanoTime();
        Promise<Boolean> result = Promise.promise();
        long timer = vertx.setTimer(
                Math.max(1, TimeUnit.NANOSECONDS.toMillis(MAX_WAIT_NANOS - waitedNanos)),
                id -> result.tryComplete(false));
        permit.onComplete(granted -> {
            vertx.cancelTimer(timer);
            waitedNanos += System.nanoTime() - start;
            result.tryComplete(peer.isOpen());
        });
        return result.future();
    }
}
