/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.Row.CommitNumbersRow;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.HistoryStartRow;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Row.MirrorRow;
import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.Row.SealedSizesRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Row.TruncationRow;
import io.headrace.engine.streams.Row.VerdictRow;
import io.headrace.engine.streams.Row.WorkRow;
import io.headrace.engine.streams.Row.WriterRow;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Applies rows to the {@link StreamData} that contains them, and keeps its size estimate current. */
final class StreamRowApplier {

    private static final Map<Class<?>, BiConsumer<StreamData, Row>> PUTS = new HashMap<>();
    private static final Map<Class<?>, BiConsumer<StreamData, Row>> REMOVALS = new HashMap<>();

    static {
        onPut(StreamRow.class, (stream, row) -> {
            stream.size.subtract(stream.row);
            stream.row = row;
        });
        onPut(ConfigurationRow.class, StreamRowApplier::configure);
        onPut(EpochRow.class, (stream, row) -> stream.graph.add(row.epoch()));
        onPut(HistoryStartRow.class, StreamRowApplier::expireHistory);
        onPut(SealedSizesRow.class, (stream, row) -> {
            stream.size.subtract(stream.sizeRows.put(row.epoch(), row));
            stream.sealedSizes.putAll(row.sizes());
        });
        onPut(TruncationRow.class, (stream, row) -> {
            stream.size.subtract(stream.truncation);
            stream.truncation = row;
        });
        onPut(MarkRow.class, (stream, row) -> {
            stream.size.subtract(stream.mark);
            stream.mark = row;
        });
        onPut(Row.LineageRow.class, (stream, row) -> {
            stream.size.subtract(stream.lineageRow());
            stream.lineage = row.lineage();
        });
        onPut(VerdictRow.class, (stream, row) -> stream.size.subtract(stream.put(row)));
        onPut(Row.DueRow.class, (stream, row) -> stream.dueMillis = row.atMillis());
        registerRemovableRows();
    }

    private StreamRowApplier() {}

    private static void registerRemovableRows() {
        onPut(WorkRow.class, (stream, row) -> setWork(stream, row.work()));
        onRemove(WorkRow.class, (stream, row) -> setWork(stream, null));
        onPut(MirrorRow.class, (stream, row) -> setMirror(stream, row.mirror()));
        onRemove(MirrorRow.class, (stream, row) -> setMirror(stream, null));
        onPut(SampleRow.class, (stream, row) -> stream.samples.put(row));
        onRemove(SampleRow.class, (stream, row) -> stream.samples.remove(row.atMillis()));
        onPut(Row.DeferredMarkRow.class, (stream, row) -> stream.hasDeferredMark = true);
        onRemove(Row.DeferredMarkRow.class, (stream, row) -> stream.hasDeferredMark = false);
        onPut(Row.EmptySinceRow.class, (stream, row) -> stream.emptySince = row);

        onPut(TransactionRow.class, (stream, row) -> {
            stream.size.subtract(stream.transactions.get(row.id()));
            stream.put(row);
        });
        onRemove(TransactionRow.class, (stream, row) -> {
            stream.size.subtract(stream.transactions.get(row.id()));
            stream.remove(row.id());
        });
        registerMap(CommitNumbersRow.class, stream -> stream.numbers, CommitNumbersRow::owner);
        registerMap(ColdRow.class, stream -> stream.cold, ColdRow::segmentId);
        registerMap(WriterRow.class, stream -> stream.writers, WriterRow::writer);
    }

    private static <R extends Row> void onPut(Class<R> type, BiConsumer<StreamData, R> handler) {
        PUTS.put(type, (stream, row) -> handler.accept(stream, type.cast(row)));
    }

    private static <R extends Row> void onRemove(Class<R> type, BiConsumer<StreamData, R> handler) {
        REMOVALS.put(type, (stream, row) -> handler.accept(stream, type.cast(row)));
    }

    private static <K, R extends Row> void registerMap(
            Class<R> type, Function<StreamData, Map<K, R>> map, Function<R, K> key) {
        onPut(type, (stream, row) -> stream.size.subtract(map.apply(stream).put(key.apply(row), row)));
        onRemove(type, (stream, row) -> stream.size.subtract(map.apply(stream).remove(key.apply(row))));
    }

    static void put(StreamData stream, Row row) {
        Objects.requireNonNull(PUTS.get(row.getClass())).accept(stream, row);
        stream.size.add(row);
    }

    static void remove(StreamData stream, Row row) {
        BiConsumer<StreamData, Row> handler = REMOVALS.get(row.getClass());
        if (handler == null) {
            throw new IllegalStateException("row type does not support removal: " + row);
        }
        handler.accept(stream, row);
    }

    private static void setWork(StreamData stream, @Nullable Work work) {
        stream.size.subtract(stream.workRow());
        stream.work = work;
    }

    private static void setMirror(StreamData stream, @Nullable UUID mirror) {
        stream.size.subtract(stream.mirrorRow());
        stream.mirror = mirror;
    }

    private static void configure(StreamData stream, ConfigurationRow row) {
        stream.size.subtract(new ConfigurationRow(row.name(), stream.configuration));
        stream.configuration = row.configuration();
        boolean hasRetention = row.configuration().retention() != null;
        if (!hasRetention) {
            stream.samples.clear();
        }
        if (stream.dueMillis == StreamData.NEVER || stream.dueMillis == StreamData.UNSCHEDULED) {
            stream.dueMillis = hasRetention ? StreamData.UNSCHEDULED : StreamData.NEVER;
        }
    }

    private static void expireHistory(StreamData stream, HistoryStartRow row) {
        stream.graph.expireBefore(row.epoch()).stream()
                .filter(epoch -> epoch.number() > 0)
                .forEach(epoch -> stream.size.subtract(new EpochRow(row.name(), epoch)));
        Collection<SealedSizesRow> expired =
                stream.sizeRows.headMap(row.epoch(), true).values();
        for (SealedSizesRow sizes : expired) {
            stream.size.subtract(sizes);
            sizes.sizes().keySet().forEach(stream.sealedSizes::remove);
        }
        expired.clear();
    }
}
