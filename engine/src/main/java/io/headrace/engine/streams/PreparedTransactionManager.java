/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static java.util.stream.Collectors.joining;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.Row.CommitNumbersRow;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamReply.TransactionsAborted;
import io.headrace.engine.streams.api.StreamReply.TransactionsCommitted;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Prepares transactions, and commits or aborts them in groups. A prepared transaction is an open transaction with a
 * {@link Preparation} instead of a lease. Each commit decision is logged atomically in one batch.
 */
final class PreparedTransactionManager {
    /** Maximum number of prepared transactions per stream. */
    static final int MAX_PREPARED = 10_000;

    /**
     * Matches an owner that is one attempt of a task, as in the Flink sink. Its successor has another name and can only
     * repeat a commit of the same transactions, which fails if the numbers have expired. Any other owner may replay a
     * number with new transactions, so its numbers never expire.
     */
    private static final Predicate<String> IS_ATTEMPT =
            Pattern.compile("\\.\\d+\\.[0-9a-f]{8}$").asPredicate();

    /** Maximum number of attempts per stream whose commit numbers are retained, excluding those with prepared transactions. */
    static final int MAX_ATTEMPTS = 10_000;

    /** Retention time for the commit numbers of an attempt, unless {@link #MAX_ATTEMPTS} is exceeded. */
    static final long ATTEMPT_RETENTION_MILLIS = 365 * 86_400_000L;

    private static final int MAX_OWNER_LENGTH = 256;

    /** Maximum number of transactions listed in an error message. */
    private static final int MAX_LISTED = 10;

    private final TransactionCoordinator transactions;

    PreparedTransactionManager(TransactionCoordinator transactions) {
        this.transactions = transactions;
    }

