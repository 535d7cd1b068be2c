/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.util.Optional;
import java.util.UUID;

/**
 * Writes events in a transaction that the driver commits. If the executor exits before preparing it, the transaction
 * expires with its lease.
 */
final class TransactionOutput implements TaskOutput {
    private final Transaction<byte[]> transaction;
    private final String queryId;
    private final long batch;

    /** Begins a transaction. */
    TransactionOutput(HeadraceClient client, StreamName stream, String queryId, long batch) {
        this.transaction = InterruptibleCalls.await(
                client.writer(stream, Serializers.bytes()).begin());
        this.queryId = queryId;
        this.batch = batch;
    }

    @Override
    public Single<?> write(StreamRecord<byte[]> record) {
        return transaction.write(record);
    }

    @Override
    public Optional<UUID> finish() {
        InterruptibleCalls.await(
                transaction.prepare(queryId, batch).onErrorResumeNext(TransactionOutput::translateError));
        return Optional.of(transaction.id());
    }

    private static Completable translateError(Throwable cause) {
        return Completable.error(
                cause.getCause() instanceof UnsupportedOperationException
                        ? new IllegalArgumentException(
                                "server does not support prepared transactions; set \""
                                        + SparkConnectorOptions.EXACTLY_ONCE + "\" to false or upgrade the server",
                                cause)
                        : cause);
    }

    @Override
    public void abort() {
        var unused = transaction.abort().onErrorComplete().subscribe();
    }
}
