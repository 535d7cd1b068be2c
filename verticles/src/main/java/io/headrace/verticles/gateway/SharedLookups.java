/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Looks up values for requests, and again for watchers when a value may have changed. At most one lookup per key is in
 * flight, however many callers there are. Confined to one event loop, except for {@link #isWatched}.
 */
final class SharedLookups<K, V> {
    /** Outlasts a failover or a burst of load, as the request itself would, but ends before its response deadline. */
    private static final int TIMEOUT_SECONDS = 20;

    /** Avoids a burst when a failover invalidates all keys. */
    static final int MAX_CONCURRENT_REFRESHES = 256;

    private final Function<K, Future<V>> source;

    /** For each running lookup, the callers that arrived after its start. Its result may be too old for them. */
    private final Map<K, List<Promise<V>>> waiting = new HashMap<>();

    private final Map<K, Set<Consumer<V>>> watchers = new ConcurrentHashMap<>();
    private final Set<K> stale = new LinkedHashSet<>();
    private int refreshes;

    /** @param source returns a future that completes in a later task on the event loop */
    SharedLookups(Function<K, Future<V>> source) {
        this.source = source;
    }

    /** Returns a value that was read after this call. */
    Future<V> get(K key) {
        Promise<V> caller = Promise.promise();
        List<Promise<V>> next = waiting.get(key);
        if (next == null) {
            lookUp(key, List.of(caller));
        } else {
            next.add(caller);
        }
        return caller.future();
    }

    private void lookUp(K key, List<Promise<V>> callers) {
        Future<V> lookup = source.apply(key).timeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        List<Promise<V>> next = new ArrayList<>();
        waiting.put(key, next);
        lookup.onComplete(result -> {
            waiting.remove(key);
            if (result.failed()) {
                next.forEach(caller -> caller.handle(result));
            } else if (!next.isEmpty()) {
                lookUp(key, next);
            }
            callers.forEach(caller -> caller.handle(result));
        });
    }

    /**
     * Reports the key's value after the next {@link #refresh}, because it may have changed since the caller read it, and
     * after each invalidation.
     *
     * @return a callback that cancels the watch; a lookup in flight may still report its result
     */
    Runnable watch(K key, Consumer<V> watcher) {
        Set<Consumer<V>> ofKey = watchers.computeIfAbsent(key, added -> new HashSet<>(2));
        ofKey.add(watcher);
        stale.add(key);
        return () -> {
            if (ofKey.remove(watcher) && ofKey.isEmpty()) {
                watchers.remove(key);
                stale.remove(key);
            }
        };
    }

    boolean isWatched(K key) {
        return watchers.containsKey(key);
    }

    boolean hasWatchers() {
        return !watchers.isEmpty();
    }

    /** Reports a value that needs no lookup. */
    void publish(K key, V value) {
        watchersOf(key).forEach(watcher -> watcher.accept(value));
    }

    void invalidate(K key) {
        if (isWatched(key)) {
            stale.add(key);
        }
    }

    void invalidateAll() {
        stale.addAll(watchers.keySet());
    }

    /** Looks up the new and invalidated keys. Call periodically, which retries failed lookups. */
    void refresh() {
        for (int left = stale.size(); left > 0 && !stale.isEmpty() && refreshes < MAX_CONCURRENT_REFRESHES; left--) {
            K key = stale.iterator().next();
            stale.remove(key);
            // A later watcher may already know a newer value.
            List<Consumer<V>> current = watchersOf(key);
            refreshes++;
            get(key).onComplete(result -> {
                refreshes--;
                if (result.succeeded()) {
                    current.forEach(watcher -> watcher.accept(result.result()));
                    refresh();
                } else {
                    invalidate(key);
                }
            });
        }
    }

    private List<Consumer<V>> watchersOf(K key) {
        return List.copyOf(watchers.getOrDefault(key, Set.of()));
    }
}
