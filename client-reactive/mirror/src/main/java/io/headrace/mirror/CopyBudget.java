/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.codecs.flow.ByteBudget;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;

/** Limits the memory that concurrent copies hold. Confined to the event loop. */
final class CopyBudget {
    private final ByteBudget budget;

    CopyBudget(long maxBytes) {
        this.budget = new ByteBudget(maxBytes);
    }

    /** Starts a call once {@code bytes} are available, and holds them until it completes. */
    <T> Future<T> run(long bytes, Supplier<Future<T>> call) {
        Promise<Void> granted = Promise.promise();
        budget.reserve(bytes, granted::complete);
        return granted.future().compose(ignored -> call.get()).onComplete(ignored -> budget.release(bytes));
    }
}
