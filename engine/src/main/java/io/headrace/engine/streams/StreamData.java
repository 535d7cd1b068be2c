/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.ColdRow;
import io.headrace.engine.streams.Row.CommitNumbersRow;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Row.SealedSizesRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Row.TruncationRow;
import io.headrace.engine.streams.Row.VerdictRow;
import io.headrace.engine.streams.Row.WriterRow;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.StreamCuts;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The rows of one stream and their indexes. Modified only by {@link StreamRowApplier}. */
final class StreamData {
    /** Maximum number of retained auto-scaling decisions. */
    static final int MAX_VERDICTS = 16;

    /** A time that is never reached. */
    static final long NEVER = Long.MAX_VALUE;

    /** The due time of a stream that has a retention policy, but no {@link Row.DueRow} yet. */
    static final long UNSCHEDULED = 0;

    StreamRow row;
    StreamConfiguration configuration = StreamConfiguration.of(ScalingPolicy.fixed(1));
    final EpochGraph graph = new EpochGraph();
    final NavigableMap<Integer, SealedSizesRow> sizeRows = new TreeMap<>();
    final Map<Long, Long> sealedSizes = new HashMap<>();

    @Nullable
    TruncationRow truncation;

    @Nullable
    Work work;

    final Map<UUID, TransactionRow> transactions = new LinkedHashMap<>();
    /** Committing transactions by epoch, then by commit order. */
    final NavigableMap<Integer, NavigableMap<Long, UUID>> committing = new TreeMap<>();

    /** Prepared transactions by owner. */
    final SortedMap<String, Set<UUID>> prepared = new TreeMap<>();

    /** Commit numbers by owner. */
    final SortedMap<String, CommitNumbersRow> numbers = new TreeMap<>();

    /** Number of OPEN transactions per epoch. */
    private final Map<Integer, Integer> open = new HashMap<>();

    private int preparedCount;

    final RetentionSamples samples;

    final StateSizeEstimator size = new StateSizeEstimator();

    long dueMillis = NEVER;
    boolean hasDeferredMark;

    Row.@Nullable EmptySinceRow emptySince;

    final Map<Long, ColdRow> cold = new TreeMap<>();
    final SortedMap<String, WriterRow> writers = new TreeMap<>();
    final NavigableMap<Long, VerdictRow> verdicts = new TreeMap<>();

    @Nullable
    MarkRow mark;

    /** The mirror with exclusive write access, or null if the stream is not mirrored or has been released. */
    @Nullable
    UUID mirror;

    /** Null if the stream is in history 0. */
    @Nullable
    Lineage lineage;

    StreamData(StreamRow row) {
        this.row = row;
        this.samples = new RetentionSamples(row.name());
        size.add(row);
        size.add(new Row.ConfigurationRow(row.name(), configuration));
    }

    StreamName name() {
        return row.name();
    }

    StreamState state() {
        return row.state();
    }

    boolean isSealed() {
        return row.state() == StreamState.SEALED;
    }

    /** Returns whether the stream is writable, that is, not CREATING, SEALING or SEALED. */
    boolean isOpen() {
        return switch (row.state()) {
            case CREATING, SEALING, SEALED -> false;
            default -> true;
        };
    }

    /** Returns whether the stream's own policies apply. A mirrored stream changes only when its source does. */
    boolean isLocallyManaged() {
        return mirror == null;
    }

    /** Returns whether new changes to the stream must be queued. */
    boolean isBusy() {
        return work != null || row.state() == StreamState.SEALING || row.state() == StreamState.CREATING;
    }

    /** Returns whether the partition must act on the stream without a request, and therefore also after a failover. */
    boolean hasUnfinishedWork() {
        return isBusy() || !transactions.isEmpty() || !writers.isEmpty() || (mark != null && mark.next() != null);
    }

    /** Returns the estimated heap usage, including the retention samples that are yet to come. */
    long heapBytes() {
        boolean isSampled = configuration.retention() != null && graph.size() > graph.first();
        return size.bytes()
                + (isSampled ? samples.reservedBytes(graph.last().segments().size()) : 0);
    }

    Epoch current() {
        return graph.epoch(row.currentEpoch());
    }

    /** Returns the first readable position in the stream. */
    StreamCut head() {
        return truncation == null ? StreamCuts.beginning(graph) : truncation.cut();
    }

