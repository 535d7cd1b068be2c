/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.calls.CallOrder;
import io.headrace.engine.dispatch.TypeTable;
import io.headrace.engine.streams.Row.CallerRow;
import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.CounterRow;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.GroupRow;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Row.MirrorRow;
import io.headrace.engine.streams.Row.NumbersRow;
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
final class State {
    final NavigableMap<String, ScopeData> scopes = new TreeMap<>();
    final Completed completed = new Completed();

    /** Streams with a retention policy. */
    final Schedule retained = new Schedule();

    /** Estimated heap size of all rows. */
    final StateSize size = new StateSize();

    final RetiredNumbers retired = new RetiredNumbers();
    final RetiredNumbers retiredTables = new RetiredNumbers();

    private final TypeTable<Row, Place> places = new TypeTable<>(Row.class);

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
    private record Place(Consumer<Row> put, Consumer<Row> remove) {}

    State() {
        add(ScopeRow.class, this::putScope, this::removeScope);
        add(StreamRow.class, this::putStream, this::removeStream);
        add(ConfigurationRow.class, this::configure);
        add(EpochRow.class, r -> streamOf(r.name()).graph.add(r.epoch()));
        add(SealedSizesRow.class, r -> {
            StreamData stream = streamOf(r.name());
            size.subtract(stream.sizeRows.put(r.epoch(), r));
            stream.sealedSizes.putAll(r.sizes());
        });
        add(TruncationRow.class, r -> {
            StreamData stream = streamOf(r.name());
            size.subtract(stream.truncation);
            stream.truncation = r;
        });
        add(WorkRow.class, r -> setWork(r.subject(), r.work()), r -> setWork(r.subject(), null));
        add(
                TransactionRow.class,
                r -> {
                    StreamData stream = streamOf(r.name());
                    size.subtract(stream.transactions.get(r.id()));
                    stream.put(r);
                },
                r -> {
                    StreamData stream = streamOf(r.name());
                    size.subtract(stream.transactions.get(r.id()));
                    stream.remove(r.id());
                });
        addMap(NumbersRow.class, r -> streamOf(r.name()).numbers, NumbersRow::owner);
        add(CompletedRow.class, completed::put, completed::remove);
        add(CounterRow.class, r -> nextTransaction = r.next());
        addMap(GroupRow.class, r -> scopeOf(r.scope()).groups, GroupRow::group);
        addMap(TableRow.class, r -> scopeOf(r.scope()).tables, TableRow::table);
        add(SubscriberRow.class, this::putSubscriber, this::removeSubscriber);
        addMap(SampleRow.class, r -> streamOf(r.name()).samples, SampleRow::atMillis);
        addMap(ColdRow.class, r -> streamOf(r.name()).cold, ColdRow::segmentId);
        addMap(WriterRow.class, r -> streamOf(r.name()).writers, WriterRow::writer);
        add(MarkRow.class, r -> {
            StreamData stream = streamOf(r.name());
            size.subtract(stream.mark);
            stream.mark = r;
        });
        add(
                MirrorRow.class,
                r -> {
                    StreamData stream = streamOf(r.name());
                    if (stream.mirror != null) {
                        size.subtract(r);
                    }
                    stream.mirror = r.mirror();
                },
                r -> {
                    size.subtract(r);
                    streamOf(r.name()).mirror = null;
                });
        add(VerdictRow.class, r -> size.subtract(streamOf(r.name()).put(r)));
        add(RetiredRow.class, r -> retired.put(r.name(), r.nextNumber()), r -> retired.forget(r.name()));
        add(
                RetiredTableRow.class,
                r -> retiredTables.put(new StreamName(r.scope(), r.table()), r.nextNumber()),
                r -> retiredTables.forget(new StreamName(r.scope(), r.table())));
        add(OwnerRow.class, r -> owner = r.number());
        add(CallerRow.class, r -> calls.put(r.slot(), r.caller(), r.owner(), r.progress()));
        places.check();
    }

