/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.SealedSizesRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Work.Commit;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.epochs.Epoch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Makes committed transactions visible, ordered by epoch and then by commit order.
 *
 * <p>Transactions from the current epoch are merged into its segments. This is not possible for older transactions,
 * because data must be read in epoch order. Instead, the stream is rolled by appending two epochs: a duplicate of the
 * transactions' epoch, which receives their data, and a duplicate of the current epoch, which receives all later
 * appends.
 *
 * <p>A roll replaces all segments twice. To share that cost, it waits for up to one second while other transactions
 * from the same epoch are open.
 *
 * <p>The stream is also rolled if a client has directly deleted or sealed a current segment, as a byte stream writer
 * can.
 */
final class TransactionCommit implements Workflow {
    private static final int MAX_BATCH = 100;

    /** Maximum number of transactions per roll. */
    private static final int MAX_ROLL_BATCH = 1_000;

    /** Maximum time that a roll waits for more transactions. */
    private static final long ROLL_DELAY_MILLIS = 1_000;

    /** The next step to run. Persisted by ordinal; do not reorder. */
    enum Step {
        /**
         * Merges into the current epoch. This completes the commit unless a target segment is sealed or deleted, in
         * which case the remainder is rolled.
         */
        MERGE,
        /** Creates the segments that duplicate the transactions' epoch. */
        ROLL_CREATE,
        ROLL_MERGE,
        /** Seals the duplicate segments, which hold only transaction data. */
        ROLL_SEAL,
        /** Creates the segments that duplicate the current epoch, then logs both new epochs. */
        ROLL_CREATE_NEXT,
        /** Seals the segments of the current epoch. */
        ROLL_SEAL_ACTIVE,
        /** Fetches the final lengths, then activates the second duplicate epoch. */
        ROLL_MEASURE
    }

    private final TransactionCoordinator transactions;
    private final WatermarkCoordinator watermarks;

    /**
     * Streams with a delayed roll and the start of the delay, oldest first. Not persisted: a new owner restarts the
     * delay.
     */
    private final Map<StreamName, Long> waiting = new LinkedHashMap<>();

    TransactionCommit(TransactionCoordinator transactions, WatermarkCoordinator watermarks) {
        this.transactions = transactions;
        this.watermarks = watermarks;
    }

    /** Resumes rolls whose delay has elapsed. */
    void tick(StreamsContext c) {
        for (Map.Entry<StreamName, Long> roll : waiting.entrySet()) {
            if (c.now() < roll.getValue() + ROLL_DELAY_MILLIS) {
                return;
            }
            c.release(new Subject.OfStream(roll.getKey()));
        }
    }

    private boolean shouldDelayRoll(StreamData stream, int epoch, StreamsContext c) {
        boolean canBeJoined = stream.state() == StreamState.ACTIVE && stream.hasOpenTransactions(epoch);
        return canBeJoined && c.now() < waiting.computeIfAbsent(stream.name(), name -> c.now()) + ROLL_DELAY_MILLIS;
    }

