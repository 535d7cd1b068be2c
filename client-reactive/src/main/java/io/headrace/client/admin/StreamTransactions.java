/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.ConflictException;
import io.headrace.client.RejectedException;
import io.headrace.client.Transaction;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.UUID;

/**
 * Manages a stream's transactions, regardless of which client started them. Intended for coordinators that commit data
 * written by other processes, possibly much later; see {@link Transaction#prepare}. Thread-safe.
 *
 * <p>Requires a Headrace server. On other servers, every operation except {@link #abort} fails with a
 * {@link RejectedException} caused by an {@link UnsupportedOperationException}.
 *
 * <p>Not to be implemented by applications: later versions may add methods.
 */
public interface StreamTransactions {
    /** The commit number for a job that is never replayed. The stream does not record it, so it detects no duplicates. */
    long NO_NUMBER = Long.MIN_VALUE;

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
     * <p>An owner may use commit numbers in any order. The stream retains them until it is deleted, so a one-off owner
     * should use {@link #NO_NUMBER}. If an owner's numbers form 64 ranges, the server forgets the oldest gaps, and
     * committing open transactions under a number that old fails.
     *
     * <p>An owner of the form {@code name.index.attempt}, with a decimal index and eight lower-case hexadecimal digits,
     * is one attempt of a task and must not reuse a number for other transactions. Its numbers expire after a year,
     * or after 10,000 other attempts have committed. Repeating one of its commits then fails.
     *
     * @param transactions up to 10,000 transaction IDs, in the order in which their events should appear; if empty,
     *     only the commit number is recorded
     * @param owner the owner passed to {@link Transaction#prepare}
     * @param number the commit number passed to {@link Transaction#prepare}
     */
    Single<Boolean> commitAll(Collection<UUID> transactions, String owner, long number);

    /** Lists all incomplete transactions, oldest first. Completes empty if the stream does not exist. */
    Flowable<OpenTransaction> open();

    /**
     * Aborts a transaction and discards its events. Fails with {@link ConflictException} if the transaction is
     * committed or unknown.
     */
    Completable abort(UUID transaction);

    /** Aborts all transactions that an owner has prepared and not committed. */
    Completable abortAll(String owner);
}
