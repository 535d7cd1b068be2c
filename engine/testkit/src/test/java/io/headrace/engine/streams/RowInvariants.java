/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.RetiredRow;
import io.headrace.engine.streams.Row.StreamRow;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Row.TruncationRow;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import io.headrace.engine.streams.epochs.Watermark;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Checks the invariants that every record in a {@code streams} partition must preserve. */
final class RowInvariants {
    private final Function<String, AssertionError> violation;

    /** The writers of each stream at the time its latest watermark emission completed. */
    private final Map<StreamName, List<String>> expectedWriters = new HashMap<>();

    RowInvariants(Function<String, AssertionError> violation) {
        this.violation = violation;
    }

    /** Validates a row before it is applied to {@code state}. */
    void checkPut(Row row, StreamsState state) {
        if (row instanceof EpochRow r) {
            checkEpoch(r, state);
        } else if (row instanceof StreamRow r) {
            checkStream(r, state.stream(r.name()));
        } else if (row instanceof TruncationRow r) {
            checkTruncation(r, state.stream(r.name()));
        } else if (row instanceof TransactionRow r) {
            checkTransaction(r, state);
        } else if (row instanceof CompletedRow r) {
            checkOutcome(r, state);
        } else if (row instanceof Row.WorkRow r) {
            checkWork(r, state);
        } else if (row instanceof Row.WriterRow r) {
            checkWriter(r, state.stream(r.name()));
        } else if (row instanceof Row.MarkRow r) {
            checkMark(r, state.stream(r.name()));
        } else if (row instanceof RetiredRow r) {
            StreamData stream = state.stream(r.name());
            require(
                    stream != null && r.nextNumber() > stream.graph.highestNumber(),
                    row,
                    "segment numbers would be reused");
        }
    }

    private void checkEpoch(EpochRow row, StreamsState state) {
        StreamData stream = state.stream(row.name());
        Epoch epoch = row.epoch();
        if (stream == null) {
            throw violation.apply(row + ": stream does not exist");
        }
        require(epoch.number() == stream.graph.size(), row, "epoch does not follow epoch " + (stream.graph.size() - 1));
        double covered = 0;
        for (SegmentRange segment : epoch.segments()) {
            require(segment.low() == covered && segment.low() < segment.high(), row, "key ranges are not contiguous");
            covered = segment.high();
        }
        require(covered == 1, row, "key space is not fully covered");
        if (epoch.number() == 0) {
            int first = state.firstNumber(row.name());
            require(epoch.segments().stream().allMatch(s -> number(s) >= first), row, "segment numbers are reused");
            return;
        }
        require(
                epoch.createdMillis() > stream.graph.last().createdMillis(),
                row,
                "creation time is not after that of the previous epoch");
        for (SegmentRange segment : epoch.segments()) {
            boolean existing = stream.graph.last().contains(segment.id());
            boolean isNew = SegmentName.epochOf(segment.id()) == epoch.number();
            boolean copy = epoch.reference() != epoch.number();
            require(existing || isNew, row, "segment " + segment + " is neither new nor in the previous epoch");
            require(
                    existing || copy || number(segment) > stream.graph.highestNumber(),
                    row,
                    "segment " + segment + " reuses a segment number");
        }
    }

    private static int number(SegmentRange segment) {
        return SegmentName.numberOf(segment.id());
    }

    private void checkStream(StreamRow row, @Nullable StreamData existing) {
        if (existing == null) {
            expectedWriters.remove(row.name());
            require(
                    row.currentEpoch() == 0 && row.state() == Row.StreamState.CREATING,
                    row,
                    "new stream must be CREATING in epoch 0");
            return;
        }
        StreamRow before = existing.row;
        require(row.currentEpoch() >= before.currentEpoch(), row, "current epoch decreased");
        require(row.currentEpoch() < existing.graph.size(), row, "epoch does not exist");
        require(row.nextOrder() >= before.nextOrder(), row, "commit order decreased");
        require(!existing.isSealed() || row.state() == Row.StreamState.SEALED, row, "stream is already sealed");
        boolean sealing = before.state() == Row.StreamState.SEALING;
        boolean sealingOrSealed = row.state() == Row.StreamState.SEALING || row.state() == Row.StreamState.SEALED;
        require(!sealing || sealingOrSealed, row, "stream left SEALING without being sealed");
    }

    private void checkTruncation(TruncationRow row, @Nullable StreamData stream) {
        if (stream == null) {
            throw violation.apply(row + ": stream does not exist");
        }
        StreamCut before = stream.head();
        require(
                StreamCuts.compare(stream.graph, row.cut(), before) == Order.EQUAL_OR_AFTER,
                row,
                "cut precedes the current head " + before);
        require(row.sizeBefore() >= stream.sizeBeforeHead(), row, "truncated size decreased");
    }

