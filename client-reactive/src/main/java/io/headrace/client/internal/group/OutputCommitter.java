/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamRecord;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.internal.group.EventDispatcher.Owner;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Commits a member's position and its output atomically, with a two-phase commit in which the group state is the
 * coordinator's log. Confined to the event loop.
 *
 * <ol>
 *   <li><b>Prepare.</b> The member writes the output to a transaction and prepares it. The owner names the group and the
 *       session, and the number is the session's next commit number.
 *   <li><b>Decide.</b> The member appends its new offsets to the group state, on the condition that it is still a
 *       member. It uses a writer ID that belongs to the session, so the segment stores the append's event number, the
 *       <i>commit number</i>, atomically with the offsets. Unlike the records, that number survives compaction.
 *   <li><b>Commit.</b> The member commits the transaction. Only then may it release or complete a segment.
 * </ol>
 *
 * <p>A member that acquires a segment first resolves the prepared transactions of all sessions that have left the
 * group. Their commit numbers can no longer change. A transaction whose number has been reached is committed, and any
 * other is aborted. The previous owner's output therefore precedes the new owner's.
 */
final class OutputCommitter {

    /**
     * The output of consecutive processed events.
     *
     * @param offsets the offsets after these events, by segment
     * @param replays the replayed events among them
     * @param onCommitted advances the position
     */
    record Batch(
            List<StreamRecord<ByteBuffer>> output,
            Map<String, Long> offsets,
            List<Replay> replays,
            Runnable onCommitted) {}

    private final GroupEnvironment environment;
    private final OutputTransactions transactions;
    private final long session;
    private final Duration interval;

    private @Nullable Owner owner;
    private Supplier<@Nullable Batch> batches = () -> null;
    private String ownerPrefix = "";

    /** Set initially as well, because a group that has no more segments may still have an unresolved transaction. */
    private boolean needsRecovery = true;

    private boolean isCommitDue;
    private boolean isStopped;

    /** Completes when the recovery or commit in progress ends. */
    private Future<Void> activity = Future.succeededFuture();

    private Cancellable timer = () -> {};

    OutputCommitter(GroupEnvironment environment, OutputTransactions transactions, long session, Duration interval) {
        this.environment = environment;
        this.transactions = transactions;
        this.session = session;
        this.interval = interval;
    }

    /** @param nextBatch returns the output that is ready to commit, or null if there is none */
    void start(Owner member, UUID groupId, Supplier<@Nullable Batch> nextBatch) {
        owner = member;
        batches = nextBatch;
        ownerPrefix = "reader-group/" + groupId + '/';
        onTimer();
    }

    private void onTimer() {
        timer = environment.schedule(interval, this::onTimer);
        commitNow();
    }

    void onSegmentAcquired() {
        needsRecovery = true;
        // Deferred, so that segments acquired together share one recovery.
        environment.execute(this::advance);
    }

    /** Starts a commit as soon as the current activity ends. */
    void commitNow() {
        if (!isCommitDue) {
            isCommitDue = true;
            environment.execute(this::advance);
        }
    }

    boolean isIdle() {
        return activity.isComplete() && !needsRecovery;
    }

    /** Starts no further commits. The result succeeds when the current one has ended. */
    Future<Void> stop() {
        isStopped = true;
        timer.cancel();
        return activity;
    }

    private void advance() {
        if (isStopped || !activity.isComplete()) {
            return;
        }
        if (needsRecovery) {
            needsRecovery = false;
            run(recover());
        } else if (isCommitDue) {
            isCommitDue = false;
            Batch batch = batches.get();
            if (batch != null) {
                run(commit(batch).onSuccess(committed -> batch.onCommitted().run()));
            }
        }
    }

    private void run(Future<Void> work) {
        Promise<Void> ended = Promise.promise();
        activity = ended.future();
        work.onComplete(result -> {
            if (result.failed()) {
                // The outcome may be unknown. Leaving the group makes it final, and the next owner resolves it.
                isStopped = true;
                Objects.requireNonNull(owner).fail(result.cause());
            }
            ended.complete();
            advance();
        });
    }

    private Future<Void> commit(Batch batch) {
        if (batch.output().isEmpty()) {
            return Future.succeededFuture();
        }
        return transactions
                .prepare(batch.output(), ownerOf(session), environment.nextCommitNumber())
                .compose(id -> Objects.requireNonNull(owner)
                        .commit(batch.offsets(), batch.replays())
                        .compose(decided -> transactions.commit(id)));
    }

    private String ownerOf(long anySession) {
        return ownerPrefix + Long.toHexString(anySession);
    }

    /** Fetches the members after the transactions, so that a member that has just joined is not taken for a previous one. */
    private Future<Void> recover() {
        return transactions
                .prepared(ownerPrefix)
                .compose(prepared -> prepared.isEmpty()
                        ? Future.succeededFuture()
                        : environment.fetch().compose(state -> resolveAbandoned(prepared, state)));
    }

    private Future<Void> resolveAbandoned(List<OpenTransaction> prepared, GroupState state) {
        Set<String> active = state.assigned().keySet().stream()
                .flatMap(member -> MemberId.parse(member).stream())
                .map(member -> ownerOf(member.session()))
                .collect(Collectors.toSet());
        return Future.all(prepared.stream()
                        .filter(transaction ->
                                !active.contains(transaction.owner().orElseThrow()))
                        .map(this::resolve)
                        .toList())
                .mapEmpty();
    }

    private Future<Void> resolve(OpenTransaction transaction) {
        long previous = Long.parseUnsignedLong(transaction.owner().orElseThrow().substring(ownerPrefix.length()), 16);
        return environment
                .commitNumber(previous)
                .compose(reached -> transaction.number() <= reached
                        ? transactions.commit(transaction.id())
                        : transactions.abort(transaction.id()));
    }
}
