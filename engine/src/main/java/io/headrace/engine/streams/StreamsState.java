/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.calls.CallOrder;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.streams.Row.CallerRow;
import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.Row.CounterRow;
import io.headrace.engine.streams.Row.GroupRow;
import io.headrace.engine.streams.Row.OwnerRow;
import io.headrace.engine.streams.Row.RetiredRow;
import io.headrace.engine.streams.Row.RetiredTableRow;
import io.headrace.engine.streams.Row.ScopeRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.SubscriberRow;
import io.headrace.engine.streams.Row.TableRow;
import io.headrace.engine.streams.Row.WorkRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.StreamName;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The durable state of a {@code streams} partition. Modified only through {@link #put} and {@link #remove}. */
final class StreamsState {
    final NavigableMap<String, ScopeData> scopes = new TreeMap<>();
    final TransactionOutcomeCache completed = new TransactionOutcomeCache();

    final RecentDeletions deletions = new RecentDeletions();
    final LayeredState keyed = new LayeredState();
    final StreamRows streamRows = new StreamRows(keyed);
    final ResidentUsage usage = new ResidentUsage();
    final StreamCache cache = new StreamCache(streamRows, usage);

    final RetiredSegmentNumbers retired = new RetiredSegmentNumbers();
    final RetiredSegmentNumbers retiredTables = new RetiredSegmentNumbers();

    private final Map<Class<?>, RowHandler> handlers = new HashMap<>();

    /** Keyed by stream name, then by subscriber. The stream and its scope need not exist. */
    private final Map<StreamName, SortedMap<String, SubscriberRow>> subscribers = new TreeMap<>();

    /** Keyed by the name of a deleted stream. */
    final Map<StreamName, Row.FinalCutRow> finalCuts = new TreeMap<>();

    /** See {@link Row.RebuiltRow}. */
    boolean isRebuilt;

    private final CallOrder calls = new CallOrder();
    private long nextTransaction = 1;
    private long owner;

    @Nullable
    ScopeData scope(String scope) {
        return scopes.get(scope);
    }

    /**
     * Returns a stream, or null if it does not exist. It must be in memory: resident, the subject of a running workflow, or
     * loaded in this turn. Loading it here would hide mistakes until the row is not cached either.
     */
    @Nullable
    StreamData stream(StreamName name) {
        StreamEntry entry = cache.find(name);
        if (entry == null) {
            throw new IllegalStateException("stream " + name + " has not been loaded");
        }
        return entry.get(name);
    }

    /** Returns a stream, or null if it does not exist or is not in memory. */
    @Nullable
    StreamData cachedStream(StreamName name) {
        StreamEntry entry = cache.find(name);
        return entry == null ? null : entry.get(name);
    }

    /** Returns the estimated heap usage of the state that cannot be evicted, in bytes. */
    long residentBytes() {
        return usage.bytes();
    }

    /** Returns the subscriptions to a stream name, keyed by subscriber. The stream need not exist. */
    SortedMap<String, SubscriberRow> subscribers(StreamName name) {
        return subscribers.getOrDefault(name, Collections.emptySortedMap());
    }

    /** Returns the first segment number for a new stream. */
    int firstNumber(StreamName name) {
        return retired.next(name);
    }

    /** Returns the first segment number for a new table. */
    int firstTableNumber(String scope, String table) {
        return retiredTables.next(new StreamName(scope, table));
    }

    long nextTransaction() {
        return nextTransaction;
    }

    /** Returns the current owner number, or 0 if the partition has never had an owner. */
    long owner() {
        return owner;
    }

    /** Returns the progress of incoming workflow calls from other partitions. */
    CallOrder calls() {
        return calls;
    }

    /** Returns the work in progress on a subject, or null if none. */
    @Nullable
    Work work(Subject subject) {
        if (subject instanceof Subject.OfStream s) {
            StreamData stream = stream(s.stream());
            return stream == null ? null : stream.work;
        } else if (subject instanceof Subject.OfGroup s) {
            ScopeData scope = scope(s.scope());
            return scope == null ? null : scope.groupWork.get(s.group());
        } else if (subject instanceof Subject.OfTable s) {
            ScopeData scope = scope(s.scope());
            return scope == null ? null : scope.tableWork.get(s.table());
        } else if (subject instanceof Subject.OfScope s) {
            ScopeData scope = scope(s.scope());
            return scope == null ? null : scope.work;
        }
        return null;
    }

    /** The put and remove operations for one row type. */
    private record RowHandler(Consumer<Row> put, Consumer<Row> remove) {}

    /** Volatile; see {@link #pollLayoutChange}. */
    private boolean hasLayoutChanged;

    StreamsState() {
        register(ScopeRow.class, this::putScope, this::removeScope);
        register(Row.PagingRow.class, r -> cache.enablePaging());
        register(Row.StreamCountRow.class, r -> {
            ScopeData scope = requireScope(r.scope());
            scope.allStreams = r.all();
            scope.userStreams = r.user();
        });
        register(Row.ScopeConfigurationRow.class, r -> {
            ScopeData scope = requireScope(r.scope());
            usage.subtract(scope.configurationRow);
            scope.configurationRow = r;
        });
        register(Row.CombinedStreamRow.class, r -> setCombined(r.scope(), r), r -> setCombined(r.scope(), null));
        register(Row.MirroredScopeRow.class, r -> setMirrored(r.scope(), r), r -> setMirrored(r.scope(), null));
        register(Row.RestoredScopeRow.class, r -> requireScope(r.scope()).isRestored = true);
        register(Row.RebuiltRow.class, r -> isRebuilt = true);
        register(WorkRow.class, r -> setWork(r.subject(), r.work()), r -> setWork(r.subject(), null));
        register(CompletedRow.class, completed::put, completed::remove);
        register(CounterRow.class, r -> nextTransaction = r.next());
        registerMap(GroupRow.class, r -> requireScope(r.scope()).groups, GroupRow::group);
        registerMap(TableRow.class, r -> requireScope(r.scope()).tables, TableRow::table);
        register(SubscriberRow.class, this::putSubscriber, this::removeSubscriber);
        register(
                Row.FinalCutRow.class,
                r -> usage.subtract(finalCuts.put(r.name(), r)),
                r -> usage.subtract(finalCuts.remove(r.name())));
        register(RetiredRow.class, r -> retired.put(r.name(), r.nextNumber()), r -> retired.evict(r.name()));
        register(
                RetiredTableRow.class,
                r -> retiredTables.put(new StreamName(r.scope(), r.table()), r.nextNumber()),
                r -> retiredTables.evict(new StreamName(r.scope(), r.table())));
        register(OwnerRow.class, r -> owner = r.number());
        register(CallerRow.class, r -> calls.put(r.slot(), r.caller(), r.owner(), r.progress()));
    }

    private <R extends Row> void register(Class<R> type, Consumer<R> put, Consumer<R> remove) {
        handlers.put(type, new RowHandler(row -> put.accept(type.cast(row)), row -> remove.accept(type.cast(row))));
    }

    /** Registers a row type that is only ever replaced, or removed together with its scope. */
    private <R extends Row> void register(Class<R> type, Consumer<R> put) {
        register(type, put, row -> {
            throw new IllegalStateException("row type does not support removal: " + row);
        });
    }

    private <K, R extends Row> void registerMap(Class<R> type, Function<R, Map<K, R>> map, Function<R, K> key) {
        register(
                type,
                row -> usage.subtract(map.apply(row).put(key.apply(row), row)),
                row -> usage.subtract(map.apply(row).remove(key.apply(row))));
    }

    /** @throws NotInMemory before any change, if the row's stream must be loaded first */
    void put(Row row) {
        StreamName stream = Row.streamOf(row);
        if (stream != null) {
            updateStream(stream, entry -> {
                hasLayoutChanged |= changesLayout(row, entry.get(stream));
                entry.put(stream, row);
            });
            return;
        }
        hasLayoutChanged |= row instanceof GroupRow;
        if (row instanceof TableRow table && table.state() == Row.TableState.DELETING) {
            deletions.add(new StreamName(table.scope(), table.table()));
        }
        if (!(row instanceof WorkRow)) {
            usage.add(row);
        }
        handlerOf(row).put.accept(row);
    }

    /** @throws NotInMemory before any change, if the row's stream must be loaded first */
    void remove(Row row) {
        StreamName stream = Row.streamOf(row);
        if (stream == null) {
            handlerOf(row).remove.accept(row);
            return;
        }
        updateStream(stream, entry -> entry.remove(stream, row));
        if (row instanceof StreamRow) {
            deletions.add(stream);
            // Subscriber positions are invalid once the stream is deleted. The deletion workflow logs the subscriptions
            // again without positions.
            List.copyOf(subscribers(stream).values()).forEach(this::removeSubscriber);
        }
    }

    private RowHandler handlerOf(Row row) {
        return Objects.requireNonNull(handlers.get(row.getClass()));
    }

    private static boolean changesLayout(Row row, @Nullable StreamData existing) {
        return existing != null
                && row instanceof StreamRow next
                && (existing.row.state() != next.state() || existing.row.currentEpoch() != next.currentEpoch());
    }

    private void updateStream(StreamName name, Consumer<StreamEntry> update) {
        StreamEntry entry = cache.load(name);
        StreamRows.Indexed before = StreamRows.Indexed.of(entry, name);
        update.accept(entry);
        StreamRows.Indexed after = StreamRows.Indexed.of(entry, name);
        streamRows.updateIndexes(name, before, after);
        cache.onChanged(entry);
        if (before.exists() != after.exists()) {
            int change = after.exists() ? 1 : -1;
            ScopeData scope = requireScope(name.scope());
            scope.allStreams += change;
            scope.userStreams += name.isUserStream() ? change : 0;
        }
    }

    private void putScope(ScopeRow row) {
        ScopeData existing = scopes.get(row.scope());
        if (existing == null) {
            scopes.put(row.scope(), new ScopeData(row));
        } else {
            usage.subtract(existing.row);
            existing.row = row;
        }
    }

    private void removeScope(ScopeRow row) {
        ScopeData scope = scopes.remove(row.scope());
        if (scope != null) {
            forEachRow(scope, usage::subtract);
        }
    }

    private void setCombined(String name, Row.@Nullable CombinedStreamRow row) {
        ScopeData scope = requireScope(name);
        usage.subtract(scope.combined);
        scope.combined = row;
    }

    private void setMirrored(String name, Row.@Nullable MirroredScopeRow row) {
        ScopeData scope = requireScope(name);
        usage.subtract(scope.mirrored);
        scope.mirrored = row;
    }

    private void putSubscriber(SubscriberRow row) {
        usage.subtract(
                subscribers.computeIfAbsent(row.name(), name -> new TreeMap<>()).put(row.subscriber(), row));
    }

    private void removeSubscriber(SubscriberRow row) {
        subscribers.computeIfPresent(row.name(), (name, rows) -> {
            usage.subtract(rows.remove(row.subscriber()));
            return rows.isEmpty() ? null : rows;
        });
    }

    private void setWork(Subject subject, @Nullable Work work) {
        acceptWork(subject, work(subject), usage::subtract);
        if (subject instanceof Subject.OfGroup s) {
            requireScope(s.scope()).groupWork.compute(s.group(), (g, w) -> work);
        } else if (subject instanceof Subject.OfTable s) {
            requireScope(s.scope()).tableWork.compute(s.table(), (t, w) -> work);
        } else if (subject instanceof Subject.OfScope s) {
            requireScope(s.scope()).work = work;
        }
        acceptWork(subject, work(subject), usage::add);
    }

    /** Visits all rows except those of idle streams, in an order suitable for restoring them with {@link #put}. */
    void forEachRow(Consumer<Row> consumer) {
        consumer.accept(new CounterRow(nextTransaction));
        if (owner > 0) {
            consumer.accept(new OwnerRow(owner));
        }
        if (isRebuilt) {
            consumer.accept(new Row.RebuiltRow());
        }
        calls.forEach(
                (slot, caller, number, progress) -> consumer.accept(new CallerRow(slot, caller, number, progress)));
        retired.forEach((name, next) -> consumer.accept(new RetiredRow(name, next)));
        retiredTables.forEach((name, next) -> consumer.accept(new RetiredTableRow(name.scope(), name.stream(), next)));
        completed.forEachRow(consumer);
        scopes.values().forEach(scope -> forEachRow(scope, consumer));
        cache.residentStreams().forEach(stream -> stream.forEachRow(consumer));
        subscribers.values().forEach(rows -> rows.values().forEach(consumer));
        finalCuts.values().forEach(consumer);
        if (!cache.isRestoring()) {
            // These come last: restoring the resident streams must not read keyed rows, and changes the counts.
            scopes.forEach((name, scope) ->
                    consumer.accept(new Row.StreamCountRow(name, scope.allStreams, scope.userStreams)));
            consumer.accept(new Row.PagingRow());
        }
    }

    private static void forEachRow(ScopeData scope, Consumer<Row> consumer) {
        String name = scope.row.scope();
        consumer.accept(scope.row);
        acceptWork(new Subject.OfScope(name), scope.work, consumer);
        scope.groups.values().forEach(consumer);
        scope.groupWork.forEach((g, w) -> acceptWork(new Subject.OfGroup(name, g), w, consumer));
        scope.tables.values().forEach(consumer);
        scope.tableWork.forEach((t, w) -> acceptWork(new Subject.OfTable(name, t), w, consumer));
        if (scope.configurationRow != null) {
            consumer.accept(scope.configurationRow);
        }
        if (scope.combined != null) {
            consumer.accept(scope.combined);
        }
        if (scope.mirrored != null) {
            consumer.accept(scope.mirrored);
        }
        if (scope.isRestored) {
            consumer.accept(new Row.RestoredScopeRow(name));
        }
    }

    private static void acceptWork(Subject subject, @Nullable Work work, Consumer<Row> consumer) {
        if (work != null) {
            consumer.accept(new WorkRow(subject, work));
        }
    }

    private ScopeData requireScope(String name) {
        ScopeData scope = scopes.get(name);
        if (scope == null) {
            throw new IllegalStateException("row refers to missing scope " + name);
        }
        return scope;
    }

    /** Returns whether a stream was created, scaled or sealed, or a group was configured, since the last call. */
    boolean pollLayoutChange() {
        boolean result = hasLayoutChanged;
        hasLayoutChanged = false;
        return result;
    }
}
