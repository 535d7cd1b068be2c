/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.control.TransactionCalls;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** Implements {@link StreamTransactions} on one of the client's event loops. Thread-safe. */
final class DefaultStreamTransactions implements StreamTransactions {
    private final LoopResources resources;
    private final TransactionCalls calls;
    private final StreamName stream;

    DefaultStreamTransactions(LoopResources resources, StreamName stream) {
        this.resources = resources;
        this.calls = new TransactionCalls(resources.controller());
        this.stream = stream;
    }

    @Override
    public Single<Boolean> commitAll(Collection<UUID> transactions, String owner, long number) {
        List<UUID> ids = List.copyOf(transactions);
        return resources.loop().single(() -> calls.commitAll(stream, ids, owner, number));
    }

    @Override
    public Flowable<OpenTransaction> open() {
        return Page.all(resources.loop(), 0L, after -> calls.listOpen(stream, after));
    }

    @Override
    public Completable abort(UUID transaction) {
        return resources.loop().completable(() -> calls.abort(stream, transaction));
    }

    @Override
    public Completable abortAll(String owner) {
        return resources
                .loop()
                .single(() -> calls.abortBatch(stream, owner))
                .repeat()
                .takeUntil(remaining -> remaining == 0)
                .ignoreElements();
    }
}
