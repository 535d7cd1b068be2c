/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.table;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.OverloadedException;
import io.headrace.client.ProtocolException;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.TableChange;
import io.headrace.client.TableCondition;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKey;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TablePut;
import io.headrace.client.TableRemoval;
import io.headrace.client.TableUpdateId;
import io.headrace.client.TableVersion;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.table.TableLayout.Partition;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.RequestFactory;
import io.headrace.client.internal.wire.StoreConnectionPool.UpdateFactory;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.TableKeyBadVersion;
import io.headrace.codecs.wire.FailureReply.TableKeyDoesNotExist;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.TableReply.TableEntriesUpdated;
import io.headrace.codecs.wire.TableReply.TableKeysRead;
import io.headrace.codecs.wire.TableReply.TableKeysRemoved;
import io.headrace.codecs.wire.TableReply.TableRead;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.ReadTableKeys;
import io.headrace.codecs.wire.TableRequest.RemoveTableKeys;
import io.headrace.codecs.wire.TableRequest.UpdateId;
import io.headrace.codecs.wire.TableRequest.UpdateTableEntries;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads and updates the entries of one table. Methods that return a {@link Future} must be called on the event loop. */
public final class TableAccessor<K, V> {
    /** The maximum number of keys in one update. */
    public static final int MAX_KEYS = 256;

    private static final int MAX_VALUE_BYTES = (1 << 20) - (8 << 10);
    private static final int MAX_UPDATE_BYTES = 0xffffff - (8 << 10);

    /** The wire overhead per entry in bytes, excluding the key and value. */
    private static final int ENTRY_OVERHEAD = 24;

    /** The number of maximum-size entries that fit in one response. */
    private static final int MAX_KEYS_PER_READ = 15;

    private static final int MAX_CONCURRENT_READS = 4;

    /** The limit on in-flight update bytes. A single update is always accepted. */
    private static final long MAX_BYTES_IN_FLIGHT = 32 << 20;

    private record Slice<K>(Partition partition, List<K> keys, List<byte[]> stored, List<Integer> indexes) {
        Slice(Partition partition) {
            this(partition, new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        }
    }

    private record IndexedEntry<K, V>(int index, TableEntry<K, V> entry) {}

    private final LoopResources resources;
    private final TableName table;
    private final TableKeySerializer<K> keys;
    private final Serializer<V> values;
    private @Nullable Future<TableLayout> layout;
    private long bytesInFlight;

    public TableAccessor(LoopResources resources, TableName table, TableKeySerializer<K> keys, Serializer<V> values) {
        this.resources = resources;
        this.table = table;
        this.keys = keys;
        this.values = values;
    }

    /** Fetches the table layout. A successful lookup is cached. */
    Future<TableLayout> layout() {
        resources.loop().checkInLoop();
        Future<TableLayout> tableLayout = layout;
        if (tableLayout != null && !tableLayout.failed()) {
            return tableLayout;
        }
        return refreshLayout();
    }

    /** Fetches and caches the layout of the table that now has this name. */
    Future<TableLayout> refreshLayout() {
        Future<TableLayout> requested = TableLayout.of(resources, table, keys.isPadded());
        layout = requested;
        return requested;
    }

    /** Runs a request, and repeats it if the cached layout belongs to a deleted table, because another may have its name. */
    private <R> Future<R> withLayout(Function<TableLayout, Future<R>> request) {
        Future<TableLayout> known = layout();
        boolean isCached = known.succeeded();
        return known.compose(request)
                .recover(cause -> isCached && cause instanceof NotFoundException
                        ? layout().compose(request)
                        : Future.failedFuture(cause));
    }

    TableName name() {
        return table;
    }

    /** Implements {@link io.headrace.client.KeyValueTable#getAll}. May be called from any thread. */
    public Single<List<Optional<TableEntry<K, V>>>> getAll(List<K> requestedKeys) {
        return resources
                .loop()
                .single(() -> layout().map(tableLayout -> slices(tableLayout, requestedKeys)))
                .flatMapPublisher(Flowable::fromIterable)
                .flatMapSingle(slice -> resources.loop().single(() -> read(slice)), false, MAX_CONCURRENT_READS)
                .collect(
                        () -> new ArrayList<>(
                                Collections.nCopies(requestedKeys.size(), Optional.<TableEntry<K, V>>empty())),
                        (all, found) -> found.forEach(item -> all.set(item.index(), Optional.of(item.entry()))))
                .retry(1, NotFoundException.class::isInstance) // as in withLayout
                .map(Collections::unmodifiableList);
    }

