/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Drives a {@link PeerWatchdog}. Uses one-shot timers, which do not fire in a burst after a process pause. */
final class PeerSilenceTimer {
    private final PeerWatchdog watchdog;
    private final Vertx vertx;
    private final ServerWebSocket socket;
    private final Supplier<PeerWatchdog.Sample> sampler;
    private final Duration timeout;
    private final Runnable onSilent;
    private long timerId;

    PeerSilenceTimer(
            Vertx vertx,
            ServerWebSocket socket,
            Supplier<PeerWatchdog.Sample> sampler,
            Duration timeout,
            Runnable onSilent) {
        this.watchdog = new PeerWatchdog(sampler.get());
        this.vertx = vertx;
        this.socket = socket;
        this.sampler = sampler;
        this.timeout = timeout;
        this.onSilent = onSilent;
    }

    void schedule() {
        // Rounding to the nearest multiple lets all idle members share one wake-up of the event loop.
        long interval = PeerWatchdog.intervalMillis(timeout);
        long sinceHalfway = Math.floorMod(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()) + interval / 2, interval);
        timerId = vertx.setTimer(interval + interval / 2 - sinceHalfway, id -> check());
    }

    void cancel() {
        vertx.cancelTimer(timerId);
    }

    private void check() {
        PeerWatchdog.Action action = watchdog.onSample(sampler.get());
        if (action == PeerWatchdog.Action.EXPIRE) {
            onSilent.run();
            return;
        }
        schedule();
        if (action == PeerWatchdog.Action.PING) {
            var unused = socket.writePing(Buffer.buffer());
        }
    }
}
