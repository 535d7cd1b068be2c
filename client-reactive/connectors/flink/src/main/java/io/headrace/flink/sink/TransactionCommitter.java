/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamTransactions;
import io.headrace.client.Transaction;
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
 * Commits transactions when their checkpoint is complete, and again after a failure. Called by the task's thread, which waits:
 * the client tries for a minute to reach a server, and then Flink calls again.
 */
public final class TransactionCommitter implements Committer<PreparedTransaction> {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionCommitter.class);

    private final SinkOptions options;
    /** Null until there is something to commit. */
    private @Nullable SharedClient client;

    /** Until something is committed for the first time, transactions may be those of the checkpoint that the job goes on from. */
    private boolean mayBeRestored = true;

    public TransactionCommitter(SinkOptions options) {
        this.options = options;
    }

    /** What has become of a transaction. */
    private enum Outcome {
        COMMITTED,
        COMMITTED_BEFORE,
        UNKNOWN,
        LOST
    }

    private record Answer(Outcome outcome, @Nullable Throwable cause) {}

    private record Asked(CommitRequest<PreparedTransaction> request, CompletableFuture<Answer> answer) {}

    /** Commits all at once: after a scaling, late commits that come one by one would each change the stream's segments. */
    @Override
    public void commit(Collection<CommitRequest<PreparedTransaction>> requests)
            throws IOException, InterruptedException {
        List<Asked> all = new ArrayList<>();
        for (CommitRequest<PreparedTransaction> request : requests) {
            all.add(new Asked(
                    request,
                    commit(request.getCommittable()).toCompletionStage().toCompletableFuture()));
        }
        List<String> lost = new ArrayList<>();
        for (Asked asked : all) {
            signal(asked.request(), answer(asked), lost);
        }
        if (!lost.isEmpty()) {
            throw new IOException(
                    "the events of " + lost.size() + " transactions are lost: " + String.join("; ", lost)
                            + ". To go on without them, set failOnLostTransaction(false), in SQL 'sink.lost-transaction' = 'ignore'");
        }
    }

    private static Answer answer(Asked asked) throws IOException, InterruptedException {
        try {
            return asked.answer().get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(
                    "cannot commit " + asked.request().getCommittable() + ": " + cause.getMessage(), cause);
        }
    }

    private void signal(CommitRequest<PreparedTransaction> request, Answer answer, List<String> lost) {
        PreparedTransaction transaction = request.getCommittable();
        switch (answer.outcome()) {
            case COMMITTED -> mayBeRestored = false;
            case COMMITTED_BEFORE -> {
                LOG.warn(
                        "Transaction {} of {} was committed before, and is not written again. That is usual when a job goes on"
                                + " from a checkpoint or savepoint. But if another job has gone on from the same one, both"
                                + " write what comes after it, and the stream has that twice",
                        transaction.id(),
                        transaction.stream());
                request.signalAlreadyCommitted();
            }
            case UNKNOWN -> {
                LOG.warn(
                        "Transaction {} of {} is not committed yet",
                        transaction.id(),
                        transaction.stream(),
                        answer.cause());
                request.retryLater();
            }
            case LOST -> {
                Throwable cause = answer.cause();
                String what = transaction.id() + " of " + transaction.stream() + " ("
                        + (cause == null ? "unknown" : cause.getMessage()) + ")";
                if (options.failOnLostTransaction()) {
                    lost.add(what);
                } else {
                    LOG.error("The events of transaction {} are lost", what);
                    request.signalFailedWithKnownReason(new IOException(what, cause));
                }
            }
        }
    }

    private Single<Answer> commit(PreparedTransaction transaction) {
        Single<Boolean> committed = transaction.number() > 0
                ? commitPrepared(transaction)
                : commitByLease(transaction).toSingleDefault(true);
        return committed
                .map(isNew -> new Answer(isNew ? Outcome.COMMITTED : Outcome.COMMITTED_BEFORE, null))
                .onErrorResumeNext(TransactionCommitter::failed);
    }

    /** Emits whether it was not committed before. */
    private Single<Boolean> commitPrepared(PreparedTransaction transaction) {
        StreamTransactions transactions = client().client().transactions(StreamName.of(transaction.stream()));
        Single<Boolean> commit =
                transactions.commitAll(List.of(transaction.id()), transaction.owner(), transaction.number());
        if (!mayBeRestored) {
            return commit;
        }
        // For a day the server answers a repeated commit like the first one, whose answer may have been lost.
        return transactions
                .open()
                .any(open -> open.isPrepared() && open.id().equals(transaction.id()))
                .flatMap(wasWaiting -> commit.map(isCommitted -> wasWaiting && isCommitted));
    }

    /** Resuming it is the way to commit a transaction of another process. */
    private Completable commitByLease(PreparedTransaction transaction) {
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

    private static Single<Answer> failed(Throwable cause) {
        if (cause instanceof ConflictException || cause instanceof NotFoundException) {
            return Single.just(new Answer(Outcome.LOST, cause));
        }
        return cause instanceof HeadraceException known && known.isRetryable()
                ? Single.just(new Answer(Outcome.UNKNOWN, cause))
                : Single.error(cause);
    }

    private SharedClient client() {
        SharedClient known = client;
        if (known == null) {
            known = Clients.of(options.connection());
            client = known;
        }
        return known;
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }
}
