/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableChange;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.codecs.name.Names;
import io.headrace.platform.LogLimiter;
import io.reactivex.rxjava3.core.Single;
import java.time.InstantSource;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores logouts in a system table that is created on demand. The key is a UUID as text, and the value is a
 * decimal number. All listeners share one table watch. Thread-safe.
 */
public final class TableLogoutStore implements LogoutStore {
    private static final Logger LOG = LoggerFactory.getLogger(TableLogoutStore.class);
    private static final TableName TABLE = new TableName(Names.SYSTEM_SCOPE, "logouts-v1");
    private static final int KEY_BYTES = 36;

    /** Bounds the work that concurrent updates of one entry cause. */
    private static final int MAX_CONFLICTS = 10;

    /** Also the time that an entry outlives its end, to tolerate clock skew. */
    private static final long PURGE_INTERVAL_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final HeadraceClient client;
    private final InstantSource clock;
    private final Set<Listener> listeners = new CopyOnWriteArraySet<>();
    private final AtomicBoolean isWatching = new AtomicBoolean();
    private final LogLimiter log = new LogLimiter(LOG, 1);
    private volatile @Nullable KeyValueTable<String, String> opened;
    private volatile long lastPurgeMillis;

    /** @param client a client with access to the system scope */
    public TableLogoutStore(HeadraceClient client, InstantSource clock) {
        this.client = client;
        this.clock = clock;
    }

    @Override
    public CompletionStage<Long> get(UUID key) {
        return call(table -> table.get(key.toString())
                .map(entry -> Long.parseLong(entry.value()))
                .defaultIfEmpty(0L));
    }

    @Override
    public CompletionStage<?> add(UUID key, long endMillis) {
        listeners.forEach(listener -> listener.onEntry(key, endMillis));
        return call(table -> raise(table, key.toString(), endMillis).doOnSuccess(version -> purgeIfDue(table)));
    }

    private static Single<?> raise(KeyValueTable<String, String> table, String key, long endMillis) {
        return table.get(key)
                .flatMapSingle(entry -> table.putIfVersion(
                        key, Long.toString(Math.max(endMillis, Long.parseLong(entry.value()) + 1)), entry.version()))
                .switchIfEmpty(Single.defer(() -> table.putIfAbsent(key, Long.toString(endMillis))))
                .retry(MAX_CONFLICTS, cause -> cause instanceof ConflictException);
    }

    @Override
    public void watch(Listener listener) {
        listeners.add(listener);
        if (isWatching.compareAndSet(false, true)) {
            // The snapshot covers the entries that were added while no watch was running.
            var unused = open().flatMapPublisher(table -> table.watch(TableRange.all()))
                    .subscribe(this::onChange, this::onWatchFailed);
        }
    }

    private void onChange(TableChange<String, String> change) {
        if (change instanceof TableChange.Put<String, String> put) {
            try {
                UUID key = UUID.fromString(put.entry().key());
                long endMillis = Long.parseLong(put.entry().value());
                listeners.forEach(listener -> listener.onEntry(key, endMillis));
            } catch (IllegalArgumentException e) {
                log.warn("Ignoring a malformed entry in {}", TABLE);
            }
        }
    }

    private void onWatchFailed(Throwable cause) {
        if (!(cause instanceof ClosedException)) {
            log.warn("Failed to watch {}, retrying: {}", TABLE, cause.toString());
            opened = null;
            isWatching.set(false);
        }
    }

    private <T> CompletionStage<T> call(Function<KeyValueTable<String, String>, Single<T>> operation) {
        return open().flatMap(operation::apply)
                .doOnError(cause -> opened = null)
                .toCompletionStage();
    }

    private Single<KeyValueTable<String, String>> open() {
        KeyValueTable<String, String> current = opened;
        if (current != null) {
            return Single.just(current);
        }
        return client.administration()
                .createTable(TABLE, TableConfiguration.of(1, KEY_BYTES))
                .map(created -> client.table(TABLE, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8()))
                .doOnSuccess(table -> opened = table);
    }

    private void purgeIfDue(KeyValueTable<String, String> table) {
        long now = clock.millis();
        if (now - lastPurgeMillis < PURGE_INTERVAL_MILLIS) {
            return;
        }
        lastPurgeMillis = now;
        var unused = table.entries(TableRange.all())
                .filter(entry -> Long.parseLong(entry.value()) < now - PURGE_INTERVAL_MILLIS)
                .concatMapCompletable(entry -> table.removeIfVersion(entry.key(), entry.version())
                        .onErrorComplete(cause -> cause instanceof ConflictException))
                .subscribe(
                        () -> {},
                        cause -> LOG.warn("Failed to purge expired entries from {}: {}", TABLE, cause.toString()));
    }
}
