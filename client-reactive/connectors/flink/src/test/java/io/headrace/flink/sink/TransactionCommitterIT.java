/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.codecs.name.SegmentName;
import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.HeadraceServer;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.schedulers.Schedulers;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.connector.sink2.Committer.CommitRequest;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests transaction handling on checkpoint completion and restore, including repeated restores. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TransactionCommitterIT {
    private final HeadraceServer server;
    private final HeadraceClient client;

    TransactionCommitterIT(@TempDir Path directory) {
        server = HeadraceServer.start(directory);
        client = HeadraceClient.connect(URI.create(server.controller()));
        var unused = client.administration().createScope("shop").blockingGet();
    }

    @AfterAll
    void stop() {
        client.close();
        server.close();
    }

    @Test
    void commitsOnceWhenRestoredTwice() throws Exception {
        StreamName stream = createStream();
        Transaction<String> transaction = begin(stream, "order");
        transaction.prepare("job.0.a", 1).blockingAwait();
        PreparedTransaction prepared = new PreparedTransaction(stream.toString(), transaction.id(), "job.0.a", 1, null);
        assertThat(commit(true, prepared)).isEmpty();
        assertThat(commit(true, prepared)).containsExactly("already committed");
        assertThat(read(stream)).containsExactly("order");
    }

    @Test
    void commitsLeasedTransaction() throws Exception {
        StreamName stream = createStream();
        Transaction<String> transaction = begin(stream, "order");
        transaction.release().blockingAwait();
        assertThat(commit(true, new PreparedTransaction(stream.toString(), transaction.id(), "job.0.a", 0, null)))
                .isEmpty();
        assertThat(read(stream)).containsExactly("order");
    }

    @Test
    void failsOnLostTransactionUnlessIgnored() throws Exception {
        StreamName stream = createStream();
        Transaction<String> lost = begin(stream, "lost");
        lost.prepare("job.0.a", 1).blockingAwait();
        lost.abort().blockingAwait();
        Transaction<String> kept = begin(stream, "kept");
        kept.prepare("job.1.a", 1).blockingAwait();
        PreparedTransaction[] both = {
            new PreparedTransaction(stream.toString(), lost.id(), "job.0.a", 1, null),
            new PreparedTransaction(stream.toString(), kept.id(), "job.1.a", 1, null)
        };
        assertThatThrownBy(() -> commit(true, both))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(lost.id().toString())
                .hasMessageContaining("sink.lost-transaction");
        assertThat(commit(false, both)).containsExactly("failed", "already committed");
        assertThat(read(stream)).containsExactly("kept");
    }

    @Test
    void abortsOnlyTransactionsOfPreviousAttempts() {
        StreamName stream = createStream();
        Transaction<String> orphan = begin(stream, "left");
        orphan.prepare("job.0.aaaa", 1).blockingAwait();
        Transaction<String> otherSubtask = begin(stream, "others");
        otherSubtask.prepare("job.1.aaaa", 1).blockingAwait();
        OrphanTransactionCleaner cleaner =
                new OrphanTransactionCleaner(stream, new WriterName("job", 0, 2, "bbbb"), Set.of(), client);
        Transaction<String> newer = begin(stream, "newer");
        newer.prepare("job.0.cccc", 1).blockingAwait();
        assertThat(Completable.fromAction(cleaner::abortOrphans)
                        .andThen(orphan.status())
                        .repeat()
                        .takeUntil(status -> status == Transaction.Status.ABORTED)
                        .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                        .blockingLast())
                .isEqualTo(Transaction.Status.ABORTED);
        assertThat(otherSubtask.status().blockingGet()).isEqualTo(Transaction.Status.OPEN);
        assertThat(newer.status().blockingGet()).isEqualTo(Transaction.Status.OPEN);
    }

    /** Otherwise the state of a job that writes to a new stream each day would grow without bound. */
    @Test
    void dropsCleanedWritersAndDeletedStreamsFromState() {
        WriterName name = new WriterName("job", 0, 2, "bbbb");
        StreamName stream = createStream();
        OrphanTransactionCleaner existing = new OrphanTransactionCleaner(stream, name, Set.of("job.1.aaaa"), client);
        assertThat(existing.snapshotState())
                .extracting(WrittenStream::writer)
                .containsExactly("job.0.bbbb", "job.1.aaaa");
        existing.abortOrphans();
        eventually(() -> existing.snapshotState().equals(List.of(new WrittenStream(stream.toString(), "job.0.bbbb"))));

        StreamName missing = new StreamName("shop", "none");
        OrphanTransactionCleaner deleted = new OrphanTransactionCleaner(missing, name, Set.of("job.1.aaaa"), client);
        deleted.abortOrphans();
        eventually(() -> deleted.snapshotState().isEmpty());
        deleted.onWrite();
        assertThat(deleted.snapshotState()).isNotEmpty();
    }

    /**
     * Subtasks commit independently. Each late commit would create two epochs, so the server batches them for one
     * second.
     */
    @Test
    void batchesLateCommitsAfterScaling() throws Exception {
        StreamName stream = createStream();
        List<PreparedTransaction> prepared = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            Transaction<String> transaction = begin(stream, String.valueOf(i));
            String owner = "job." + i + ".a";
            transaction.prepare(owner, 1).blockingAwait();
            prepared.add(new PreparedTransaction(stream.toString(), transaction.id(), owner, 1, null));
        }
        client.administration()
                .scale(stream, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                .blockingAwait();
        int before = epoch(stream);
        long start = System.nanoTime();
        Flowable.fromIterable(prepared)
                .flatMapCompletable(
                        txn -> Completable.fromAction(() -> commit(true, txn)).subscribeOn(Schedulers.io()))
                .blockingAwait();
        // Wait until all committed events are visible.
        client.reader(stream, Serializers.utf8())
                .events()
                .take(16)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .ignoreElements()
                .blockingAwait();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
        assertThat((long) epoch(stream) - before).isBetween(2L, 2 * (seconds + 2));
    }

    private int epoch(StreamName stream) {
        return client.administration().currentSegments(stream).blockingGet().stream()
                .mapToInt(segment -> SegmentName.epochOf(segment.id()))
                .max()
                .orElseThrow();
    }

    private StreamName createStream() {
        StreamName stream = new StreamName("shop", UUID.randomUUID().toString());
        var unused = client.administration()
                .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                .blockingGet();
        return stream;
    }

    private Transaction<String> begin(StreamName stream, String event) {
        Transaction<String> transaction =
                client.writer(stream, Serializers.utf8()).begin().blockingGet();
        var unused = transaction.write("key", event).blockingGet();
        return transaction;
    }

    /** Waits for commits in progress and returns the stream's events. */
    private List<String> read(StreamName stream) {
        client.transactions(stream)
                .open()
                .any(txn -> txn.status() == Transaction.Status.COMMITTING)
                .repeat()
                .takeWhile(isCommitting -> isCommitting)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .ignoreElements()
                .blockingAwait();
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(event -> event.value())
                .toList()
                .blockingGet();
    }

    /** Invokes the committer as Flink would and returns the signals it raised. */
    private List<String> commit(boolean failOnLostTransaction, PreparedTransaction... transactions) throws Exception {
        List<String> signals = new ArrayList<>();
        TransactionCommitter committer = new TransactionCommitter(new SinkOptions(
                ConnectionOptions.of(server.controller()),
                DeliveryGuarantee.EXACTLY_ONCE,
                "",
                Duration.ofMinutes(1),
                Duration.ofMinutes(1),
                1 << 20,
                failOnLostTransaction));
        try {
            List<CommitRequest<PreparedTransaction>> requests = new ArrayList<>();
            for (PreparedTransaction transaction : transactions) {
                requests.add(new Request(transaction, signals));
            }
            committer.commit(requests);
        } finally {
            committer.close();
        }
        return signals;
    }

    private record Request(PreparedTransaction getCommittable, List<String> signals)
            implements CommitRequest<PreparedTransaction> {

        @Override
        public int getNumberOfRetries() {
            return 0;
        }

        @Override
        public void signalFailedWithKnownReason(Throwable cause) {
            signals.add("failed");
        }

        @Override
        public void signalFailedWithUnknownReason(Throwable cause) {
            signals.add("failed: " + cause);
        }

        @Override
        public void retryLater() {
            signals.add("retry");
        }

        @Override
        public void updateAndRetryLater(PreparedTransaction transaction) {
            signals.add("retry");
        }

        @Override
        public void signalAlreadyCommitted() {
            signals.add("already committed");
        }
    }
}