    long sizeBeforeHead() {
        return truncation == null ? 0 : truncation.sizeBefore();
    }

    /** Returns whether any transaction is OPEN. */
    boolean hasOpenTransactions() {
        return !open.isEmpty();
    }

    boolean hasOpenTransactions(int epoch) {
        return open.containsKey(epoch);
    }

    int preparedTransactions() {
        return preparedCount;
    }

    /**
     * Stores a verdict and returns the replaced or evicted one, if any. The oldest verdict is evicted when the limit is
     * exceeded.
     */
    @Nullable
    VerdictRow put(VerdictRow verdict) {
        VerdictRow previous = verdicts.put(verdict.number(), verdict);
        return verdicts.size() > MAX_VERDICTS ? verdicts.pollFirstEntry().getValue() : previous;
    }

    void put(TransactionRow transaction) {
        remove(transaction.id());
        if (transaction.state() == TransactionState.OPEN) {
            open.merge(transaction.epoch(), 1, Integer::sum);
        }
        transactions.put(transaction.id(), transaction);
        if (transaction.preparation() != null) {
            preparedCount++;
            prepared.computeIfAbsent(transaction.preparation().owner(), owner -> new LinkedHashSet<>())
                    .add(transaction.id());
        }
        if (transaction.state() == TransactionState.COMMITTING) {
            committing
                    .computeIfAbsent(transaction.epoch(), e -> new TreeMap<>())
                    .put(transaction.order(), transaction.id());
        }
    }

    void remove(UUID transaction) {
        TransactionRow previous = transactions.remove(transaction);
        if (previous != null && previous.state() == TransactionState.OPEN) {
            open.computeIfPresent(previous.epoch(), (epoch, count) -> count == 1 ? null : count - 1);
        }
        if (previous != null && previous.preparation() != null) {
            preparedCount--;
            prepared.computeIfPresent(previous.preparation().owner(), (owner, ids) -> {
                ids.remove(transaction);
                return ids.isEmpty() ? null : ids;
            });
        }
        if (previous != null && previous.state() == TransactionState.COMMITTING) {
            NavigableMap<Long, UUID> orders = committing.get(previous.epoch());
            if (orders != null) {
                orders.remove(previous.order());
                if (orders.isEmpty()) {
                    committing.remove(previous.epoch());
                }
            }
        }
    }

    /** Visits all rows in an order suitable for restoring them. */
    void forEachRow(Consumer<Row> consumer) {
        StreamName name = name();
        consumer.accept(row);
        consumer.accept(new Row.ConfigurationRow(name, configuration));
        if (graph.first() > 0) {
            consumer.accept(new Row.EpochRow(name, graph.origin()));
            consumer.accept(new Row.HistoryStartRow(name, graph.first()));
        }
        graph.epochs().forEach(epoch -> consumer.accept(new Row.EpochRow(name, epoch)));
        sizeRows.values().forEach(consumer);
        transactions.values().forEach(consumer);
        numbers.values().forEach(consumer);
        samples.rows().forEach(consumer);
        cold.values().forEach(consumer);
        writers.values().forEach(consumer);
        verdicts.values().forEach(consumer);
        acceptIfPresent(truncation, consumer);
        acceptIfPresent(mark, consumer);
        acceptIfPresent(emptySince, consumer);
        acceptIfPresent(mirrorRow(), consumer);
        acceptIfPresent(lineageRow(), consumer);
        acceptIfPresent(workRow(), consumer);
        if (hasDeferredMark) {
            consumer.accept(new Row.DeferredMarkRow(name));
        }
        if (dueMillis != NEVER && dueMillis != UNSCHEDULED) {
            consumer.accept(new Row.DueRow(name, dueMillis));
        }
    }

    private static void acceptIfPresent(@Nullable Row optional, Consumer<Row> consumer) {
        if (optional != null) {
            consumer.accept(optional);
        }
    }

    @Nullable
    Row mirrorRow() {
        return mirror == null ? null : new Row.MirrorRow(name(), mirror);
    }

    @Nullable
    Row lineageRow() {
        return lineage == null ? null : new Row.LineageRow(name(), lineage);
    }

    @Nullable
    Row workRow() {
        return work == null ? null : new Row.WorkRow(new Work.Subject.OfStream(name()), work);
    }
}
