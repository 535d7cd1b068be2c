/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.Backoff;
import io.headrace.mirror.endpoint.Lag;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Continuously copies a stream until it is deleted from the source. Confined to the event loop. */
final class StreamFollower {
    /** The poll interval for an idle stream. Recently written streams are polled more often. */
    private static final Duration MAX_POLL_INTERVAL = Duration.ofMillis(400);

    private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(20);

    /** The longest retry delay after a non-transient failure. */
    private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(5);

    /** How long a transient failure must persist before sync passes stop waiting for this stream. */
    private static final Duration FAILURE_REPORT_DELAY = Duration.ofSeconds(10);

    /** A caller waiting for the target to catch up with the source as of a given time. */
    private record Waiter(long requestedNanos, Promise<Void> done) {}

    private final MirrorLoop loop;
    private final MirrorSource source;
    private final PollLimiter polls;
    private final StreamMirror mirror;

    private final List<Waiter> waiters = new ArrayList<>();
    private Duration pollInterval = MIN_POLL_INTERVAL;
    private boolean isCaughtUp;
    private boolean wasEverCaughtUp;

    /** The start time of the last poll that left the target caught up. */
    private long caughtUpNanos = System.nanoTime();

    private boolean isDeleted;
    private boolean isStopped;

    /** Null unless the last poll has failed. */
    private @Nullable Backoff backoff;

    private long failingSinceNanos;

    /** The failure to report to waiters until the next attempt starts, or null. */
    private @Nullable HeadraceException failure;

    StreamFollower(MirrorLoop loop, MirrorSource source, PollLimiter polls, StreamMirror mirror) {
        this.loop = loop;
        this.source = source;
        this.polls = polls;
        this.mirror = mirror;
    }

    StreamMirror mirror() {
        return mirror;
    }

    private StreamName stream() {
        return mirror.stream();
    }

    /** Returns whether the stream has been deleted from the source. */
    boolean isDeleted() {
        return isDeleted;
    }

    Lag lag() {
        return new Lag(
                stream(),
                isCaughtUp ? 0 : mirror.missingBytes(),
                isCaughtUp ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - caughtUpNanos));
    }

    void stop() {
        isStopped = true;
    }

    private void failWaiters(HeadraceException cause) {
        failure = cause;
        List<Waiter> failed = List.copyOf(waiters);
        waiters.clear();
        failed.forEach(waiter -> waiter.done.tryFail(cause));
    }

    /**
     * Completes when the target has caught up with the source as of {@code sinceNanos}, or the source stream is deleted. Fails if
     * the stream cannot be copied at present.
     */
    Future<Void> awaitCaughtUp(long sinceNanos) {
        if (isDeleted) {
            return Future.succeededFuture();
        }
        if (failure != null) {
            return Future.failedFuture(failure);
        }
        if (wasEverCaughtUp && backoff == null && sinceNanos - caughtUpNanos <= 0) {
            return Future.succeededFuture();
        }
        Waiter waiter = new Waiter(sinceNanos, Promise.promise());
        waiters.add(waiter);
        return waiter.done.future();
    }

    /** Polls the stream when it has its turn, and from then on repeatedly. */
    void start() {
        polls.submit(this::poll);
    }

    private Future<?> poll() {
        if (isStopped) {
            return Future.succeededFuture();
        }
        failure = null;
        long startNanos = System.nanoTime();
        @Nullable TargetSnapshot before = mirror.cachedState();
        return mirror.step().onComplete(caughtUp -> onStepCompleted(startNanos, caughtUp, before), this::onStepFailed);
    }

    private void onStepCompleted(long startNanos, boolean caughtUp, @Nullable TargetSnapshot before) {
        backoff = null;
        boolean isIdle = Objects.equals(mirror.cachedState(), before);
        isCaughtUp = caughtUp;
        if (caughtUp) {
            wasEverCaughtUp = true;
            caughtUpNanos = startNanos;
            waiters.removeIf(waiter -> waiter.requestedNanos - startNanos <= 0 && waiter.done.tryComplete());
        }
        if (isIdle) {
            pollInterval = min(pollInterval.multipliedBy(2), MAX_POLL_INTERVAL);
        } else {
            pollInterval = MIN_POLL_INTERVAL;
        }
        // Delay the next poll even for a busy stream, so that data is copied in larger batches.
        loop.schedule(caughtUp || isIdle ? pollInterval : Duration.ZERO, this::start);
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    private void onStepFailed(Throwable cause) {
        HeadraceException error = MirrorLoop.toError(cause);
        if (error instanceof NotFoundException) {
            source.head(stream()).onComplete(head -> scheduleRetry(error), headError -> {
                if (headError instanceof NotFoundException) {
                    isDeleted = true;
                    waiters.forEach(waiter -> waiter.done.tryComplete());
                    waiters.clear();
                } else {
                    scheduleRetry(error);
                }
            });
        } else {
            scheduleRetry(error);
        }
    }

    private void scheduleRetry(HeadraceException cause) {
        if (isStopped) {
            return;
        }
        isCaughtUp = false;
        long now = System.nanoTime();
        if (backoff == null) {
            backoff = MirrorLoop.newBackoff();
            failingSinceNanos = now;
        }
        boolean isTransient = MirrorFailureTracker.isTransient(cause);
        Duration failingFor = Duration.ofNanos(now - failingSinceNanos);
        if (!isTransient || failingFor.compareTo(FAILURE_REPORT_DELAY) > 0) {
            failWaiters(cause);
        }
        loop.schedule(
                isTransient ? backoff.nextWithJitter() : min(failingFor.plus(MAX_POLL_INTERVAL), MAX_RETRY_DELAY),
                this::start);
    }
}
