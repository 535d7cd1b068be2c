/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.connector.SharedClient;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.flink.api.connector.sink2.Committer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits transactions when their checkpoint completes, and again on recovery. Blocks the task thread. The client tries
 * to reach a server for one minute, after which Flink retries the commit.
 */
public final class TransactionCommitter implements Committer<PreparedTransaction> {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionCommitter.class);

    private final SinkOptions options;
    /** Acquired on the first commit. */
    private @Nullable SharedClient client;

    /** True until the first new commit. Until then, transactions may come from the restored checkpoint. */
    private boolean mayBeRestored = true;

    public TransactionCommitter(SinkOptions options) {
        this.options = options;
    }

    /** The outcome of a commit attempt. */
    private enum Outcome {
        COMMITTED,
        ALREADY_COMMITTED,
        UNKNOWN,
        LOST
    }

    private record CommitResult(Outcome outcome, @Nullable Throwable cause) {}

    private record PendingCommit(CommitRequest<PreparedTransaction> request, CompletableFuture<CommitResult> result) {}

    /**
     * Commits all transactions concurrently. After scaling, sequential late commits would each replace the stream's
     * segments.
     */
    @Override
    public void commit(Collection<CommitRequest<PreparedTransaction>> requests)
            throws IOException, InterruptedException {
        List<PendingCommit> all = new ArrayList<>();
        for (CommitRequest<PreparedTransaction> request : requests) {
            all.add(new PendingCommit(
                    request,
                    commit(request.getCommittable()).toCompletionStage().toCompletableFuture()));
        }
        List<String> lost = new ArrayList<>();
        for (PendingCommit pending : all) {
            signal(pending.request(), awaitResult(pending), lost);
        }
        if (!lost.isEmpty()) {
            throw new IOException(lost.size() + " transaction(s) were lost: " + String.join("; ", lost)
                    + ". To continue without their events, set failOnLostTransaction(false) or, in SQL,"
                    + " 'sink.lost-transaction' = 'ignore'");
        }
    }

    private static CommitResult awaitResult(PendingCommit pending) throws IOException, InterruptedException {
        try {
            return pending.result().get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(
                    "failed to commit " + pending.request().getCommittable() + ": " + cause.getMessage(), cause);
        }
    }

    private void signal(CommitRequest<PreparedTransaction> request, CommitResult result, List<String> lost) {
        PreparedTransaction transaction = request.getCommittable();
        switch (result.outcome()) {
            case COMMITTED -> mayBeRestored = false;
            case ALREADY_COMMITTED -> {
                LOG.warn(
                        "Transaction {} in stream {} was already committed; skipping it. This is"
                                + " expected after restoring from a checkpoint or savepoint. However, if another"
                                + " job was restored from the same state, subsequent events will be duplicated",
                        transaction.id(),
                        transaction.stream());
                request.signalAlreadyCommitted();
            }
            case UNKNOWN -> {
                LOG.warn(
                        "Transaction {} in stream {} is not committed yet; will retry",
                        transaction.id(),
                        transaction.stream(),
                        result.cause());
                request.retryLater();
            }
            case LOST -> {
                Throwable cause = result.cause();
                String description = transaction.id() + " in stream " + transaction.stream() + " ("
                        + (cause == null ? "unknown" : cause.getMessage()) + ")";
                if (options.failOnLostTransaction()) {
                    lost.add(description);
                } else {
                    LOG.error("Lost the events of transaction {}", description);
                    request.signalFailedWithKnownReason(new IOException(description, cause));
                }
            }
        }
    }

    private Single<CommitResult> commit(PreparedTransaction transaction) {
        Single<Boolean> committed = transaction.number() > 0
                ? commitPrepared(transaction)
                : commitLeased(transaction).toSingleDefault(true);
        return committed
                .map(isNew -> new CommitResult(isNew ? Outcome.COMMITTED : Outcome.ALREADY_COMMITTED, null))
                .onErrorResumeNext(TransactionCommitter::classifyFailure);
    }

    /** Commits a prepared transaction. Emits false if it was already committed. */
    private Single<Boolean> commitPrepared(PreparedTransaction transaction) {
        StreamTransactions transactions = client().client().transactions(StreamName.of(transaction.stream()));
        Single<Boolean> commit =
                transactions.commitAll(List.of(transaction.id()), transaction.owner(), transaction.number());
        if (!mayBeRestored) {
            return commit;
        }
        // Check the state first. For one day, the server responds to a repeated commit as it did to the original, in
        // case that response was lost.
        return transactions
                .open()
                .any(open -> open.isPrepared() && open.id().equals(transaction.id()))
                .flatMap(wasPrepared -> commit.map(isCommitted -> wasPrepared && isCommitted));
    }

    /** Commits a leased transaction. It must be resumed first, because another process may have started it. */
    private Completable commitLeased(PreparedTransaction transaction) {
        return client().client()
                .writer(
                        StreamName.of(transaction.stream()),
                        Serializers.bytes(),
                        options.forWriter(transaction.owner(), options.lease()))
                .resume(transaction.id())
                .flatMapCompletable(resumed -> commit(resumed, transaction)
                        .onErrorResumeNext(cause -> resumed.release().andThen(Completable.error(cause))));
    }

    private static Completable commit(Transaction<byte[]> resumed, PreparedTransaction transaction) {
        return transaction.time() == null ? resumed.commit() : resumed.commit(transaction.time());
    }

    private static Single<CommitResult> classifyFailure(Throwable cause) {
        if (cause instanceof ConflictException || cause instanceof NotFoundException) {
            return Single.just(new CommitResult(Outcome.LOST, cause));
        }
        return cause instanceof HeadraceException error && error.isRetryable()
                ? Single.just(new CommitResult(Outcome.UNKNOWN, cause))
                : Single.error(cause);
    }

    private SharedClient client() {
        SharedClient current = client;
        if (current == null) {
            current = SinkClientProvider.acquire(options.connection());
            client = current;
        }
        return current;
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }
}
