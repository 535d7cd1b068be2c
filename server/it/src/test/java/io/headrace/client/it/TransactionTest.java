/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.OpenTransaction;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.processors.PublishProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class TransactionTest extends ClientTest {
    private static final int MORE_THAN_A_PAGE = 501;

    @Test
    void makesEventsVisibleOnCommit() {
        StreamName stream = stream("a", 2);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        Transaction<String> transaction = writer.begin().blockingGet();
        assertThat(transaction.write("k", "1").blockingGet().pointer()).isEmpty();
        writer.write("k", "before").ignoreElement().blockingAwait();
        transaction.write("k", "2").ignoreElement().blockingAwait();
        assertThat(transaction.status().blockingGet()).isEqualTo(Transaction.Status.OPEN);
        assertThat(readAll(stream)).containsExactly("before");
        transaction.commit().blockingAwait();
        awaitStatus(transaction, Transaction.Status.COMMITTED);
        transaction
                .commit()
                .onErrorComplete(ConflictException.class::isInstance)
                .blockingAwait();
        assertThat(readAll(stream)).containsExactly("before", "1", "2");
        assertThatThrownBy(() -> transaction.write("k", "3").ignoreElement().blockingAwait())
                .isInstanceOf(ClosedException.class);
    }

    /** An application would respond to an abort by writing the events again. */
    @Test
    void doesNotReportExpiredOutcomeAsAbort() {
        Transaction<String> transaction =
                client.writer(stream("a", 1), Serializers.utf8()).begin().blockingGet();
        transaction.commit().blockingAwait();
        awaitStatus(transaction, Transaction.Status.COMMITTED);
        server.advanceClock(Duration.ofDays(2));
        eventually(() -> transaction.status().onErrorComplete().isEmpty().blockingGet());
        assertThatThrownBy(() -> transaction.commit().blockingAwait()).isInstanceOf(NotFoundException.class);
    }

    @Test
    void discardsEventsOnAbort() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.writeAll(Flowable.just("1", "2"), event -> "k").blockingAwait();
        transaction.abort().blockingAwait();
        awaitStatus(transaction, Transaction.Status.ABORTED);
        assertThat(readAll(stream)).isEmpty();
        assertThatThrownBy(() -> transaction.commit().blockingAwait()).isInstanceOf(ConflictException.class);
        assertThatThrownBy(() -> transaction.write("3").ignoreElement().blockingAwait())
                .isInstanceOf(ConflictException.class);
    }

    @Test
    void failsWritesAfterExternalAbort() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.write("k", "1").ignoreElement().blockingAwait();
        Transaction<String> other = writer.resume(transaction.id()).blockingGet();
        other.abort().blockingAwait();
        awaitStatus(other, Transaction.Status.ABORTED);
        assertThatThrownBy(() -> transaction.write("k", "2").ignoreElement().blockingAwait())
                .isInstanceOf(ConflictException.class);
        assertThatThrownBy(() -> transaction.commit().blockingAwait()).isInstanceOf(ConflictException.class);
    }

    @Test
    void resumesTransactionInAnotherWriterAfterScaling() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.write("k", "1").ignoreElement().blockingAwait();
        admin.scale(stream, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                .blockingAwait();
        writer.write("k", "between").ignoreElement().blockingAwait();
        Transaction<String> resumed = client.writer(stream, Serializers.utf8())
                .resume(transaction.id())
                .blockingGet();
        resumed.write("k", "2").ignoreElement().blockingAwait();
        resumed.commit().blockingAwait();
        awaitStatus(resumed, Transaction.Status.COMMITTED);
        assertThat(readAll(stream))
                .containsExactlyInAnyOrder("between", "1", "2")
                .containsSubsequence("1", "2");
        assertThatThrownBy(() -> writer.resume(new UUID(0, 77)).ignoreElement().blockingAwait())
                .isInstanceOf(NotFoundException.class);
    }

    /** The server returns 500 transactions per page. */
    @Test
    void listsOpenTransactionsOldestFirst() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        List<UUID> ids = Flowable.range(0, MORE_THAN_A_PAGE)
                .concatMapSingle(i -> writer.begin())
                .map(Transaction::id)
                .toList()
                .blockingGet();
        List<OpenTransaction> open = client.transactions(stream).open().toList().blockingGet();
        assertThat(open).extracting(OpenTransaction::id).containsExactlyElementsOf(ids);
        assertThat(open).allSatisfy(transaction -> {
            assertThat(transaction.isPrepared()).isFalse();
            assertThat(transaction.lease()).isPresent();
        });
        Transaction<String> oldest = writer.resume(ids.get(0)).blockingGet();
        oldest.abort().blockingAwait();
        awaitStatus(oldest, Transaction.Status.ABORTED);
        assertThat(client.transactions(stream)
                        .open()
                        .map(OpenTransaction::id)
                        .toList()
                        .blockingGet())
                .doesNotContain(ids.get(0))
                .hasSize(MORE_THAN_A_PAGE - 1);
    }

    @Test
    void renewsLeaseOfOpenTransaction() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(
                stream, Serializers.utf8(), WriterOptions.defaults().withLease(Duration.ofSeconds(10)));
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.write("k", "1").delay(15, TimeUnit.SECONDS).ignoreElement().blockingAwait();
        transaction.commit().blockingAwait();
        awaitStatus(transaction, Transaction.Status.COMMITTED);
        assertThat(readAll(stream)).containsExactly("1");
    }

    @Test
    void writesPublisherAtomically() {
        StreamName stream = stream("a", 3);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.writeAtomically(Flowable.range(0, 1000)
                        .map(i -> i % 10 + "/" + i)
                        .map(e -> StreamRecord.of(e).withKey(e.substring(0, 1))))
                .blockingAwait();
        awaitCount(stream, 1000);
        assertOrder(readAll(stream), 10, 1000);
        IllegalStateException failure = new IllegalStateException("mine");
        assertThatThrownBy(() -> writer.writeAtomically(Flowable.just("lost")
                                .concatWith(Flowable.error(failure))
                                .map(e -> StreamRecord.of(e).withKey("k")))
                        .blockingAwait())
                .isSameAs(failure);
        assertThatThrownBy(() -> client.writer(stream, Serializers.bytes())
                        .writeAtomically(Flowable.just(new byte[(8 << 20) + 1])
                                .map(e -> StreamRecord.of(e).withKey("k")))
                        .blockingAwait())
                .isInstanceOf(IllegalArgumentException.class);
        writer.writeAtomically(
                        Flowable.just("0/1000").map(e -> StreamRecord.of(e).withKey(e.substring(0, 1))))
                .blockingAwait();
        awaitCount(stream, 1001);
        assertOrder(readAll(stream), 10, 1001);
    }

    /** All commit responses are dropped until the call times out, so the client must query the outcome. */
    @Test
    void writesOnceAfterLostCommitResponse() {
        StreamName stream = stream("a", 1);
        try (FaultyControllerProxy lossy =
                        FaultyControllerProxy.droppingResponses(server.controller(), "commitTransaction");
                HeadraceClient other = HeadraceClient.connect(
                        ClientOptions.of(lossy.address()).withDeadline(Duration.ofSeconds(10)))) {
            other.writer(stream, Serializers.utf8())
                    .writeAtomically(
                            Flowable.just("1", "2").map(e -> StreamRecord.of(e).withKey("k")))
                    .blockingAwait();
            assertThat(lossy.droppedResponses()).isPositive();
        }
        awaitCount(stream, 2);
        assertThat(readAll(stream)).containsExactly("1", "2");
    }

    @Test
    void abortsTransactionOnDispose() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.begin().subscribe().dispose();
        awaitAborted(stream, 1);
        PublishProcessor<String> events = PublishProcessor.create();
        var writing = writer.writeAtomically(events.map(e -> StreamRecord.of(e).withKey("k")))
                .subscribe();
        Flowable.interval(20, TimeUnit.MILLISECONDS)
                .filter(i -> events.hasSubscribers())
                .firstOrError()
                .ignoreElement()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingAwait();
        events.onNext("lost");
        writing.dispose();
        awaitAborted(stream, 2);
        assertThat(readAll(stream)).isEmpty();
    }

    private void awaitAborted(StreamName stream, int number) {
        admin.completedTransactions(stream)
                .repeatWhen(again -> again.delay(50, TimeUnit.MILLISECONDS))
                .takeUntil(completed -> completed.size() == number)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingForEach(completed ->
                        assertThat(completed.values()).allMatch(status -> status == Transaction.Status.ABORTED));
    }

    /** Waits for committed events, which become visible asynchronously. */
    private void awaitCount(StreamName stream, int events) {
        client.reader(stream, Serializers.utf8())
                .events()
                .take(events)
                .ignoreElements()
                .blockingAwait();
    }

    private static void awaitStatus(Transaction<String> transaction, Transaction.Status expected) {
        transaction
                .status()
                .repeatWhen(again -> again.delay(50, TimeUnit.MILLISECONDS))
                .takeUntil(status -> status == expected)
                .ignoreElements()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingAwait();
    }
}
