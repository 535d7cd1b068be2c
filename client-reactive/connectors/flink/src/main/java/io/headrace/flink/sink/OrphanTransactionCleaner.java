/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.StreamName;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.admin.StreamTransactions;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts orphaned transactions, which a previous attempt of a subtask prepared for a checkpoint that never completed.
 * They would otherwise stay open indefinitely.
 *
 * <p>Transactions of completed checkpoints are committed on restore, and Flink starts no checkpoint until all tasks
 * have done so. Any transaction that remains at the first checkpoint is therefore an orphan.
 */
final class OrphanTransactionCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanTransactionCleaner.class);

    private enum Phase {
        PENDING,
        RUNNING,
        DONE,
        STREAM_DELETED
    }

    private final StreamName stream;
    private final WriterName name;
    private final Set<String> restored;
    private final StreamTransactions transactions;
    private final Administration administration;
    private final long startNanos = System.nanoTime();

    /** Volatile because the transition out of {@link Phase#RUNNING} happens on the client's event loop. */
    private volatile Phase phase = Phase.PENDING;

    /**
     * Creates a cleaner for one stream.
     *
     * @param restored the writers of this sink whose state was restored to this subtask. After a parallelism change,
     *     the subtask that replaces them may have no record of this stream.
     */
    OrphanTransactionCleaner(StreamName stream, WriterName name, Set<String> restored, HeadraceClient client) {
        this.stream = stream;
        this.name = name;
        this.restored = Set.copyOf(restored);
        this.transactions = client.transactions(stream);
        this.administration = client.administration();
    }

    /**
     * Aborts orphaned transactions asynchronously. Called at each checkpoint; has no effect after the first success.
     */
    void abortOrphans() {
        if (phase != Phase.PENDING) {
            return;
        }
        phase = Phase.RUNNING;
        Duration uptimeAtRequest = uptime();
        var unused = transactions
                .open()
                .filter(open ->
                        open.owner().filter(this::isPreviousAttempt).isPresent() && isOlder(open, uptimeAtRequest))
                // Do not abort recent transactions of another job that accidentally uses the same name. If a slow
                // response makes the age ambiguous, retry at the next checkpoint.
                .concatMapSingle(
                        open -> isOlder(open, uptime()) ? abort(open).toSingleDefault(true) : Single.just(false))
                .reduce(true, Boolean::logicalAnd)
                .flatMap(allAborted -> allAborted ? finalPhase() : Single.just(Phase.PENDING))
                .subscribe(next -> phase = next, this::onFailure);
    }

    private Single<Phase> finalPhase() {
        return administration.streamExists(stream).map(exists -> exists ? Phase.DONE : Phase.STREAM_DELETED);
    }

    /**
     * Returns the writers that may own transactions after a restore from the current checkpoint, or an empty list if
     * the stream was deleted.
     */
    List<WrittenStream> snapshotState() {
        Phase current = phase;
        if (current == Phase.STREAM_DELETED) {
            return List.of();
        }
        return Stream.concat(Stream.of(name.toString()), current == Phase.DONE ? Stream.empty() : restored.stream())
                .map(writer -> new WrittenStream(stream.toString(), writer))
                .toList();
    }

    /** Re-enables cleanup when the subtask writes to a stream that was previously missing. */
    void onWrite() {
        if (phase == Phase.STREAM_DELETED) {
            phase = Phase.PENDING;
        }
    }

    private void onFailure(Throwable cause) {
        if (!TransactionOutput.isUnsupported(cause)) {
            LOG.warn("Failed to clean up orphaned transactions in stream {}", stream, cause);
        }
        phase = isRetryable(cause) ? Phase.PENDING : Phase.DONE;
    }

    private static boolean isRetryable(Throwable cause) {
        return cause instanceof HeadraceException error && error.isRetryable();
    }

    private boolean isPreviousAttempt(String owner) {
        return name.replaces(owner) || restored.contains(owner);
    }

    private Duration uptime() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private static boolean isOlder(OpenTransaction transaction, Duration threshold) {
        return transaction.age().compareTo(threshold) > 0;
    }

    private Completable abort(OpenTransaction orphan) {
        LOG.info("Aborting transaction {} in stream {} because its checkpoint never completed", orphan.id(), stream);
        return transactions.abort(orphan.id()).onErrorResumeNext(cause -> {
            if (isRetryable(cause)) {
                return Completable.error(cause);
            }
            LOG.warn("Failed to abort transaction {} in stream {}", orphan.id(), stream, cause);
            return Completable.complete();
        });
    }
}
