/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.calls.CallOrder;
import io.headrace.engine.dispatch.TypeTable;
import io.headrace.engine.streams.Row.CallerRow;
import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.Row.CommitNumbersRow;
import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.CounterRow;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.GroupRow;
import io.headrace.engine.streams.Row.HistoryStartRow;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Row.MirrorRow;
import io.headrace.engine.streams.Row.OwnerRow;
import io.headrace.engine.streams.Row.RetiredRow;
import io.headrace.engine.streams.Row.RetiredTableRow;
import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.Row.ScopeRow;
import io.headrace.engine.streams.Row.SealedSizesRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.SubscriberRow;
import io.headrace.engine.streams.Row.TableRow;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Row.TruncationRow;
import io.headrace.engine.streams.Row.VerdictRow;
import io.headrace.engine.streams.Row.WorkRow;
import io.headrace.engine.streams.Row.WriterRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.StreamName;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The durable state of a {@code streams} partition. Modified only through {@link #put} and {@link #remove}. */
final class StreamsState {
    final NavigableMap<String, ScopeData> scopes = new TreeMap<>();
    final TransactionOutcomeCache completed = new TransactionOutcomeCache();

    /** Streams with a retention policy. */
    final StreamSchedule retentionSchedule = new StreamSchedule();

    /** Estimated heap size of all rows. */
    final StateSizeEstimator size = new StateSizeEstimator();

    final RetiredSegmentNumbers retired = new RetiredSegmentNumbers();
    final RetiredSegmentNumbers retiredTables = new RetiredSegmentNumbers();

    private final TypeTable<Row, RowHandler> handlers = new TypeTable<>(Row.class);

    /** Keyed by stream name, then by subscriber. The stream and its scope need not exist. */
    private final Map<StreamName, SortedMap<String, SubscriberRow>> subscribers = new TreeMap<>();

    private final CallOrder calls = new CallOrder();
    private long nextTransaction = 1;
    private long owner;

    @Nullable
    ScopeData scope(String scope) {
        return scopes.get(scope);
    }

    @Nullable
    StreamData stream(StreamName name) {
        ScopeData scope = scopes.get(name.scope());
        return scope == null ? null : scope.streams.get(name.stream());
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
        register(StreamRow.class, this::putStream, this::removeStream);
        register(ConfigurationRow.class, this::configure);
        register(EpochRow.class, r -> updateAndReserve(r.name(), stream -> stream.graph.add(r.epoch())));
        register(HistoryStartRow.class, this::expireHistory);
        register(SealedSizesRow.class, r -> {
            StreamData stream = requireStream(r.name());
            size.subtract(stream.sizeRows.put(r.epoch(), r));
            stream.sealedSizes.putAll(r.sizes());
        });
        register(TruncationRow.class, r -> {
            StreamData stream = requireStream(r.name());
            size.subtract(stream.truncation);
            stream.truncation = r;
        });
        register(WorkRow.class, r -> setWork(r.subject(), r.work()), r -> setWork(r.subject(), null));
        register(
                TransactionRow.class,
                r -> {
                    StreamData stream = requireStream(r.name());
                    size.subtract(stream.transactions.get(r.id()));
                    stream.put(r);
                },
                r -> {
                    StreamData stream = requireStream(r.name());
                    size.subtract(stream.transactions.get(r.id()));
                    stream.remove(r.id());
                });
        registerMap(CommitNumbersRow.class, r -> requireStream(r.name()).numbers, CommitNumbersRow::owner);
        register(CompletedRow.class, completed::put, completed::remove);
        register(CounterRow.class, r -> nextTransaction = r.next());
        registerMap(GroupRow.class, r -> requireScope(r.scope()).groups, GroupRow::group);
        registerMap(TableRow.class, r -> requireScope(r.scope()).tables, TableRow::table);
        register(SubscriberRow.class, this::putSubscriber, this::removeSubscriber);
        register(
                SampleRow.class,
                r -> updateAndReserve(r.name(), stream -> stream.samples.put(r)),
                r -> updateAndReserve(r.name(), stream -> stream.samples.remove(r.atMillis())));
        registerMap(ColdRow.class, r -> requireStream(r.name()).cold, ColdRow::segmentId);
        registerMap(WriterRow.class, r -> requireStream(r.name()).writers, WriterRow::writer);
        register(MarkRow.class, r -> {
            StreamData stream = requireStream(r.name());
            size.subtract(stream.mark);
            stream.mark = r;
        });
        register(
                MirrorRow.class,
                r -> {
                    StreamData stream = requireStream(r.name());
                    if (stream.mirror != null) {
                        size.subtract(r);
                    }
                    stream.mirror = r.mirror();
                },
                r -> {
                    size.subtract(r);
                    requireStream(r.name()).mirror = null;
                });
        register(VerdictRow.class, r -> size.subtract(requireStream(r.name()).put(r)));
        register(RetiredRow.class, r -> retired.put(r.name(), r.nextNumber()), r -> retired.evict(r.name()));
        register(
                RetiredTableRow.class,
                r -> retiredTables.put(new StreamName(r.scope(), r.table()), r.nextNumber()),
                r -> retiredTables.evict(new StreamName(r.scope(), r.table())));
        register(OwnerRow.class, r -> owner = r.number());
        register(CallerRow.class, r -> calls.put(r.slot(), r.caller(), r.owner(), r.progress()));
        handlers.check();
    }

    private <R extends Row> void register(Class<R> type, Consumer<R> put, Consumer<R> remove) {
        handlers.put(type, new RowHandler(row -> put.accept(type.cast(row)), row -> remove.accept(type.cast(row))));
    }

    /** Registers a row type that is only ever replaced, or removed together with its scope or stream. */
    private <R extends Row> void register(Class<R> type, Consumer<R> put) {
        register(type, put, row -> {
            throw new IllegalStateException("row type does not support removal: " + row);
        });
    }

    private <K, R extends Row> void registerMap(Class<R> type, Function<R, Map<K, R>> map, Function<R, K> key) {
        register(
                type,
                row -> size.subtract(map.apply(row).put(key.apply(row), row)),
                row -> size.subtract(map.apply(row).remove(key.apply(row))));
    }

    void put(Row row) {
        hasLayoutChanged |= row instanceof GroupRow;
        if (!(row instanceof WorkRow)) {
            size.add(row);
        }
        handlers.get(row).put.accept(row);
    }

    void remove(Row row) {
        handlers.get(row).remove.accept(row);
    }

    private void putScope(ScopeRow row) {
        ScopeData existing = scopes.get(row.scope());
        if (existing == null) {
            scopes.put(row.scope(), new ScopeData(row));
        } else {
            size.subtract(existing.row);
            existing.row = row;
        }
    }

    private void removeScope(ScopeRow row) {
        ScopeData scope = scopes.remove(row.scope());
        if (scope != null) {
            forEachRow(scope, size::subtract);
            scope.streams.values().forEach(stream -> size.reserve(stream, 0));
        }
    }

    private void putStream(StreamRow row) {
        StreamData existing = stream(row.name());
        if (existing == null) {
            StreamData created = new StreamData(row);
            requireScope(row.name().scope()).streams.put(row.name().stream(), created);
            size.add(new ConfigurationRow(row.name(), created.configuration));
        } else {
            hasLayoutChanged |=
                    existing.row.state() != row.state() || existing.row.currentEpoch() != row.currentEpoch();
            size.subtract(existing.row);
            existing.row = row;
        }
    }

    private void removeStream(StreamRow row) {
        ScopeData scope = requireScope(row.name().scope());
        StreamData stream = scope.streams.remove(row.name().stream());
        if (stream != null) {
            scope.untag(stream);
            forEachRow(stream, size::subtract);
            size.reserve(stream, 0);
        }
        retentionSchedule.set(row.name(), false);
        // Subscriber positions are invalid once the stream is deleted. The deletion workflow logs the subscriptions
        // again without positions.
        List.copyOf(subscribers(row.name()).values()).forEach(this::removeSubscriber);
    }

    private void putSubscriber(SubscriberRow row) {
        size.subtract(
                subscribers.computeIfAbsent(row.name(), name -> new TreeMap<>()).put(row.subscriber(), row));
    }

    private void removeSubscriber(SubscriberRow row) {
        subscribers.computeIfPresent(row.name(), (name, rows) -> {
            size.subtract(rows.remove(row.subscriber()));
            return rows.isEmpty() ? null : rows;
        });
    }

    private void configure(ConfigurationRow row) {
        ScopeData scope = requireScope(row.name().scope());
        StreamData stream = requireStream(row.name());
        scope.untag(stream);
        size.subtract(new ConfigurationRow(row.name(), stream.configuration));
        stream.configuration = row.configuration();
        scope.tag(stream);
        retentionSchedule.set(row.name(), row.configuration().retention() != null);
        if (row.configuration().retention() == null) {
            stream.samples.clear();
        }
        reserveSamples(stream);
    }

    private void updateAndReserve(StreamName name, Consumer<StreamData> update) {
        StreamData stream = requireStream(name);
        update.accept(stream);
        reserveSamples(stream);
    }

    private void reserveSamples(StreamData stream) {
        boolean isSampled = stream.configuration.retention() != null && stream.graph.size() > 0;
        size.reserve(
                stream,
                isSampled
                        ? stream.samples.reservedBytes(
                                stream.graph.last().segments().size())
                        : 0);
    }

    private void expireHistory(HistoryStartRow row) {
        StreamData stream = requireStream(row.name());
        stream.graph.expireBefore(row.epoch()).stream()
                .filter(epoch -> epoch.number() > 0)
                .forEach(epoch -> size.subtract(new EpochRow(row.name(), epoch)));
        Collection<SealedSizesRow> expired =
                stream.sizeRows.headMap(row.epoch(), true).values();
        for (SealedSizesRow sizes : expired) {
            size.subtract(sizes);
            sizes.sizes().keySet().forEach(stream.sealedSizes::remove);
        }
        expired.clear();
    }

    private void setWork(Subject subject, @Nullable Work work) {
        acceptWork(subject, work(subject), size::subtract);
        if (subject instanceof Subject.OfStream s) {
            StreamData stream = stream(s.stream());
            if (stream != null) {
                stream.work = work;
            }
        } else if (subject instanceof Subject.OfGroup s) {
            requireScope(s.scope()).groupWork.compute(s.group(), (g, w) -> work);
        } else if (subject instanceof Subject.OfTable s) {
            requireScope(s.scope()).tableWork.compute(s.table(), (t, w) -> work);
        } else if (subject instanceof Subject.OfScope s) {
            requireScope(s.scope()).work = work;
        }
        acceptWork(subject, work(subject), size::add);
    }

    /** Visits all rows in an order suitable for restoring them with {@link #put}. */
    void forEachRow(Consumer<Row> consumer) {
        consumer.accept(new CounterRow(nextTransaction));
        if (owner > 0) {
            consumer.accept(new OwnerRow(owner));
        }
        calls.forEach(
                (slot, caller, number, progress) -> consumer.accept(new CallerRow(slot, caller, number, progress)));
        retired.forEach((name, next) -> consumer.accept(new RetiredRow(name, next)));
        retiredTables.forEach((name, next) -> consumer.accept(new RetiredTableRow(name.scope(), name.stream(), next)));
        completed.forEachRow(consumer);
        scopes.values().forEach(scope -> forEachRow(scope, consumer));
        subscribers.values().forEach(rows -> rows.values().forEach(consumer));
    }

    private static void forEachRow(ScopeData scope, Consumer<Row> consumer) {
        String name = scope.row.scope();
        consumer.accept(scope.row);
        acceptWork(new Subject.OfScope(name), scope.work, consumer);
        scope.groups.values().forEach(consumer);
        scope.groupWork.forEach((g, w) -> acceptWork(new Subject.OfGroup(name, g), w, consumer));
        scope.tables.values().forEach(consumer);
        scope.tableWork.forEach((t, w) -> acceptWork(new Subject.OfTable(name, t), w, consumer));
        scope.streams.values().forEach(stream -> forEachRow(stream, consumer));
    }

    private static void forEachRow(StreamData stream, Consumer<Row> consumer) {
        StreamName name = stream.name();
        consumer.accept(stream.row);
        consumer.accept(new ConfigurationRow(name, stream.configuration));
        if (stream.mirror != null) {
            consumer.accept(new MirrorRow(name, stream.mirror));
        }
        if (stream.graph.first() > 0) {
            consumer.accept(new EpochRow(name, stream.graph.origin()));
            consumer.accept(new HistoryStartRow(name, stream.graph.first()));
        }
        stream.graph.epochs().forEach(epoch -> consumer.accept(new EpochRow(name, epoch)));
        stream.sizeRows.values().forEach(consumer);
        if (stream.truncation != null) {
            consumer.accept(stream.truncation);
        }
        acceptWork(new Subject.OfStream(name), stream.work, consumer);
        stream.transactions.values().forEach(consumer);
        stream.numbers.values().forEach(consumer);

        stream.samples.rows().forEach(consumer);
        stream.cold.values().forEach(consumer);
        stream.writers.values().forEach(consumer);
        if (stream.mark != null) {
            consumer.accept(stream.mark);
        }
        stream.verdicts.values().forEach(consumer);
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

    private StreamData requireStream(StreamName name) {
        StreamData stream = stream(name);
        if (stream == null) {
            throw new IllegalStateException("row refers to missing stream " + name);
        }
        return stream;
    }

    /** Returns whether a stream was created, scaled or sealed, or a group was configured, since the last call. */
    boolean pollLayoutChange() {
        boolean result = hasLayoutChanged;
        hasLayoutChanged = false;
        return result;
    }
}
