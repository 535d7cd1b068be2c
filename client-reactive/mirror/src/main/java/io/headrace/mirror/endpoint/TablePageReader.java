/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;

/** Reads the entries of a table segment once. Keys of a fixed length are in ascending order, others in any order. */
@FunctionalInterface
public interface TablePageReader {
    /** Returns the next page, or an empty list at the end. Only one call may be in flight. */
    Future<List<TableEntry>> next();

    /** Passes each remaining page to {@code handler}, one at a time. */
    default Future<Void> forEachPage(Function<List<TableEntry>, Future<Void>> handler) {
        return AsyncRepeater.until(() -> next().compose(page -> page.isEmpty()
                ? Future.succeededFuture(true)
                : handler.apply(page).map(false)));
    }
}
