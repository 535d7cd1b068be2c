/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.Row.CounterRow;
import io.headrace.engine.streams.Row.StreamState;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CompletedTransactions;
import io.headrace.engine.streams.api.StreamReply.OpenTransaction;
import io.headrace.engine.streams.api.StreamReply.OpenTransactions;
import io.headrace.engine.streams.api.StreamReply.PingStatus;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamReply.TransactionStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.epochs.Epoch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Creates, renews and aborts transactions, and accepts commit requests for {@link TransactionCommit} to execute.
 *
 * <p>A transaction's row is its only durable state. An OPEN transaction may lack some segments until the creation reply
 * is sent; if creation never completes, the lease expires. A transaction is COMMITTING until the commit completes, or
 * ABORTING until its segments are deleted.
 */
final class TransactionCoordinator implements Workflow {
    private static final long MIN_LEASE_MILLIS = 10_000;
    private static final int MAX_OPEN = 100_000;

    /** Maximum number of transactions aborted, or outcomes evicted, per turn. */
    static final int TRANSACTIONS_PER_TURN = 128;

    /** Minimum heap allowance for outcomes, enough for about 65,000. */
    static final long MIN_COMPLETED_BYTES = 8 << 20;

    /** Maximum heap allowance for outcomes, enough for about 500,000, which add roughly 30 MB to each snapshot. */
    static final long MAX_COMPLETED_BYTES = 64 << 20;

    /**
     * Maximum time that a status request waits for a commit in progress. Clients can only poll for the outcome, and
     * most commits take a few milliseconds.
     */
    private static final long OUTCOME_WAIT_MILLIS = 1_000;

    private final StreamsOptions options;
    private final WaiterRegistry outcomeWaiters =
            WaiterRegistry.withFallback(OUTCOME_WAIT_MILLIS, TransactionState.COMMITTING);
    private final TransactionLeaseTracker leases = new TransactionLeaseTracker();
    private long nextPurgeMillis;

    /** See {@link #ownerTag(StreamsContext)}; -1 until the first transaction. */
    private long ownerTag = -1;

    TransactionCoordinator(StreamsOptions options) {
        this.options = options;
    }