    private List<Slice<K>> slices(TableLayout tableLayout, List<K> requestedKeys) {
        List<Slice<K>> all = new ArrayList<>();
        Map<Partition, Slice<K>> open = new LinkedHashMap<>();
        for (int i = 0; i < requestedKeys.size(); i++) {
            byte[] stored = tableLayout.encodeKey(keys.serialize(requestedKeys.get(i)));
            Slice<K> slice = open.computeIfAbsent(partitionOf(tableLayout, stored), Slice::new);
            slice.keys().add(requestedKeys.get(i));
            slice.stored().add(stored);
            slice.indexes().add(i);
            if (slice.keys().size() == MAX_KEYS_PER_READ) {
                all.add(slice);
                open.remove(slice.partition());
            }
        }
        all.addAll(open.values());
        return all;
    }

    private Future<List<IndexedEntry<K, V>>> read(Slice<K> slice) {
        String segment = slice.partition().segment();
        List<TableRequest.TableKey> requested = slice.stored().stream()
                .map(stored ->
                        new TableRequest.TableKey(Unpooled.wrappedBuffer(stored), TableRequest.TableKey.NO_VERSION))
                .toList();
        return send(segment, (id, token) -> new ReadTable(id, segment, token, requested), TableRead.class)
                .map(read -> {
                    if (read.entries().size() != requested.size()) {
                        throw new ProtocolException("expected " + requested.size() + " entries from segment " + segment
                                + ", got " + read.entries().size());
                    }
                    List<IndexedEntry<K, V>> found = new ArrayList<>();
                    for (int i = 0; i < requested.size(); i++) {
                        TableRequest.TableEntry entry = read.entries().get(i);
                        if (entry.key().version() >= 0) {
                            found.add(new IndexedEntry<>(
                                    slice.indexes().get(i), entry(slice.keys().get(i), slice.partition(), entry)));
                        }
                    }
                    return found;
                });
    }

    private TableEntry<K, V> entry(K key, Partition partition, TableRequest.TableEntry entry) {
        return new TableEntry<>(
                key,
                values.deserialize(entry.value().nioBuffer()),
                new TableVersion(partition.id(), entry.key().version()));
    }

    /** Deserializes a stored entry. */
    TableEntry<K, V> entry(TableLayout tableLayout, Partition partition, TableRequest.TableEntry entry) {
        return entry(key(tableLayout, entry.key()), partition, entry);
    }

    /** Deserializes an entry of a watch. */
    TableChange<K, V> change(TableLayout tableLayout, TableRequest.TableEntry entry, TableVersion version) {
        K key = key(tableLayout, entry.key());
        return entry.key().version() == TableRequest.TableKey.NOT_EXISTS
                ? new TableChange.Removed<>(key, version)
                : new TableChange.Put<>(
                        new TableEntry<>(key, values.deserialize(entry.value().nioBuffer()), version));
    }

    /** Deserializes a stored key. */
    K key(TableLayout tableLayout, TableRequest.TableKey key) {
        return keys.deserialize(tableLayout.decodeKey(ByteBufUtil.getBytes(key.data())));
    }

    /** See {@link io.headrace.client.KeyValueTable#exists}. */
    public Future<Boolean> exists(K key) {
        return withLayout(tableLayout -> {
            byte[] stored = tableLayout.encodeKey(keys.serialize(key));
            String segment = partitionOf(tableLayout, stored).segment();
            TableRequest.IteratorArgs singleKeyRange = new TableRequest.IteratorArgs(
                    Unpooled.EMPTY_BUFFER, Unpooled.wrappedBuffer(stored), Unpooled.wrappedBuffer(stored));
            return send(
                            segment,
                            (id, token) -> new ReadTableKeys(id, segment, token, 1, singleKeyRange),
                            TableKeysRead.class)
                    .map(read -> !read.keys().isEmpty());
        });
    }

