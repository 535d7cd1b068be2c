/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/** Adapts reactive client calls to Vert.x futures. */
public final class RxFutureAdapter {
    private RxFutureAdapter() {}

    /** Subscribes to a call. The future completes on the context's event loop. */
    public static <T> Future<T> toFuture(Context context, Single<T> call) {
        Promise<T> done = Promise.promise();
        var unused = call.subscribe(
                result -> context.runOnContext(nothing -> done.complete(result)),
                failure -> context.runOnContext(nothing -> done.fail(failure)));
        return done.future();
    }
}
