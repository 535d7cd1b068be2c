/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.EventWriter;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.TransactionCalls;
import io.headrace.client.internal.loop.ClientLoop;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/** The transactions of an output stream on a server. Confined to the event loop. */
final class StreamOutputTransactions implements OutputTransactions {

    /** The wire value for an absent timestamp. */
    private static final long NO_TIME = Long.MIN_VALUE;

    private final ClientLoop loop;
    private final StreamName stream;
    private final TransactionCalls calls;
    private final StreamTransactions transactions;
    private final WriterOptions options = WriterOptions.defaults();
    private final EventWriter<ByteBuffer> writer;

    StreamOutputTransactions(LoopResources resources, GroupConsumer.Streams streams, StreamName stream) {
        this.loop = resources.loop();
        this.stream = stream;
        this.calls = new TransactionCalls(resources.controller());
        this.transactions = streams.transactions(stream);
        this.writer = streams.writer(stream, GroupConsumer.RAW, options);
    }

    @Override
    public Future<UUID> prepare(List<StreamRecord<ByteBuffer>> records, String owner, long number) {
        return loop.toFuture(writer.begin()
                .flatMap(transaction -> transaction
                        .writeAll(Flowable.fromIterable(records))
                        .andThen(transaction.prepare(owner, number))
                        .toSingleDefault(transaction.id())
                        // Without renewals, the lease expires. If the transaction was prepared after all, recovery
                        // aborts it.
                        .onErrorResumeNext(
                                cause -> transaction.release().onErrorComplete().andThen(Single.error(cause)))));
    }

    /** Commits without an owner's number, because the stream would retain one for every session. */
    @Override
    public Future<Void> commit(UUID transaction) {
        return calls.commit(stream, transaction, options.name(), NO_TIME);
    }

    @Override
    public Future<Void> abort(UUID transaction) {
        return calls.abort(stream, transaction);
    }

    @Override
    public Future<List<OpenTransaction>> prepared(String ownerPrefix) {
        return loop.toFuture(transactions
                .open()
                .filter(open -> open.owner()
                        .filter(owner -> owner.startsWith(ownerPrefix))
                        .isPresent())
                .toList());
    }
}
