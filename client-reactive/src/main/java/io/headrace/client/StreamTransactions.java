/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.Page;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.control.TransactionCalls;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * The transactions of a stream, whoever has begun them. For programs that commit what others have written, possibly long after
 * that: see {@link Transaction#prepare}. May be used by any thread.
 *
 * <p>Only servers of Headrace can do this. Others fail each call but {@link #abort} with a {@link RejectedException} that has an
 * {@link UnsupportedOperationException} as its cause.
 */
public final class StreamTransactions {
    private final Resources resources;
    private final TransactionCalls calls;
    private final StreamName stream;

    StreamTransactions(Resources resources, StreamName stream) {
        this.resources = resources;
        this.calls = new TransactionCalls(resources.controller());
        this.stream = stream;
    }

    /**
     * Commits prepared transactions together: all or none. Emits true when it is certain that their events will be seen, also if
     * the same call has had this effect before. Emits false, and commits nothing, if this owner has committed others under this
     * number, or the same ones so long ago that the server has forgotten their outcome, which it remembers for a day at most.
     *
     * <p>Fails with {@link ConflictException} if a transaction was aborted, is not known, or was not prepared by this owner with
     * this number; the message names it. Then none is committed. Those that are left can be found with {@link #open}.
     *
     * <p>An owner may use its numbers in any order. The stream remembers them for a year after the owner's latest commit, unless
     * more than 10,000 owners have committed since. If an owner leaves out numbers in more than 64 places, the lowest of these count as committed.
     *
     * @param transactions at most 10,000, in the order in which their events are to be seen; if there are none, only the number is
     *     noted
     */
    public Single<Boolean> commitAll(Collection<UUID> transactions, String owner, long number) {
        List<UUID> ids = List.copyOf(transactions);
        return resources.loop().single(() -> calls.commitAll(stream, ids, owner, number));
    }

    /** All transactions that have not ended, the oldest first; none if there is no such stream. */
    public Flowable<OpenTransaction> open() {
        return Page.all(resources.loop(), 0L, after -> calls.open(stream, after));
    }

    /**
     * Aborts a transaction: its events will never be seen. Fails with {@link ConflictException} if it was committed, or is not
     * known.
     */
    public Completable abort(UUID transaction) {
        return resources.loop().completable(() -> calls.abort(stream, transaction));
    }

    /** Aborts all transactions that an owner has prepared and not committed. */
    public Completable abortAll(String owner) {
        return resources
                .loop()
                .single(() -> calls.abortSome(stream, owner))
                .repeat()
                .takeUntil(left -> left == 0)
                .ignoreElements();
    }
}
