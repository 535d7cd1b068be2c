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
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.admin.StreamTransactions;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class PreparedTransactionTest extends ClientTest {

    private Transaction<String> begin(StreamName stream, String event) {
        EventWriter<String> writer = client.writer(
                stream, Serializers.utf8(), WriterOptions.defaults().withLease(Duration.ofSeconds(10)));
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.write("k", event).ignoreElement().blockingAwait();
        return transaction;
    }

    private UUID writeAndPrepare(StreamName stream, String event, String owner, long number) {
        Transaction<String> transaction = begin(stream, event);
        transaction.prepare(owner, number).blockingAwait();
        return transaction.id();
    }

    /** The transactions have a ten-second lease that is not renewed. */
    @Test
    @Tag("long")
    void retainsPreparedTransactionsBeyondLease() {
        StreamName stream = stream("a", 2);
        Transaction<String> first = begin(stream, "1");
        first.prepare("job", 4).blockingAwait();
        assertThatThrownBy(() -> first.write("k", "late").ignoreElement().blockingAwait())
                .isInstanceOf(ClosedException.class);
        UUID second = writeAndPrepare(stream, "2", "job", 4);
        UUID other = writeAndPrepare(stream, "3", "other", 4);
        Transaction<String> expiring = begin(stream, "4");
        expiring.release().blockingAwait();
        StreamTransactions transactions = client.transactions(stream);
        transactions
                .open()
                .map(OpenTransaction::id)
                .toList()
                .repeatWhen(again -> again.delay(200, TimeUnit.MILLISECONDS))
                .takeUntil(open -> !open.contains(expiring.id()))
                .ignoreElements()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingAwait();
        List<OpenTransaction> open = transactions.open().toList().blockingGet();
        assertThat(open).extracting(OpenTransaction::id).containsExactly(first.id(), second, other);
        assertThat(open.get(0)).satisfies(transaction -> {
            assertThat(transaction.isPrepared()).isTrue();
            assertThat(transaction.owner()).contains("job");
            assertThat(transaction.number()).isEqualTo(4);
            assertThat(transaction.lease()).isEmpty();
            assertThat(transaction.age()).isGreaterThan(Duration.ofSeconds(5));
        });
        assertThat(transactions.commitAll(List.of(second, first.id()), "job", 4).blockingGet())
                .isTrue();
        eventually(() -> readAll(stream).equals(List.of("2", "1")));
        transactions.abortAll("other").blockingAwait();
        eventually(() -> transactions.open().isEmpty().blockingGet());
        assertThat(readAll(stream)).containsExactly("2", "1");
    }

    @Test
    void ignoresDuplicateCommitNumber() {
        StreamName stream = stream("a", 1);
        StreamTransactions transactions = client.transactions(stream);
        UUID first = writeAndPrepare(stream, "1", "job", 1);
        UUID again = writeAndPrepare(stream, "again", "job", 1);
        assertThat(transactions.commitAll(List.of(first), "job", 1).blockingGet())
                .isTrue();
        assertThat(transactions.commitAll(List.of(again), "job", 1).blockingGet())
                .isFalse();
        transactions.abort(again).blockingAwait();
        assertThatThrownBy(
                        () -> transactions.commitAll(List.of(again), "job", 2).blockingGet())
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining(again + " was aborted");
        assertThatThrownBy(() -> client.transactions(new StreamName(scope, "none"))
                        .commitAll(List.of(again), "job", 2)
                        .blockingGet())
                .isInstanceOf(NotFoundException.class);
        eventually(() -> readAll(stream).equals(List.of("1")));
    }

    /** The commit times out, and the application retries with a new transaction that contains the same events. */
    @Test
    void doesNotCommitTwiceAfterLostResponse() {
        StreamName stream = stream("a", 1);
        UUID first = writeAndPrepare(stream, "1", "job", 1);
        try (FaultyControllerProxy lossy =
                        FaultyControllerProxy.droppingResponses(server.controller(), "commitTransactions");
                HeadraceClient other =
                        HeadraceClient.connect(ClientOptions.of(lossy.address()).withDeadline(Duration.ofSeconds(3)))) {
            StreamTransactions transactions = other.transactions(stream);
            assertThatThrownBy(() -> transactions
                            .commitAll(List.of(first), "job", 1)
                            .ignoreElement()
                            .blockingAwait())
                    .hasMessageContaining("commitTransactions");
            assertThat(lossy.droppedResponses()).isPositive();
        }
        UUID again = writeAndPrepare(stream, "1", "job", 1);
        assertThat(client.transactions(stream)
                        .commitAll(List.of(again), "job", 1)
                        .blockingGet())
                .isFalse();
        client.transactions(stream).abortAll("job").blockingAwait();
        eventually(() -> client.transactions(stream).open().isEmpty().blockingGet());
        assertThat(readAll(stream)).containsExactly("1");
    }

    @Test
    void rejectsSealingStreamWithPreparedTransactions() {
        StreamName stream = stream("a", 1);
        UUID transaction = writeAndPrepare(stream, "1", "job", 1);
        assertThatThrownBy(() -> admin.sealStream(stream).blockingAwait())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining(transaction.toString());
        assertThatThrownBy(() ->
                        admin.deleteScopeRecursively(scope).ignoreElement().blockingAwait())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining(transaction.toString());
        client.transactions(stream).abortAll("job").blockingAwait();
        admin.sealStream(stream).blockingAwait();
    }

    /** Applications rely on this error to fall back to leases. */
    @Test
    void reportsPrepareAsUnsupportedOnOlderServer() {
        StreamName stream = stream("a", 1);
        try (FaultyControllerProxy older =
                        FaultyControllerProxy.withoutMethod(server.controller(), "prepareTransaction");
                HeadraceClient other = HeadraceClient.connect(older.address())) {
            Transaction<String> transaction =
                    other.writer(stream, Serializers.utf8()).begin().blockingGet();
            transaction.write("k", "1").ignoreElement().blockingAwait();
            assertThatThrownBy(() -> transaction.prepare("job", 1).blockingAwait())
                    .isInstanceOf(RejectedException.class)
                    .hasCauseInstanceOf(UnsupportedOperationException.class);
            transaction.commit().blockingAwait();
        }
        eventually(() -> readAll(stream).equals(List.of("1")));
    }
}