    /** Starts a commit if the stream has committing transactions and no other work. */
    boolean begin(StreamData stream, StreamsContext c) {
        boolean ready = stream.state() == StreamState.ACTIVE || stream.state() == StreamState.SEALING;
        if (!ready || stream.work != null || stream.committing.isEmpty()) {
            return false;
        }
        int epoch = stream.committing.firstKey();
        Epoch active = stream.current();
        boolean needsRoll = active.reference() != epoch;
        if (needsRoll && shouldDelayRoll(stream, epoch, c)) {
            return false;
        }
        waiting.remove(stream.name());
        List<UUID> batch = stream.committing.firstEntry().getValue().values().stream()
                .limit(needsRoll ? MAX_ROLL_BATCH : MAX_BATCH)
                .toList();
        if (stream.state() == StreamState.ACTIVE) {
            c.put(stream.row.with(StreamState.COMMITTING_TXN));
        }
        Step first = needsRoll ? Step.ROLL_CREATE : Step.MERGE;
        c.begin(new Subject.OfStream(stream.name()), new Commit(first, epoch, batch, active.number()));
        return true;
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream == null || !(stream.work instanceof Commit commit)) {
            return List.of();
        }
        StreamName name = stream.name();
        return switch (commit.step()) {
            case MERGE -> mergeCalls(stream, commit, stream.graph.epoch(commit.active()));
            case ROLL_CREATE -> {
                List<Call> calls = new ArrayList<>();
                for (SegmentRange segment : duplicate(stream, commit).segments()) {
                    calls.add(WorkflowCalls.createUnmetered(
                            SegmentNames.segment(name, segment.id()), stream.configuration));
                }
                yield calls;
            }
            case ROLL_MERGE -> mergeCalls(stream, commit, duplicate(stream, commit));
            case ROLL_SEAL -> WorkflowCalls.sealAll(name, ids(duplicate(stream, commit)));
            case ROLL_CREATE_NEXT ->
                WorkflowCalls.createAll(stream, nextActive(stream, commit).segments(), stream.configuration);
            case ROLL_SEAL_ACTIVE -> WorkflowCalls.sealAll(name, ids(stream.graph.epoch(commit.active())));
            case ROLL_MEASURE -> {
                List<Call> calls = WorkflowCalls.lengths(name, ids(stream.graph.epoch(commit.active())));
                calls.addAll(WorkflowCalls.lengths(name, ids(stream.graph.epoch(commit.active() + 1))));
                yield calls;
            }
        };
    }

    /** Returns one call per target segment, each merging all transactions in order. */
    private static List<Call> mergeCalls(StreamData stream, Commit commit, Epoch target) {
        List<Call> calls = new ArrayList<>();
        for (SegmentRange segment : target.segments()) {
            int number = SegmentName.numberOf(segment.id());
            List<String> sources = commit.transactions().stream()
                    .map(id -> SegmentNames.transactionSegment(stream.name(), number, commit.epoch(), id))
                    .toList();
            calls.add(new Call.ToSegment(
                    new SegmentCommand.MergeBatch(SegmentNames.segment(stream.name(), segment.id()), sources),
                    commit.step() == Step.MERGE));
        }
        return calls;
    }

    /** Returns the duplicate of the transactions' epoch, which receives their data. */
    private static Epoch duplicate(StreamData stream, Commit commit) {
        int number = commit.active() + 1;
        return new Epoch(
                number,
                stream.graph.epoch(commit.epoch()).reference(),
                stream.graph.epoch(commit.active()).createdMillis() + 1,
                stream.graph.epoch(commit.epoch()).renumbered(number));
    }

    /** Returns the duplicate of the current epoch, which receives appends after the roll. */
    private static Epoch nextActive(StreamData stream, Commit commit) {
        int number = commit.active() + 2;
        Epoch active = stream.graph.epoch(commit.active());
        return new Epoch(number, active.reference(), active.createdMillis() + 2, active.renumbered(number));
    }

    private static List<Long> ids(Epoch epoch) {
        return epoch.segments().stream().map(SegmentRange::id).toList();
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream == null || !(stream.work instanceof Commit commit)) {
            return;
        }
        switch (commit.step()) {
            case MERGE -> {
                if (results.replies().stream().anyMatch(Call::isSealedOrDeleted)) {
                    advanceTo(subject, commit, Step.ROLL_CREATE, c);
                } else {
                    recordWriterTimestamps(stream, commit, stream.graph.epoch(commit.active()), results, c);
                    finish(subject, stream, commit, c);
                }
            }
            case ROLL_CREATE -> advanceTo(subject, commit, Step.ROLL_MERGE, c);
            case ROLL_MERGE -> {
                recordWriterTimestamps(stream, commit, duplicate(stream, commit), results, c);
                advanceTo(subject, commit, Step.ROLL_SEAL, c);
            }
            case ROLL_SEAL -> advanceTo(subject, commit, Step.ROLL_CREATE_NEXT, c);
            case ROLL_CREATE_NEXT -> {
                Epoch first = duplicate(stream, commit);
                Epoch second = nextActive(stream, commit);
                long created = Math.max(c.now(), first.createdMillis());
                c.put(new EpochRow(
                        stream.name(), new Epoch(first.number(), first.reference(), created, first.segments())));
                c.put(new EpochRow(
                        stream.name(), new Epoch(second.number(), second.reference(), created + 1, second.segments())));
                advanceTo(subject, commit, Step.ROLL_SEAL_ACTIVE, c);
            }
            case ROLL_SEAL_ACTIVE -> advanceTo(subject, commit, Step.ROLL_MEASURE, c);
            case ROLL_MEASURE -> {
                StreamName name = stream.name();
                int first = commit.active() + 1;
                List<Long> active = ids(stream.graph.epoch(commit.active()));
                c.put(new SealedSizesRow(name, first, WorkflowCalls.lengths(name, active, results)));
                ScaleWorkflow.removeColdMarkers(stream, active, c);
                List<Long> rolled = ids(stream.graph.epoch(first));
                c.put(new SealedSizesRow(name, first + 1, WorkflowCalls.lengths(name, rolled, results)));
                c.put(stream.row.withEpoch(first + 1));
                finish(subject, stream, commit, c);
            }
        }
    }

    private static void advanceTo(Subject subject, Commit commit, Step next, StreamsContext c) {
        c.begin(subject, new Commit(next, commit.epoch(), commit.transactions(), commit.active()));
    }

    private void finish(Subject subject, StreamData stream, Commit commit, StreamsContext c) {
        for (UUID id : commit.transactions()) {
            TransactionRow row = stream.transactions.get(id);
            if (row != null) {
                transactions.recordOutcome(row, true, c);
            }
        }
        if (stream.state() == StreamState.COMMITTING_TXN) {
            c.put(stream.row.with(StreamState.ACTIVE));
        }
        c.end(subject);
    }

    /**
     * Records the writer timestamp of each transaction that has one, using the segment lengths after its merge as the
     * position.
     */
    private void recordWriterTimestamps(
            StreamData stream, Commit commit, Epoch target, CallResults results, StreamsContext c) {
        for (int i = 0; i < commit.transactions().size(); i++) {
            TransactionRow row = stream.transactions.get(commit.transactions().get(i));
            if (row == null || row.writer().isEmpty() || row.timestamp() == Long.MIN_VALUE) {
                continue;
            }
            TreeMap<Long, Long> position = new TreeMap<>();
            for (int s = 0; s < target.segments().size(); s++) {
                if (results.replies().get(s) instanceof SegmentReply.Merged merged
                        && merged.lengths().size() == commit.transactions().size()
                        && merged.lengths().get(i) >= 0) {
                    position.put(target.segments().get(s).id(), merged.lengths().get(i));
                }
            }
            if (position.size() == target.segments().size()) {
                watermarks.noteTimestamp(stream, row.writer(), row.timestamp(), new StreamCut(position), c);
            }
        }
    }
}
