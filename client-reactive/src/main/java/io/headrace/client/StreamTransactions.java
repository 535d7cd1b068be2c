/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.control.TransactionCalls;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Manages a stream's transactions, regardless of which client started them. Intended for coordinators that commit data
 * written by other processes, possibly much later; see {@link Transaction#prepare}. Thread-safe.
 *
 * <p>Requires a Headrace server. On other servers, every operation except {@link #abort} fails with a
 * {@link RejectedException} caused by an {@link UnsupportedOperationException}.
 */
public final class StreamTransactions {
    private final LoopResources resources;
    private final TransactionCalls calls;
    private final StreamName stream;

    StreamTransactions(LoopResources resources, StreamName stream) {
        this.resources = resources;
        this.calls = new TransactionCalls(resources.controller());
        this.stream = stream;
    }

    /**
     * Commits prepared transactions atomically. Emits true once their events are guaranteed to become visible,
     * including when an identical call has already committed them. Emits false and commits nothing if the owner has
     * used this commit number for other transactions, or for the same transactions whose outcome has since expired. The
     * server retains outcomes for up to one day.
     *
     * <p>Fails with {@link ConflictException}, committing nothing, if any transaction is aborted, unknown, or not
     * prepared with this owner and number. The message identifies that transaction. Use {@link #open} to list the
     * remaining ones.
     *
     * <p>An owner may use commit numbers in any order. The stream retains them for one year after the owner's last
     * commit, unless more than 10,000 other owners commit in that time. If an owner's numbers have more than 64 gaps,
     * the lowest gaps are treated as committed.
     *
     * @param transactions up to 10,000 transaction IDs, in the order in which their events should appear; if empty,
     *     only the commit number is recorded
     * @param owner the owner passed to {@link Transaction#prepare}
     * @param number the commit number passed to {@link Transaction#prepare}
     */
    public Single<Boolean> commitAll(Collection<UUID> transactions, String owner, long number) {
        List<UUID> ids = List.copyOf(transactions);
        return resources.loop().single(() -> calls.commitAll(stream, ids, owner, number));
    }

    /** Lists all incomplete transactions, oldest first. Completes empty if the stream does not exist. */
    public Flowable<OpenTransaction> open() {
        return Page.all(resources.loop(), 0L, after -> calls.listOpen(stream, after));
    }

    /**
     * Aborts a transaction and discards its events. Fails with {@link ConflictException} if the transaction is
     * committed or unknown.
     */
    public Completable abort(UUID transaction) {
        return resources.loop().completable(() -> calls.abort(stream, transaction));
    }

    /** Aborts all transactions that an owner has prepared and not committed. */
    public Completable abortAll(String owner) {
        return resources
                .loop()
                .single(() -> calls.abortBatch(stream, owner))
                .repeat()
                .takeUntil(remaining -> remaining == 0)
                .ignoreElements();
    }
}