    private <R extends Row> void add(Class<R> type, Consumer<R> put, Consumer<R> remove) {
        places.put(type, new Place(row -> put.accept(type.cast(row)), row -> remove.accept(type.cast(row))));
    }

    /** Registers a row type that is only ever replaced, or removed together with its scope or stream. */
    private <R extends Row> void add(Class<R> type, Consumer<R> put) {
        add(type, put, row -> {
            throw new IllegalStateException("row type does not support removal: " + row);
        });
    }

    private <K, R extends Row> void addMap(Class<R> type, Function<R, Map<K, R>> map, Function<R, K> key) {
        add(
                type,
                row -> size.subtract(map.apply(row).put(key.apply(row), row)),
                row -> size.subtract(map.apply(row).remove(key.apply(row))));
    }

    void put(Row row) {
        if (!(row instanceof WorkRow)) {
            size.add(row);
        }
        places.get(row).put.accept(row);
    }

    void remove(Row row) {
        places.get(row).remove.accept(row);
    }

    private void putScope(ScopeRow row) {
        ScopeData known = scopes.get(row.scope());
        if (known == null) {
            scopes.put(row.scope(), new ScopeData(row));
        } else {
            size.subtract(known.row);
            known.row = row;
        }
    }

    private void removeScope(ScopeRow row) {
        ScopeData scope = scopes.remove(row.scope());
        if (scope != null) {
            forEachRow(scope, size::subtract);
        }
    }

    private void putStream(StreamRow row) {
        StreamData known = stream(row.name());
        if (known == null) {
            StreamData created = new StreamData(row);
            scopeOf(row.name().scope()).streams.put(row.name().stream(), created);
            size.add(new ConfigurationRow(row.name(), created.configuration));
        } else {
            size.subtract(known.row);
            known.row = row;
        }
    }

    private void removeStream(StreamRow row) {
        ScopeData scope = scopeOf(row.name().scope());
        StreamData stream = scope.streams.remove(row.name().stream());
        if (stream != null) {
            scope.untag(stream);
            forEachRow(stream, size::subtract);
        }
        retained.set(row.name(), false);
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
        ScopeData scope = scopeOf(row.name().scope());
        StreamData stream = streamOf(row.name());
        scope.untag(stream);
        size.subtract(new ConfigurationRow(row.name(), stream.configuration));
        stream.configuration = row.configuration();
        scope.tag(stream);
        retained.set(row.name(), row.configuration().retention() != null);
        if (row.configuration().retention() == null) {
            stream.samples.values().forEach(size::subtract);
            stream.samples.clear();
        }
    }

    private void setWork(Subject subject, @Nullable Work work) {
        acceptWork(subject, work(subject), size::subtract);
        if (subject instanceof Subject.OfStream s) {
            StreamData stream = stream(s.stream());
            if (stream != null) {
                stream.work = work;
            }
        } else if (subject instanceof Subject.OfGroup s) {
            scopeOf(s.scope()).groupWork.compute(s.group(), (g, w) -> work);
        } else if (subject instanceof Subject.OfTable s) {
            scopeOf(s.scope()).tableWork.compute(s.table(), (t, w) -> work);
        } else if (subject instanceof Subject.OfScope s) {
            scopeOf(s.scope()).work = work;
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
        stream.graph.epochs().forEach(epoch -> consumer.accept(new EpochRow(name, epoch)));
        stream.sizeRows.values().forEach(consumer);
        if (stream.truncation != null) {
            consumer.accept(stream.truncation);
        }
        acceptWork(new Subject.OfStream(name), stream.work, consumer);
        stream.transactions.values().forEach(consumer);
        stream.numbers.values().forEach(consumer);

        stream.samples.values().forEach(consumer);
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

    private ScopeData scopeOf(String name) {
        ScopeData scope = scopes.get(name);
        if (scope == null) {
            throw new IllegalStateException("row refers to missing scope " + name);
        }
        return scope;
    }

    private StreamData streamOf(StreamName name) {
        StreamData stream = stream(name);
        if (stream == null) {
            throw new IllegalStateException("row refers to missing stream " + name);
        }
        return stream;
    }
}
