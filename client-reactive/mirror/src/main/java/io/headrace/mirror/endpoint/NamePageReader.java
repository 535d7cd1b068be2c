/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;

/** Reads the names of a listing once, in any order. */
@FunctionalInterface
public interface NamePageReader {
    /** Returns the next page, or an empty list at the end. Only one call may be in flight. */
    Future<List<String>> next();

    /** Passes each remaining page to {@code handler}, one at a time. */
    default Future<Void> forEachPage(Function<List<String>, Future<Void>> handler) {
        return AsyncRepeater.until(() -> next().compose(page -> page.isEmpty()
                ? Future.succeededFuture(true)
                : handler.apply(page).map(false)));
    }
}