    void prepare(StreamCommand.PrepareTransaction command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamName name = command.stream();
        StreamData stream = c.state().stream(name);
        TransactionRow row = stream == null ? null : stream.transactions.get(command.transaction());
        Preparation requested = command.preparation();
        int length = requested.owner().length();
        if (length == 0 || length > MAX_OWNER_LENGTH) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "transaction owner name must be 1 to " + MAX_OWNER_LENGTH + " characters long, got " + length);
        } else if (command.writer().length() > WatermarkCoordinator.MAX_WRITER_LENGTH) {
            c.fail(
                    replyTo,
                    Code.INVALID_ARGUMENT,
                    "writer name must be at most " + WatermarkCoordinator.MAX_WRITER_LENGTH + " characters long, got "
                            + command.writer().length());
        } else if (stream == null) {
            c.fail(replyTo, Code.NOT_FOUND, "stream " + name + " does not exist");
        } else if (row == null || row.state() != TransactionState.OPEN) {
            String state = commitError(name, command.transaction(), requested, c);
            c.fail(
                    replyTo,
                    Code.FAILED_PRECONDITION,
                    "cannot prepare transaction on stream " + name + ": "
                            + (state.isEmpty() ? "already committed" : state));
        } else if (requested.equals(row.preparation())) {
            c.reply(replyTo, Accepted.INSTANCE);
        } else if (row.preparation() != null) {
            c.fail(
                    replyTo,
                    Code.FAILED_PRECONDITION,
                    "transaction " + row.id() + " on stream " + name + " is already prepared for " + row.preparation());
        } else if (!stream.isOpen() || isScopeBeingDeleted(name, c)) {
            c.fail(replyTo, Code.FAILED_PRECONDITION, "stream " + name + " is being sealed");
        } else if (stream.preparedTransactions() >= MAX_PREPARED) {
            c.fail(
                    replyTo,
                    Code.RESOURCE_EXHAUSTED,
                    "stream " + name + " has reached the limit of " + MAX_PREPARED
                            + " prepared transactions; commit or abort some, as they do not expire");
        } else if (!c.quota().allows(prepared(row, command), row)) {
            c.failQuotaExceeded(replyTo);
        } else {
            c.put(prepared(row, command));
            transactions.removeLease(row.id());
            c.reply(replyTo, Accepted.INSTANCE);
        }
    }

    private static TransactionRow prepared(TransactionRow row, StreamCommand.PrepareTransaction command) {
        return row.prepared(command.preparation(), command.writer(), command.timestamp());
    }

    /** Returns whether the stream's scope is being deleted, in which case the stream is sealed unconditionally. */
    static boolean isScopeBeingDeleted(StreamName stream, StreamsContext c) {
        ScopeData scope = c.state().scope(stream.scope());
        return scope == null || scope.row.removing();
    }

    void commit(StreamCommand.CommitTransactions command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamName name = command.stream();
        StreamData stream = c.state().stream(name);
        Preparation requested = command.preparation();
        if (stream == null) {
            c.fail(replyTo, Code.NOT_FOUND, "stream " + name + " does not exist");
            return;
        }
        boolean isNumbered = requested.number() != Preparation.NO_NUMBER;
        CommitNumbersRow existing = isNumbered ? stream.numbers.get(requested.owner()) : null;
        if (existing != null && CommittedNumbers.contains(existing.numbers(), requested.number())) {
            c.reply(replyTo, replyToUsedNumber(command, existing, c));
            return;
        }
        Set<UUID> all = new LinkedHashSet<>(command.transactions());
        List<String> problems = all.stream()
                .map(id -> commitError(name, id, requested, c))
                .filter(problem -> !problem.isEmpty())
                .toList();
        if (!problems.isEmpty()) {
            c.fail(
                    replyTo,
                    Code.FAILED_PRECONDITION,
                    "no transactions were committed on stream " + name + " because " + problems.size() + " of "
                            + all.size() + " cannot be committed: " + summarize(problems));
            return;
        }
        if (existing == null
                && !stream.prepared.containsKey(requested.owner())
                && isNumbered
                && !c.quota().allowsGrowth(command.scope())) {
            // An owner with transactions was admitted when it prepared them.
            c.failQuotaExceeded(replyTo);
            return;
        }
        commit(stream, all, c);
        if (isNumbered) {
            recordCommitNumber(stream, requested, existing, c);
        }
        c.reply(replyTo, new TransactionsCommitted(true));
        c.release(new Subject.OfStream(name));
    }

    /**
     * Returns the reason why a transaction cannot be committed with the given preparation, or an empty string if it is
     * committable or already committed.
     */
    private static String commitError(StreamName stream, UUID id, Preparation requested, StreamsContext c) {
        return switch (TransactionCoordinator.stateOf(stream, id, c)) {
            case COMMITTING, COMMITTED -> "";
            case ABORTING, ABORTED -> id + " was aborted";
            case UNKNOWN -> id + " is unknown or its outcome has expired";
            case OPEN -> {
                TransactionRow row = TransactionCoordinator.find(stream, id, c);
                Preparation preparation = row == null ? null : row.preparation();
                if (preparation == null) {
                    yield id + " is not prepared";
                }
                yield preparation.equals(requested)
                        ? ""
                        : id + " is prepared for " + preparation + ", expected " + requested;
            }
        };
    }

    private static void commit(StreamData stream, Set<UUID> ids, StreamsContext c) {
        List<TransactionRow> open = ids.stream()
                .map(stream.transactions::get)
                .filter(row -> row != null && row.state() == TransactionState.OPEN)
                .toList();
        long order = stream.row.nextOrder();
        c.put(stream.row.withNextOrder(order + open.size()));
        for (TransactionRow row : open) {
            c.put(row.committing(order++, row.writer(), row.timestamp()));
        }
    }

    private static void recordCommitNumber(
            StreamData stream, Preparation committed, @Nullable CommitNumbersRow existing, StreamsContext c) {
        SortedMap<Long, Long> numbers = existing == null ? Collections.emptySortedMap() : existing.numbers();
        c.put(new CommitNumbersRow(
                stream.name(), committed.owner(), CommittedNumbers.with(numbers, committed.number()), c.now()));
        if (existing == null && IS_ATTEMPT.test(committed.owner())) {
            evictAttempts(stream, c);
        }
    }

    /** Evicts long-inactive attempts or, if their limit is exceeded, the least recently active ones. */
    private static void evictAttempts(StreamData stream, StreamsContext c) {
        List<CommitNumbersRow> attempts = stream.numbers.values().stream()
                .filter(row -> IS_ATTEMPT.test(row.owner()))
                .toList();
        long before = attempts.size() > MAX_ATTEMPTS ? Long.MAX_VALUE : c.now() - ATTEMPT_RETENTION_MILLIS;
        attempts.stream()
                .filter(row -> row.atMillis() < before && !stream.prepared.containsKey(row.owner()))
                .sorted(Comparator.comparingLong(CommitNumbersRow::atMillis))
                .limit(TransactionCoordinator.TRANSACTIONS_PER_TURN)
                .toList()
                .forEach(c::remove);
    }

    void abort(StreamCommand.AbortTransactions command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        StreamData stream = c.state().stream(command.stream());
        if (stream == null) {
            c.fail(replyTo, Code.NOT_FOUND, "stream " + command.stream() + " does not exist");
            return;
        }
        List<UUID> prepared = List.copyOf(stream.prepared.getOrDefault(command.owner(), Set.of()));
        List<UUID> batch = prepared.subList(0, Math.min(TransactionCoordinator.TRANSACTIONS_PER_TURN, prepared.size()));
        for (UUID id : batch) {
            TransactionRow row = stream.transactions.get(id);
            if (row != null) {
                transactions.abort(row, c);
            }
        }
        c.reply(replyTo, new TransactionsAborted(prepared.size() - batch.size()));
    }

    /**
     * Returns an error message listing the prepared transactions that block a non-forced seal, or an empty string if
     * there are none.
     */
    static String sealError(StreamData stream) {
        if (stream.preparedTransactions() == 0) {
            return "";
        }
        List<String> names = new ArrayList<>();
        stream.prepared.forEach(
                (owner, ids) -> ids.stream().limit(MAX_LISTED).forEach(id -> names.add(id + " (owner " + owner + ")")));
        return "stream " + stream.name() + " has prepared transactions whose events would be lost: " + summarize(names)
                + "; commit or abort them first";
    }

    private static String summarize(List<String> all) {
        return all.stream().limit(MAX_LISTED).collect(joining(", ")) + (all.size() > MAX_LISTED ? ", …" : "");
    }

    private static StreamReply replyToUsedNumber(
            StreamCommand.CommitTransactions command, CommitNumbersRow used, StreamsContext c) {
        List<TransactionState> states = command.transactions().stream()
                .map(id -> TransactionCoordinator.stateOf(command.stream(), id, c))
                .toList();
        long number = command.preparation().number();
        // The caller would discard its open transactions as duplicates.
        if (states.contains(TransactionState.OPEN) && CommittedNumbers.isUncertain(used.numbers(), number)) {
            return new StreamReply.Failed(
                    Code.FAILED_PRECONDITION,
                    "cannot determine whether " + used.owner() + " has committed number " + number
                            + ": its numbers have too many gaps; commit or abort the transactions individually");
        }
        // This may be a retry after a lost reply.
        return new TransactionsCommitted(states.stream()
                .allMatch(state -> state == TransactionState.COMMITTING || state == TransactionState.COMMITTED));
    }
}
