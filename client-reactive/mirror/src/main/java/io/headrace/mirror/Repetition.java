/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;

/** Repeats a call, one after the other. Unlike a recursion it needs no stack for calls that are answered at once, as archives do. */
final class Repetition {
    private Repetition() {}

    /** Succeeds when a call has answered true; fails with the first that fails. */
    static Future<Void> until(Supplier<Future<Boolean>> call) {
        Promise<Void> done = Promise.promise();
        goOn(Future.succeededFuture(false), call, done);
        return done.future();
    }

    private static void goOn(Future<Boolean> last, Supplier<Future<Boolean>> call, Promise<Void> done) {
        Future<Boolean> answer = last;
        while (answer.succeeded() && !answer.result()) {
            // So that what it throws is a failure.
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
