/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;

/**
 * Repeats an asynchronous call sequentially. Unlike recursion, this does not grow the stack when calls complete
 * synchronously, as archive calls do.
 */
final class Repetition {
    private Repetition() {}

    /** Repeats the call until it returns true or fails. */
    static Future<Void> until(Supplier<Future<Boolean>> call) {
        Promise<Void> done = Promise.promise();
        goOn(Future.succeededFuture(false), call, done);
        return done.future();
    }

    private static void goOn(Future<Boolean> last, Supplier<Future<Boolean>> call, Promise<Void> done) {
        Future<Boolean> answer = last;
        while (answer.succeeded() && !answer.result()) {
            // Use compose() to turn a thrown exception into a failed future.
            answer = Future.succeededFuture().compose(nothing -> call.get());
        }
        if (answer.isComplete()) {
            answer.<Void>mapEmpty().onComplete(done);
        } else {
            Future<Boolean> awaited = answer;
            awaited.onComplete(answered -> goOn(awaited, call, done));
        }
    }
}