    /** See {@link io.headrace.client.KeyValueTable#putAll}. */
    public Single<List<TableVersion>> put(List<TablePut<K, V>> puts, @Nullable TableUpdateId givenId) {
        return resources
                .loop()
                .single(() -> puts.stream().map(this::serialize).toList(), serialized -> sendPuts(serialized, givenId));
    }

    private TablePut<TableKey, byte[]> serialize(TablePut<K, V> put) {
        return new TablePut<>(copyKey(put.key()), values.serialize(put.value()), put.condition());
    }

    private TableRemoval<TableKey> serialize(TableRemoval<K> removal) {
        return new TableRemoval<>(copyKey(removal.key()), removal.condition());
    }

    /** A {@link TableKey} can wrap the application's arrays. */
    private TableKey copyKey(K key) {
        TableKey shared = keys.serialize(key);
        Serializer<byte[]> copies = Serializers.bytes();
        return TableKey.of(copies.deserialize(shared.primary()), copies.deserialize(shared.secondary()));
    }

    private Future<List<TableVersion>> sendPuts(
            List<TablePut<TableKey, byte[]>> puts, @Nullable TableUpdateId givenId) {
        if (puts.isEmpty()) {
            return Future.succeededFuture(List.of());
        }
        return withLayout(tableLayout -> {
            List<TableRequest.TableEntry> entries = new ArrayList<>();
            UpdateBatch batch = new UpdateBatch(tableLayout);
            for (TablePut<TableKey, byte[]> put : puts) {
                byte[] value = put.value();
                if (value.length > MAX_VALUE_BYTES) {
                    throw new IllegalArgumentException(
                            "value size must be at most " + MAX_VALUE_BYTES + " bytes, got " + value.length);
                }
                entries.add(new TableRequest.TableEntry(
                        batch.add(put.key(), put.condition(), value.length), Unpooled.wrappedBuffer(value)));
            }
            Partition partition = batch.partition();
            String segment = partition.segment();
            return sendUpdate(
                            batch,
                            givenId,
                            (id, token, updateId) -> new UpdateTableEntries(id, segment, token, entries, -1, updateId),
                            TableEntriesUpdated.class)
                    .map(updated -> updated.updatedVersions().stream()
                            .map(version -> new TableVersion(partition.id(), version))
                            .toList());
        });
    }

    /** See {@link io.headrace.client.KeyValueTable#removeAll}. */
    public Completable remove(List<TableRemoval<K>> removals, @Nullable TableUpdateId givenId) {
        return resources
                .loop()
                .completable(
                        () -> removals.stream().map(this::serialize).toList(),
                        serialized -> sendRemovals(serialized, givenId));
    }

    private Future<Void> sendRemovals(List<TableRemoval<TableKey>> removals, @Nullable TableUpdateId givenId) {
        if (removals.isEmpty()) {
            return Future.succeededFuture();
        }
        return withLayout(tableLayout -> {
            UpdateBatch batch = new UpdateBatch(tableLayout);
            List<TableRequest.TableKey> removed = removals.stream()
                    .map(removal -> batch.add(removal.key(), removal.condition(), 0))
                    .toList();
            String segment = batch.partition().segment();
            return sendUpdate(
                            batch,
                            givenId,
                            (id, token, updateId) -> new RemoveTableKeys(id, segment, token, removed, -1, updateId),
                            TableKeysRemoved.class)
                    .mapEmpty();
        });
    }

    private static Partition partitionOf(TableLayout tableLayout, byte[] stored) {
        return tableLayout.partitionOf(
                Arrays.copyOf(stored, tableLayout.settings().primaryKeyBytes()));
    }

