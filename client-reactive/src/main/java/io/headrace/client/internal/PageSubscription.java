/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** A subscription to a paginated listing; see {@link Page#all}. Confined to the event loop. */
final class PageSubscription<K, T> extends LoopSubscription<T> {
    private final ClientLoop loop;
    private final Function<K, Future<Page<K, T>>> fetch;
    private final Queue<T> items = new ArrayDeque<>();

    /** The token for the next page. Null before the start and during a fetch. */
    private @Nullable K next;

    private final K first;
    private ClientLoop.@Nullable Cancellable closeHook;

    PageSubscription(
            ClientLoop loop, K first, Function<K, Future<Page<K, T>>> fetch, Subscriber<? super T> subscriber) {
        super(loop, subscriber);
        this.loop = loop;
        this.first = first;
        this.fetch = fetch;
    }

    void subscribe() {
        begin();
    }

    @Override
    protected void start() {
        closeHook = loop.addCloseHook(() -> fail(ClientLoop.closedError()));
        next = first;
        scheduleTurn();
    }

    @Override
    protected boolean hasNext() {
        return !items.isEmpty();
    }

    @Override
    protected void emitNext() {
        emit(items.remove());
    }

    @Override
    protected void fetchMore() {
        K token = next;
        if (token != null && items.isEmpty()) {
            next = null;
            fetch.apply(token).onComplete(this::onPage, this::fail);
        }
    }

    private void onPage(Page<K, T> page) {
        if (page.items().isEmpty()) {
            complete();
        } else if (!isDone()) {
            items.addAll(page.items());
            next = page.next();
            scheduleTurn();
        }
    }

    @Override
    protected void releaseResources() {
        items.clear();
        if (closeHook != null) {
            closeHook.cancel();
        }
    }
}
