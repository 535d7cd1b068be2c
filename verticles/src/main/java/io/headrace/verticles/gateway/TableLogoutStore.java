/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Single;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores logouts in a system table that is created on demand. The key is the session ID as text, and the value is the
 * session's end in decimal epoch milliseconds. Thread-safe.
 */
public final class TableLogoutStore implements LogoutStore {
    private static final Logger LOG = LoggerFactory.getLogger(TableLogoutStore.class);
    private static final TableName TABLE = new TableName(Names.SYSTEM_SCOPE, "logouts-v1");
    private static final int KEY_BYTES = 36;

    /** Also the time that an entry outlives its session, to tolerate clock skew. */
    private static final long PURGE_INTERVAL_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final HeadraceClient client;
    private final InstantSource clock;
    private volatile @Nullable KeyValueTable<String, String> opened;
    private volatile long lastPurgeMillis;

    /** @param client a client with access to the system scope */
    public TableLogoutStore(HeadraceClient client, InstantSource clock) {
        this.client = client;
        this.clock = clock;
    }

    @Override
    public CompletionStage<Boolean> contains(UUID session) {
        return call(table -> table.exists(session.toString()));
    }

    @Override
    public CompletionStage<?> add(UUID session, long endMillis) {
        return call(table ->
                table.put(session.toString(), Long.toString(endMillis)).doOnSuccess(version -> purgeIfDue(table)));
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
                .concatMapCompletable(entry -> table.remove(entry.key()))
                .subscribe(
                        () -> {},
                        cause -> LOG.warn("Failed to purge expired entries from {}: {}", TABLE, cause.toString()));
    }
}