    private <R extends Reply> Future<R> sendUpdate(
            UpdateBatch batch, @Nullable TableUpdateId givenId, UpdateFactory update, Class<R> expected) {
        if (bytesInFlight > 0 && bytesInFlight + batch.bytes > MAX_BYTES_IN_FLIGHT) {
            return Future.failedFuture(
                    new OverloadedException("in-flight limit of " + MAX_BYTES_IN_FLIGHT + " bytes for table " + table
                            + " would be exceeded: " + bytesInFlight + " bytes already in flight"));
        }
        bytesInFlight += batch.bytes;
        String segment = batch.partition().segment();
        int[] attempts = new int[1];
        UpdateFactory counted = (id, token, updateId) -> {
            attempts[0]++;
            return update.create(id, token, updateId);
        };
        Future<Reply> sent = givenId == null
                ? resources.stores().updateTable(segment, counted)
                : resources.stores().updateTable(segment, new UpdateId(givenId.writer(), givenId.sequence()), counted);
        return sent.compose(reply -> reply instanceof TableKeyBadVersion || reply instanceof TableKeyDoesNotExist
                        ? Future.<R>failedFuture(conditionError(batch.tableLayout, attempts[0] > 1))
                        : expect(expected, reply))
                .onComplete(ignored -> bytesInFlight -= batch.bytes);
    }

    /** A server that executes every attempt fails the condition of a retry if an earlier attempt has applied the update. */
    private HeadraceException conditionError(TableLayout tableLayout, boolean wasRetried) {
        if (wasRetried && !tableLayout.deduplicatesUpdates()) {
            layout = null; // the cluster may have completed its upgrade
            return new UnavailableException(
                    "no response to an update of table " + table + "; the update may have been applied");
        }
        return new ConflictException("conditional update of table " + table
                + " failed: a key has a different version, already exists or does not exist");
    }

    /** Sends a read request with retries. */
    <R extends Reply> Future<R> send(String segment, RequestFactory request, Class<R> expected) {
        return resources.stores().request(segment, request).compose(reply -> expect(expected, reply));
    }

    private <R extends Reply> Future<R> expect(Class<R> expected, Reply reply) {
        return expected.isInstance(reply)
                ? Future.succeededFuture(expected.cast(reply))
                : Future.failedFuture(toError(reply));
    }

    private HeadraceException toError(Reply reply) {
        if (reply instanceof NoSuchSegment) {
            layout = null; // a recreated table may have a different layout
            return new NotFoundException("table " + table + " does not exist");
        }
        return StoreConnectionPool.toError(table.toString(), reply);
    }

    /** The keys of one update request, which must share the same primary key. */
    private static final class UpdateBatch {
        private final TableLayout tableLayout;
        private byte @Nullable [] first;
        private int count;
        private long bytes;

        UpdateBatch(TableLayout tableLayout) {
            this.tableLayout = tableLayout;
        }

        /**
         * Adds a key to the batch.
         *
         * @throws IllegalArgumentException if its primary key differs from the others, or the batch becomes too large
         */
        TableRequest.TableKey add(TableKey key, TableCondition condition, int valueBytes) {
            byte[] stored = tableLayout.encodeKey(key);
            byte[] before = first;
            int primary = tableLayout.settings().primaryKeyBytes();
            if (before == null) {
                first = stored;
            } else if (!Arrays.equals(before, 0, primary, stored, 0, primary)) {
                throw new IllegalArgumentException("all keys in a batch update must have the same primary key");
            }
            bytes += stored.length + valueBytes + ENTRY_OVERHEAD;
            if (++count > MAX_KEYS || bytes > MAX_UPDATE_BYTES) {
                throw new IllegalArgumentException(
                        "a batch update must not exceed " + MAX_KEYS + " keys or " + MAX_UPDATE_BYTES + " bytes");
            }
            return new TableRequest.TableKey(Unpooled.wrappedBuffer(stored), version(condition));
        }

        private long version(TableCondition condition) {
            if (condition instanceof TableCondition.Is is) {
                if (is.version().segmentId() != partition().id()) {
                    throw new ConflictException("version " + is.version() + " belongs to a different table segment");
                }
                return is.version().offset();
            }
            return condition instanceof TableCondition.Absent
                    ? TableRequest.TableKey.NOT_EXISTS
                    : TableRequest.TableKey.NO_VERSION;
        }

        Partition partition() {
            byte[] firstKey = first;
            if (firstKey == null) {
                throw new IllegalStateException("batch is empty");
            }
            return partitionOf(tableLayout, firstKey);
        }
    }
}
