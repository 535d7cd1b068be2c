/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;

/**
 * Repeats an asynchronous call sequentially. Unlike recursion, this does not grow the stack when calls complete
 * synchronously, as archive calls do.
 */
public final class AsyncRepeater {
    private AsyncRepeater() {}

    /** Repeats the call until it returns true or fails. */
    public static Future<Void> until(Supplier<Future<Boolean>> call) {
        Promise<Void> done = Promise.promise();
        iterate(Future.succeededFuture(false), call, done);
        return done.future();
    }

    private static void iterate(Future<Boolean> last, Supplier<Future<Boolean>> call, Promise<Void> done) {
        Future<Boolean> result = last;
        while (result.succeeded() && !result.result()) {
            // Use compose() to turn a thrown exception into a failed future.
            result = Future.succeededFuture().compose(ignored -> call.get());
        }
        if (result.isComplete()) {
            result.<Void>mapEmpty().onComplete(done);
        } else {
            Future<Boolean> pending = result;
            pending.onComplete(ignored -> iterate(pending, call, done));
        }
    }
}
