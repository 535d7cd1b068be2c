/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.control.MirrorCalls.Lag;
import io.headrace.client.internal.loop.Loop;
import io.headrace.codecs.flow.Backoff;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Continuously copies a stream until it is deleted from the source. Confined to the event loop. */
final class Follower {
    /** The poll interval for an idle stream. Recently written streams are polled more often. */
    private static final Duration MAX_PAUSE = Duration.ofMillis(400);

    private static final Duration MIN_PAUSE = Duration.ofMillis(20);

    /** The retry delay after a non-transient failure. */
    static final Duration TROUBLE = Duration.ofSeconds(5);

    /** How long a transient failure must persist before it is reported. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** A caller waiting for the target to catch up with the source as of a given time. */
    private record Waiting(long moment, Promise<Void> done) {}

    private final Loop loop;
    private final Source source;
    private final StreamMirror mirror;
    private final MirrorListener listener;
    private final Backoff backoff = Loop.newBackoff();
    private final List<Waiting> waiting = new ArrayList<>();
    private Duration pause = MIN_PAUSE;
    private boolean hasAll;

    /** The start time of the last poll that left the target caught up. */
    private long completeNanos = System.nanoTime();

    private boolean isGone;
    private boolean isStopped;
    private boolean isFailing;
    private long failingSinceNanos;

    Follower(Loop loop, Source source, StreamMirror mirror, MirrorListener listener) {
        this.loop = loop;
        this.source = source;
        this.mirror = mirror;
        this.listener = listener;
    }

    StreamMirror mirror() {
        return mirror;
    }

    private StreamName stream() {
        return mirror.stream();
    }

    /** Returns whether the stream has been deleted from the source. */
    boolean isGone() {
        return isGone;
    }

    Lag lag() {
        return new Lag(
                stream(),
                hasAll ? 0 : mirror.missing(),
                hasAll ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - completeNanos));
    }

    void stop() {
        isStopped = true;
    }

    /** Completes when the target has caught up with the source's current data, or the source stream is deleted. */
    Future<Void> hasAllOfNow() {
        if (isGone) {
            return Future.succeededFuture();
        }
        Waiting next = new Waiting(System.nanoTime(), Promise.promise());
        waiting.add(next);
        return next.done.future();
    }

    void next() {
        if (isStopped) {
            return;
        }
        long began = System.nanoTime();
        @Nullable Mirrored before = mirror.known();
        mirror.step().onComplete(isAll -> stepped(began, isAll, before), this::failed);
    }

    private void stepped(long began, boolean isAll, @Nullable Mirrored before) {
        backoff.succeeded();
        isFailing = false;
        boolean isIdle = Objects.equals(mirror.known(), before);
        hasAll = isAll;
        if (isAll) {
            completeNanos = began;
            waiting.removeIf(one -> one.moment - began <= 0 && one.done.tryComplete());
        }
        if (isIdle) {
            pause = min(pause.multipliedBy(2), MAX_PAUSE);
        } else {
            pause = MIN_PAUSE;
        }
        // Delay the next poll even for a busy stream, so that data is copied in larger batches.
        var unused = loop.after(isAll || isIdle ? pause : Duration.ZERO, this::next);
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    private void failed(Throwable cause) {
        HeadraceException known = Errors.of(cause);
        if (known instanceof NotFoundException) {
            source.head(stream()).onComplete(there -> later(known), absent -> {
                if (absent instanceof NotFoundException) {
                    isGone = true;
                    waiting.forEach(one -> one.done.tryComplete());
                    waiting.clear();
                } else {
                    later(known);
                }
            });
        } else {
            later(known);
        }
    }

    private void later(HeadraceException cause) {
        if (isStopped) {
            return;
        }
        hasAll = false;
        long now = System.nanoTime();
        if (!isFailing) {
            isFailing = true;
            failingSinceNanos = now;
        }
        boolean passes = passes(cause);
        if (!passes) {
            listener.stuck(stream().toString(), String.valueOf(cause.getMessage()));
        } else if (now - failingSinceNanos > PATIENCE.toNanos()) {
            listener.trouble(stream().toString(), String.valueOf(cause.getMessage()));
        }
        var unused = loop.after(passes ? backoff.nextWithJitter() : TROUBLE, this::next);
    }

    /** Returns whether a failure is retryable or was caused by a source change that the next poll will detect. */
    static boolean passes(HeadraceException cause) {
        return cause.isRetryable()
                || cause instanceof NotFoundException
                || cause instanceof SealedException
                || cause instanceof TruncatedException;
    }
}