    /**
     * Checks that a policy without a maximum never truncates past a subscriber. Assumes that clients do not truncate
     * such streams.
     */
    private void checkWork(Row.WorkRow row, StreamsState state) {
        if (!(row.work() instanceof Work.VerifyCut verify) || !(row.subject() instanceof Work.Subject.OfStream key)) {
            return;
        }
        StreamData stream = state.stream(key.stream());
        RetentionPolicy policy = stream == null ? null : stream.configuration.retention();
        if (stream == null || policy == null || policy.max() != Long.MAX_VALUE) {
            return;
        }
        for (StreamCut position : SubscriptionManager.positions(stream, state)) {
            require(
                    StreamCuts.compare(stream.graph, position, verify.cut()) == Order.EQUAL_OR_AFTER,
                    row,
                    "cut is past subscriber position " + position);
        }
    }

    private void checkWriter(Row.WriterRow row, @Nullable StreamData stream) {
        Row.WriterRow before = stream == null ? null : stream.writers.get(row.writer());
        require(
                before == null || before.timestamp() <= row.timestamp(),
                row,
                "writer timestamp decreased from " + before);
    }

    /**
     * Checks that a watermark waits for every writer that had already reported a timestamp. Writers never time out in
     * these simulations.
     */
    private void checkMark(Row.MarkRow row, @Nullable StreamData stream) {
        if (stream == null) {
            throw violation.apply(row + ": stream does not exist");
        }
        Row.EmittedWatermark last = row.last();
        Row.EmittedWatermark existing = stream.mark == null ? null : stream.mark.last();
        require(
                existing == null
                        || (last != null
                                && last.watermark().lower()
                                        >= existing.watermark().lower()),
                row,
                "latest watermark regressed from " + existing);
        if (row.next() == null) {
            expectedWriters.put(row.name(), List.copyOf(stream.writers.keySet()));
        } else if (!row.written()) {
            checkWatermark(row, row.next().watermark(), last == null ? null : last.watermark(), stream);
        }
    }

    private void checkWatermark(Row.MarkRow row, Watermark next, @Nullable Watermark last, StreamData stream) {
        require(next.lower() <= next.upper(), row, "lower bound exceeds upper bound");
        long newest = stream.writers.values().stream()
                .mapToLong(Row.WriterRow::timestamp)
                .max()
                .orElse(Long.MIN_VALUE);
        require(next.upper() <= newest, row, "upper bound exceeds all writer timestamps");
        if (last == null) {
            return;
        }
        require(next.lower() > last.lower(), row, "lower bound did not advance");
        require(
                StreamCuts.compare(stream.graph, next.position(), last.position()) == Order.EQUAL_OR_AFTER,
                row,
                "watermark position moved backwards");
        for (String name : expectedWriters.getOrDefault(row.name(), List.of())) {
            Row.WriterRow writer = stream.writers.get(name);
            require(
                    writer == null || writer.timestamp() >= next.lower(),
                    row,
                    "lower bound exceeds the timestamp of " + writer);
            require(writer == null || writer.timestamp() > last.lower(), row, "watermark did not wait for " + writer);
        }
    }

    private void checkTransaction(TransactionRow row, StreamsState state) {
        StreamData stream = state.stream(row.name());
        if (stream == null) {
            throw violation.apply(row + ": stream does not exist");
        }
        require(state.completed.find(row.name(), row.id()) == null, row, "transaction has already completed");
        TransactionRow before = stream.transactions.get(row.id());
        if (before == null) {
            require(row.state() == TransactionState.OPEN, row, "new transaction must be OPEN");
        } else if (before.state() != row.state()) {
            require(before.state() == TransactionState.OPEN, row, "transaction outcome was already decided: " + before);
            stream.committing
                    .values()
                    .forEach(orders -> require(
                            orders.isEmpty() || row.order() == 0 || orders.lastKey() < row.order(),
                            row,
                            "commit is ordered before an earlier commit"));
        }
    }

    private void checkOutcome(CompletedRow row, StreamsState state) {
        StreamData stream = state.stream(row.name());
        TransactionRow before = stream == null ? null : stream.transactions.get(row.id());
        TransactionState expected = row.committed() ? TransactionState.COMMITTING : TransactionState.ABORTING;
        require(
                before != null && before.state() == expected,
                row,
                "outcome does not match the previous state " + before);
    }

    private void require(boolean condition, Row row, String reason) {
        if (!condition) {
            throw violation.apply("row " + row + " violates an invariant: " + reason);
        }
    }
}
