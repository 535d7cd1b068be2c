/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/** Applies an asynchronous operation to a collection with bounded concurrency. Confined to the event loop. */
public final class InParts<T> {
    private static final int AT_ONCE = 32;

    private final Iterator<T> left;
    private final Function<T, Future<Void>> call;
    private final Promise<Void> done = Promise.promise();
    private int underWay;
    private boolean isStarting;

    private InParts(Collection<T> all, Function<T, Future<Void>> call) {
        this.left = List.copyOf(all).iterator();
        this.call = call;
    }

    /**
     * Invokes {@code call} for each item and completes when all calls succeed. Fails on the first failure and starts no
     * further calls.
     */
    public static <T> Future<Void> each(Collection<T> all, Function<T, Future<Void>> call) {
        InParts<T> parts = new InParts<>(all, call);
        parts.start();
        return parts.done.future();
    }

    private void start() {
        if (isStarting) {
            return; // reentrant call after synchronous completion; the loop below continues
        }
        isStarting = true;
        while (underWay < AT_ONCE && left.hasNext() && !done.future().isComplete()) {
            underWay++;
            call.apply(left.next()).onComplete(answered -> ended(), done::tryFail);
        }
        isStarting = false;
        if (underWay == 0 && !left.hasNext()) {
            done.tryComplete();
        }
    }

    private void ended() {
        underWay--;
        start();
    }
}
