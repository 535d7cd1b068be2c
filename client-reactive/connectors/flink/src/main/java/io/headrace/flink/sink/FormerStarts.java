/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.OpenTransaction;
import io.headrace.client.StreamName;
import io.headrace.client.StreamTransactions;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What former starts of a subtask have left behind: transactions that they prepared for a checkpoint that never was complete. Nobody
 * would ever end them.
 *
 * <p>Those of complete checkpoints are committed when a job starts. Flink does not begin a checkpoint before all tasks have done
 * that. So what is left when the first one passes is left for ever.
 */
final class FormerStarts {
    private static final Logger LOG = LoggerFactory.getLogger(FormerStarts.class);

    private enum Phase {
        DUE,
        LOOKING,
        DONE,
        STREAM_GONE
    }

    private final StreamName stream;
    private final WriterName name;
    private final Set<String> restored;
    private final StreamTransactions transactions;
    private final Administration administration;
    private final long startNanos = System.nanoTime();

    /** The client's event loop ends {@link Phase#LOOKING}. */
    private volatile Phase phase = Phase.DUE;

    /**
     * Looks at one stream.
     *
     * @param restored writers of the same sink whose state this subtask has got. If the number of subtasks has changed, the one that
     *     replaces them may not know this stream
     */
    FormerStarts(StreamName stream, WriterName name, Set<String> restored, HeadraceClient client) {
        this.stream = stream;
        this.name = name;
        this.restored = Set.copyOf(restored);
        this.transactions = client.transactions(stream);
        this.administration = client.administration();
    }

    /** Aborts them; to be called when a checkpoint passes. Does not wait, and does nothing once that has succeeded. */
    void abortOnce() {
        if (phase != Phase.DUE) {
            return;
        }
        phase = Phase.LOOKING;
        Duration asked = up();
        var unused = transactions
                .open()
                .filter(open -> open.owner().filter(this::isFormer).isPresent() && isOlder(open, asked))
                // Another job that has the same name by mistake is not to lose what it has just written. If the answer
                // was too slow to tell, the next one will.
                .concatMapSingle(open -> isOlder(open, up()) ? abort(open).toSingleDefault(true) : Single.just(false))
                .reduce(true, Boolean::logicalAnd)
                .flatMap(isAll -> isAll ? afterAll() : Single.just(Phase.DUE))
                .subscribe(next -> phase = next, this::failed);
    }

    private Single<Phase> afterAll() {
        return administration.streamExists(stream).map(exists -> exists ? Phase.DONE : Phase.STREAM_GONE);
    }

    /** Who may have transactions in the stream if the job goes on from a checkpoint of now; nobody if it was deleted. */
    List<WrittenStream> toKeep() {
        Phase now = phase;
        if (now == Phase.STREAM_GONE) {
            return List.of();
        }
        return Stream.concat(Stream.of(name.toString()), now == Phase.DONE ? Stream.empty() : restored.stream())
                .map(writer -> new WrittenStream(stream.toString(), writer))
                .toList();
    }

    /** The subtask writes to the stream, so it exists, even if it did not before. */
    void written() {
        if (phase == Phase.STREAM_GONE) {
            phase = Phase.DUE;
        }
    }

    private void failed(Throwable cause) {
        if (!TransactionOutput.isUnsupported(cause)) {
            LOG.warn("Cannot end old transactions of {}", stream, cause);
        }
        phase = isPassing(cause) ? Phase.DUE : Phase.DONE;
    }

    private static boolean isPassing(Throwable cause) {
        return cause instanceof HeadraceException known && known.isRetryable();
    }

    private boolean isFormer(String owner) {
        return name.replaces(owner) || restored.contains(owner);
    }

    private Duration up() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private static boolean isOlder(OpenTransaction transaction, Duration than) {
        return transaction.age().compareTo(than) > 0;
    }

    private Completable abort(OpenTransaction left) {
        LOG.info("Aborting transaction {} of {}, whose checkpoint was never complete", left.id(), stream);
        return transactions.abort(left.id()).onErrorResumeNext(cause -> {
            if (isPassing(cause)) {
                return Completable.error(cause);
            }
            LOG.warn("Cannot abort transaction {} of {}", left.id(), stream, cause);
            return Completable.complete();
        });
    }
}
