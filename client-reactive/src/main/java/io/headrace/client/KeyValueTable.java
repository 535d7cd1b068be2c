/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.table.TableAccessor;
import io.headrace.client.internal.table.TableScan;
import io.headrace.client.internal.table.TableWatchSubscription;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Maybe;
import io.reactivex.rxjava3.core.Single;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A key-value table. Reads return the latest value written by any client. Thread-safe; the order of concurrent updates
 * is unspecified.
 *
 * <p>Updates are retried until the client's deadline. Each is applied at most once, and a retry returns the original result. After
 * an {@link UnavailableException}, the update may have been applied. A {@link ConflictException} means that it was not.
 *
 * <p>Pravega, and a cluster with nodes of Headrace 0.4, do not recognize retries. There, an unconditional update may be applied twice,
 * and a conditional one whose first attempt may have succeeded fails with {@link UnavailableException}.
 *
 * <p>Operations fail with {@link NotFoundException} if the table does not exist, or with
 * {@link IllegalArgumentException} if a key does not have the configured length or a serialized value exceeds 1,016
 * KiB. Updates fail with {@link OverloadedException} if this instance would have more than 32 MiB in flight.
 *
 * <pre>{@code
 * KeyValueTable<String, String> table =
 *         client.table(TableName.of("shop/stock"), TableKeySerializer.text(), Serializers.utf8());
 * Single<TableVersion> sold = table.get("apple")
 *         .toSingle()
 *         .flatMap(entry -> table.putIfVersion("apple", entry.value() + " sold", entry.version()))
 *         .retry(cause -> cause instanceof ConflictException);
 * }</pre>
 */
public final class KeyValueTable<K, V> {
    private final LoopResources resources;
    private final TableAccessor<K, V> access;

    KeyValueTable(LoopResources resources, TableName table, TableKeySerializer<K> keys, Serializer<V> values) {
        this.resources = resources;
        this.access = new TableAccessor<>(resources, table, keys, values);
    }

    /** Emits the entry for a key, or completes empty if the key is absent. */
    public Maybe<TableEntry<K, V>> get(K key) {
        return getAll(List.of(key)).flatMapMaybe(found -> Maybe.fromOptional(found.get(0)));
    }

    /**
     * Emits the entries for the given keys in the same order, with an empty element for each absent key. The result is
     * not a consistent snapshot.
     */
    public Single<List<Optional<TableEntry<K, V>>>> getAll(List<K> keys) {
        return access.getAll(keys);
    }

    /** Emits true if the table contains the key. */
    public Single<Boolean> exists(K key) {
        return resources.loop().single(() -> access.exists(key));
    }

    /** Sets a key's value unconditionally and emits the new version. */
    public Single<TableVersion> put(K key, V value) {
        return put(new TablePut<>(key, value));
    }

    /** Inserts an entry and emits its version. Fails with {@link ConflictException} if the key already exists. */
    public Single<TableVersion> putIfAbsent(K key, V value) {
        return put(new TablePut<>(key, value, TableCondition.absent()));
    }

    /**
     * Sets a key's value if its version matches, and emits the new version. Fails with {@link ConflictException} if the
     * version differs or the key is absent.
     */
    public Single<TableVersion> putIfVersion(K key, V value, TableVersion version) {
        return put(new TablePut<>(key, value, TableCondition.version(version)));
    }

    private Single<TableVersion> put(TablePut<K, V> put) {
        return putAll(List.of(put)).map(versions -> versions.get(0));
    }

    /**
     * Atomically sets several values and emits the new version of each. Fails with {@link ConflictException}, changing
     * nothing, if any condition is not met.
     *
     * @param puts at most {@value TableAccessor#MAX_KEYS} updates with the same primary key; their total size is limited
     *     to slightly less than 16 MiB
     */
    public Single<List<TableVersion>> putAll(List<TablePut<K, V>> puts) {
        return access.put(puts, null);
    }

    /** Like {@link #putAll(List)}, but a repeated call with the same ID and updates only returns the original result. */
    public Single<List<TableVersion>> putAll(List<TablePut<K, V>> puts, TableUpdateId id) {
        return access.put(puts, Objects.requireNonNull(id, "id"));
    }

    /** Removes a key if it is present. */
    public Completable remove(K key) {
        return removeAll(List.of(new TableRemoval<>(key)));
    }

    /**
     * Removes a key if its version matches. Fails with {@link ConflictException} if the version differs or the key is
     * absent.
     */
    public Completable removeIfVersion(K key, TableVersion version) {
        return removeAll(List.of(new TableRemoval<>(key, TableCondition.version(version))));
    }

    /**
     * Atomically removes several keys. Fails with {@link ConflictException}, changing nothing, if any condition is not
     * met.
     *
     * @param removals at most {@value TableAccessor#MAX_KEYS} removals with the same primary key
     */
    public Completable removeAll(List<TableRemoval<K>> removals) {
        return access.remove(removals, null);
    }

    /** Like {@link #removeAll(List)}, but a repeated call with the same ID and removals only returns the original result. */
    public Completable removeAll(List<TableRemoval<K>> removals, TableUpdateId id) {
        return access.remove(removals, Objects.requireNonNull(id, "id"));
    }

    /**
     * Emits the entries in a range, in unsigned lexicographic key order. Pages are fetched on demand, so concurrent
     * updates may or may not be visible. An entry that exists throughout the scan is emitted exactly once.
     */
    public Flowable<TableEntry<K, V>> entries(TableRange range) {
        return Flowable.fromPublisher(subscriber -> TableScan.entries(resources, access, range, subscriber));
    }

    /** Emits the keys in a range, with the same guarantees as {@link #entries}. */
    public Flowable<K> keys(TableRange range) {
        return Flowable.fromPublisher(subscriber -> TableScan.keys(resources, access, range, subscriber));
    }

    /**
     * Emits a snapshot of the entries in a range, and then their changes. It never completes, and once started it waits
     * for unavailable servers indefinitely. It buffers at most 1.5 MiB of keys and values. Requires Headrace 0.4 or later.
     *
     * <p>When updates stop, the entries received become equal to the table. The version of a key never decreases, unless the
     * server is restored from a backup. Intermediate values may be skipped; use a stream for history. A subscriber that falls
     * too far behind receives another snapshot.
     *
     * <p>Fails with {@link NotFoundException} if the table is deleted, or {@link RecreatedException} if it was also
     * recreated.
     *
     * @see TableView
     */
    public Flowable<TableChange<K, V>> watch(TableRange range) {
        return Flowable.fromPublisher(
                subscriber -> TableWatchSubscription.subscribe(resources, access, range, null, subscriber));
    }

    /**
     * Continues a {@linkplain #watch(TableRange) watch}. It starts with a snapshot only if the server does not have all
     * changes since the position.
     *
     * @param from the position of a {@link TableChange.CaughtUp}, or {@link TablePosition#END} to skip the existing
     *     entries; unless it is from a watch of the same range or of the whole table, a snapshot follows
     */
    public Flowable<TableChange<K, V>> watch(TableRange range, TablePosition from) {
        return Flowable.fromPublisher(
                subscriber -> TableWatchSubscription.subscribe(resources, access, range, from, subscriber));
    }
}
