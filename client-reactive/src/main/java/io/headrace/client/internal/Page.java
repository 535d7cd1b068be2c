/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import io.headrace.client.internal.loop.ClientLoop;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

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
        return Flowable.fromPublisher(subscriber -> new PageSubscription<>(loop, first, fetch, subscriber).subscribe());
    }

    /** Emits the items of a listing that is fetched in one call, on the event loop. */
    public static <T> Flowable<T> single(ClientLoop loop, Supplier<Future<List<T>>> fetch) {
        return all(
                loop,
                true,
                isFirst -> isFirst
                        ? fetch.get().map(items -> new Page<>(items, false))
                        : Future.succeededFuture(new Page<Boolean, T>(List.of(), false)));
    }
}
