/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import io.headrace.client.internal.loop.ClientLoop;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * One page of a paginated listing.
 *
 * @param items the items; empty at the end of the listing
 * @param next the continuation token for the next page
 */
public record Page<K, T>(List<T> items, K next) {
    public Page {
        items = List.copyOf(items);
    }

    /**
     * Emits all items of a listing. Each page is fetched after the subscriber has consumed the previous one, and pages
     * are not retained.
     *
     * @param first the continuation token for the first page
     * @param fetch fetches a page; called on the event loop
     */
    public static <K, T> Flowable<T> all(ClientLoop loop, K first, Function<K, Future<Page<K, T>>> fetch) {
        return Flowable.defer(() -> {
            AtomicReference<K> next = new AtomicReference<>(first);
            AtomicBoolean isLast = new AtomicBoolean();
            return loop.single(() -> fetch.apply(next.get()))
                    .flattenAsFlowable(page -> {
                        next.set(page.next());
                        isLast.set(page.items().isEmpty());
                        return page.items();
                    })
                    .repeatUntil(isLast::get);
        });
    }
}