    void create(StreamCommand.CreateTransaction command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        long lease = command.leaseMillis();
        if (stream == null) {
            c.fail(replyTo, Code.NOT_FOUND, "stream " + command.stream() + " does not exist");
        } else if (stream.state() == StreamState.CREATING) {
            c.fail(replyTo, Code.INTERNAL, "stream " + command.stream() + " is being created");
        } else if (stream.isSealed() || stream.state() == StreamState.SEALING) {
            c.fail(replyTo, Code.INVALID_ARGUMENT, "stream " + command.stream() + " is sealed");
        } else if (stream.work instanceof Work.DeleteIfEmpty) {
            // The segment may already be sealed, and could then not receive a commit.
            c.enqueue(new Subject.OfStream(stream.name()), command, replyTo);
        } else if (lease < MIN_LEASE_MILLIS || lease > options.leaseMillis()) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "lease must be between " + MIN_LEASE_MILLIS + " and " + options.leaseMillis() + " ms, got "
                            + lease);
        } else if (stream.transactions.size() >= MAX_OPEN) {
            c.fail(
                    replyTo,
                    Code.RESOURCE_EXHAUSTED,
                    "stream " + command.stream() + " has too many transactions (limit " + MAX_OPEN
                            + "); commit or abort some");
        } else if (!c.quota().allowsGrowth(command.scope())) {
            c.failQuotaExceeded(replyTo);
        } else {
            int epoch = stream.current().reference();
            long number = c.state().nextTransaction();
            UUID id = new UUID((long) epoch << 32 | ownerTag(c), number);
            long deadline = c.now() + Math.min(1_000 * lease, options.transactionMillis());
            c.put(new CounterRow(number + 1));
            c.put(TransactionRow.open(command.stream(), id, epoch, c.now(), deadline));
            leases.set(command.stream(), id, Math.min(c.now() + lease, deadline));
            Subject subject = new Subject.OfTransaction(command.stream(), id);
            c.park(subject, Event.CREATED, replyTo);
            c.start(subject);
        }
    }

    /**
     * Returns the 32 random bits in the IDs of this owner's transactions. The counter alone repeats on other servers and
     * after a restore, where an application could mistake a new transaction for one whose ID it has saved.
     */
    private long ownerTag(StreamsContext c) {
        if (ownerTag < 0) {
            ownerTag = Integer.toUnsignedLong(c.turn().random().nextInt());
        }
        return ownerTag;
    }

    void ping(StreamCommand.PingTransaction command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        TransactionState state = stateOf(command.stream(), command.transaction(), c);
        switch (state) {
            case UNKNOWN -> c.reply(replyTo, PingStatus.UNKNOWN);
            case COMMITTING, COMMITTED -> c.reply(replyTo, PingStatus.COMMITTED);
            case ABORTING, ABORTED -> c.reply(replyTo, PingStatus.ABORTED);
            case OPEN -> c.reply(replyTo, renew(command, c));
        }
    }

    private PingStatus renew(StreamCommand.PingTransaction command, StreamsContext c) {
        TransactionRow row = find(command.stream(), command.transaction(), c);
        long lease = Math.max(0, command.leaseMillis());
        if (lease > options.leaseMillis()) {
            return PingStatus.LEASE_TOO_LARGE;
        }
        if (row != null && row.preparation() != null) {
            return PingStatus.OK;
        }
        if (row == null || c.now() + lease > row.deadlineMillis()) {
            return PingStatus.MAX_EXECUTION_TIME_EXCEEDED;
        }
        leases.set(command.stream(), command.transaction(), c.now() + lease);
        return PingStatus.OK;
    }

    void commit(StreamCommand.CommitTransaction command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        switch (stateOf(command.stream(), command.transaction(), c)) {
            case COMMITTING, COMMITTED -> c.reply(replyTo, TransactionStatus.SUCCESS);
            case UNKNOWN, ABORTING, ABORTED -> c.reply(replyTo, TransactionStatus.FAILURE);
            case OPEN -> {
                StreamData stream = c.state().stream(command.stream());
                TransactionRow row = find(command.stream(), command.transaction(), c);
                if (stream == null
                        || row == null
                        || command.writer().length() > WatermarkCoordinator.MAX_WRITER_LENGTH) {
                    c.reply(replyTo, TransactionStatus.FAILURE);
                    return;
                }
                long order = stream.row.nextOrder();
                c.put(stream.row.withNextOrder(order + 1));
                c.put(row.committing(order, command.writer(), command.timestamp()));
                leases.remove(row.id());
                c.reply(replyTo, TransactionStatus.SUCCESS);
                c.release(new Subject.OfStream(command.stream()));
            }
        }
    }

    void abort(StreamCommand.AbortTransaction command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        switch (stateOf(command.stream(), command.transaction(), c)) {
            case ABORTING, ABORTED -> c.reply(replyTo, TransactionStatus.SUCCESS);
            case UNKNOWN, COMMITTING, COMMITTED -> c.reply(replyTo, TransactionStatus.FAILURE);
            case OPEN -> {
                TransactionRow row = find(command.stream(), command.transaction(), c);
                if (row != null) {
                    abort(row, c);
                }
                c.reply(replyTo, TransactionStatus.SUCCESS);
            }
        }
    }

    /** Aborts an open transaction. */
    void abort(TransactionRow row, StreamsContext c) {
        c.put(row.aborting());
        leases.remove(row.id());
        c.start(subjectOf(row));
    }

    /**
     * Aborts up to {@link #TRANSACTIONS_PER_TURN} open transactions of a stream that is being sealed. Called again
     * whenever an abort completes.
     */
    void abortOpen(StreamData stream, StreamsContext c) {
        if (!stream.hasOpenTransactions()) {
            return;
        }
        List<TransactionRow> open = stream.transactions.values().stream()
                .filter(row -> row.state() == TransactionState.OPEN)
                .limit(TRANSACTIONS_PER_TURN)
                .toList();
        open.forEach(row -> abort(row, c));
    }

    /** Replaces a transaction with its outcome, evicting an old outcome if the limit is exceeded. */
    void recordOutcome(TransactionRow row, boolean committed, StreamsContext c) {
        c.put(new CompletedRow(row.name(), row.id(), committed, c.now()));
        c.remove(row);
        CompletedRow oldest = c.state().completed.evictionCandidate(row.name(), completedBytes(c));
        if (oldest != null) {
            c.remove(oldest);
        }
        if (committed) {
            outcomeWaiters.complete(subjectOf(row), Event.COMMITTED, TransactionState.COMMITTED, c.turn());
        }
    }

    /** Returns the heap allowance for outcomes, within fixed bounds. */
    private static long completedBytes(StreamsContext c) {
        return Math.max(
                MIN_COMPLETED_BYTES, Math.min(MAX_COMPLETED_BYTES, c.quota().outcomeBytes()));
    }

    void state(StreamCommand.GetTransactionState command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        TransactionState state = stateOf(command.stream(), command.transaction(), c);
        if (state == TransactionState.COMMITTING) {
            Subject subject = new Subject.OfTransaction(command.stream(), command.transaction());
            outcomeWaiters.park(subject, Event.COMMITTED, replyTo, c.turn());
        } else {
            c.reply(replyTo, state);
        }
    }

    void list(StreamCommand.ListCompletedTransactions command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        boolean exists = c.state().stream(command.stream()) != null;
        c.reply(
                replyTo,
                new CompletedTransactions(
                        exists
                                ? c.state().completed.latest(command.stream(), StreamCommand.MAX_LISTED_TRANSACTIONS)
                                : Map.of()));
    }

    void listOpen(StreamCommand.ListOpenTransactions command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        Collection<TransactionRow> all = stream == null ? List.of() : stream.transactions.values();
        // Transaction numbers are assigned in creation order.
        List<OpenTransaction> oldest = all.stream()
                .filter(row -> row.id().getLeastSignificantBits() > command.after())
                .sorted(Comparator.comparingLong(row -> row.id().getLeastSignificantBits()))
                .limit(StreamCommand.MAX_LISTED_TRANSACTIONS)
                .map(row -> new OpenTransaction(
                        row.id(),
                        row.state(),
                        row.createdMillis(),
                        leases.expiryMillis(row.id()),
                        row.deadlineMillis(),
                        row.preparation()))
                .toList();
        c.reply(replyTo, new OpenTransactions(oldest, all.size(), c.now()));
    }

    /** Removes the lease of a transaction that has been prepared. */
    void removeLease(UUID transaction) {
        leases.remove(transaction);
    }

    static TransactionState stateOf(StreamName stream, UUID id, StreamsContext c) {
        TransactionRow row = find(stream, id, c);
        if (row != null) {
            return row.state();
        }
        CompletedRow completed = c.state().completed.find(stream, id);
        if (completed == null) {
            return TransactionState.UNKNOWN;
        }
        return completed.committed() ? TransactionState.COMMITTED : TransactionState.ABORTED;
    }

    static @Nullable TransactionRow find(StreamName name, UUID id, StreamsContext c) {
        StreamData stream = c.state().stream(name);
        return stream == null ? null : stream.transactions.get(id);
    }

    /**
     * Resumes transactions after recovery. Leases are not logged, so each open transaction gets the maximum lease. This
     * includes overdue transactions, because clients could not commit while the partition had no owner.
     */
    void recovered(StreamData stream, StreamsContext c) {
        long lease = Math.min(options.leaseMillis(), options.transactionMillis());
        for (TransactionRow row : stream.transactions.values()) {
            if (row.state() == TransactionState.OPEN && row.preparation() == null) {
                leases.set(row.name(), row.id(), c.now() + lease);
            } else if (row.state() == TransactionState.ABORTING) {
                c.start(subjectOf(row));
            }
        }
    }

    /** Aborts transactions with expired leases and evicts old outcomes. */
    void tick(StreamsContext c) {
        outcomeWaiters.tick(c.turn());
        for (TransactionLeaseTracker.Lease expired : leases.takeExpired(c.now(), TRANSACTIONS_PER_TURN)) {
            TransactionRow row = find(expired.stream(), expired.transaction(), c);
            if (row != null && row.state() == TransactionState.OPEN) {
                abort(row, c);
            }
        }
        if (c.now() >= nextPurgeMillis) {
            List<CompletedRow> old = c.state()
                    .completed
                    .expired(c.now() - options.completedMillis(), completedBytes(c), TRANSACTIONS_PER_TURN);
            old.forEach(c::remove);
            nextPurgeMillis = old.size() == TRANSACTIONS_PER_TURN ? 0 : c.now() + 1_000;
        }
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfTransaction) subject).stream());
        TransactionRow row = rowOf(subject, c);
        List<Call> calls = new ArrayList<>();
        if (stream == null || row == null || row.state() == TransactionState.COMMITTING) {
            return calls;
        }
        for (SegmentRange segment : stream.graph.epoch(row.epoch()).segments()) {
            String name = SegmentNames.transactionSegment(
                    stream.name(), SegmentName.numberOf(segment.id()), row.epoch(), row.id());
            calls.add(
                    row.state() == TransactionState.OPEN
                            ? WorkflowCalls.createUnmetered(name, stream.configuration)
                            : WorkflowCalls.delete(name));
        }
        return calls;
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        Subject.OfTransaction key = (Subject.OfTransaction) subject;
        StreamData stream = c.state().stream(key.stream());
        TransactionRow row = rowOf(subject, c);
        if (stream == null || row == null) {
            return;
        }
        boolean created = !results.calls().isEmpty()
                && results.calls().get(0) instanceof Call.ToSegment call
                && call.command() instanceof SegmentCommand.Create;
        if (created && row.state() != TransactionState.ABORTING) {
            Epoch epoch = stream.graph.epoch(row.epoch());
            c.notifyWaiters(subject, Event.CREATED, new TransactionCreated(row.id(), epoch.renumbered(row.epoch())));
        } else if (row.state() == TransactionState.ABORTING) {
            c.notifyWaiters(
                    subject,
                    Event.CREATED,
                    new StreamReply.Failed(Code.INVALID_ARGUMENT, "transaction " + row.id() + " was already aborted"));
            if (created) {
                c.start(subject);
            } else {
                recordOutcome(row, false, c);
                c.release(new Subject.OfStream(key.stream()));
            }
        }
    }

    void onPartitionLost(String reason) {
        outcomeWaiters.onPartitionLost(reason);
    }

    private static Subject subjectOf(TransactionRow row) {
        return new Subject.OfTransaction(row.name(), row.id());
    }

    private static @Nullable TransactionRow rowOf(Subject subject, StreamsContext c) {
        Subject.OfTransaction key = (Subject.OfTransaction) subject;
        return find(key.stream(), key.transaction(), c);
    }
}
