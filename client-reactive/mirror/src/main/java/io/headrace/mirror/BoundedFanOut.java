/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;
import io.headrace.mirror.endpoint.MirrorSource;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/** Applies an asynchronous operation to a collection with bounded concurrency. Confined to the event loop. */
public final class BoundedFanOut<T> {
    private static final int MAX_CONCURRENCY = 32;

    private final Iterator<T> remaining;
    private final Function<T, Future<Void>> call;
    private final Promise<Void> done = Promise.promise();
    private int inFlight;
    private boolean isStarting;

    private BoundedFanOut(Collection<T> items, Function<T, Future<Void>> call) {
        this.remaining = List.copyOf(items).iterator();
        this.call = call;
    }

    /**
     * Invokes {@code call} for each item and completes when all calls succeed. Fails on the first failure and starts no
     * further calls.
     */
    public static <T> Future<Void> forEach(Collection<T> items, Function<T, Future<Void>> call) {
        BoundedFanOut<T> fanOut = new BoundedFanOut<>(items, call);
        fanOut.start();
        return fanOut.done.future();
    }

    /** Like {@link #forEach(Collection, Function)} for the streams of a scope, of which it holds one page at a time. */
    public static Future<Void> forEachStream(MirrorSource side, String scope, Function<StreamName, Future<Void>> call) {
        return side.streams(scope)
                .forEachPage(names -> forEach(names, name -> call.apply(new StreamName(scope, name))));
    }

    private void start() {
        if (isStarting) {
            return; // reentrant call after synchronous completion; the loop below continues
        }
        isStarting = true;
        while (inFlight < MAX_CONCURRENCY
                && remaining.hasNext()
                && !done.future().isComplete()) {
            inFlight++;
            call.apply(remaining.next()).onComplete(ignored -> onCallCompleted(), done::tryFail);
        }
        isStarting = false;
        if (inFlight == 0 && !remaining.hasNext()) {
            done.tryComplete();
        }
    }

    private void onCallCompleted() {
        inFlight--;
        start();
    }
}
