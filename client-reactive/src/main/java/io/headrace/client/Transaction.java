/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.client.internal.write.SingleWrite;
import io.headrace.client.internal.write.TransactionWriter;
import io.headrace.client.internal.write.WriteSubscriber;
import io.headrace.codecs.name.RoutingKeyHash;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.time.Instant;
import java.util.UUID;
import java.util.function.Function;
import org.reactivestreams.Publisher;

/**
 * A set of events that is written atomically. The events are invisible until the commit, and then appear in each
 * segment as one contiguous block, in write order. This object renews the lease while the transaction is open; if the
 * process exits, the transaction is aborted when the lease expires.
 *
 * <p>Events are limited to 8 MiB, including any key and headers; larger writes fail with {@link IllegalArgumentException}. Thread-safe.
 */
public final class Transaction<T> {

    /** The lifecycle state of a transaction. */
    public enum Status {
        OPEN,
        /** The decision to commit is final, but readers may not see the events yet. */
        COMMITTING,
        COMMITTED,
        /** The decision to abort is final, and the events will never become visible. */
        ABORTING,
        ABORTED
    }

    private final TransactionWriter writer;
    private final Serializer<T> serializer;
    private final double keylessPosition;

    Transaction(TransactionWriter writer, Serializer<T> serializer) {
        this.writer = writer;
        this.serializer = serializer;
        this.keylessPosition = RoutingKeyHash.position(writer.id().toString());
    }

    /** Returns the transaction ID, which is unique within the stream; see {@link EventWriter#resume}. */
    public UUID id() {
        return writer.id();
    }

    /** Returns the number of segments that events are routed to. Each takes some memory. */
    public int segmentCount() {
        return writer.segmentCount();
    }

    /**
     * Adds an event without a key. Such events are routed by the transaction ID, so they keep their order. Emits the
     * result once the event is durably stored in the transaction.
     */
    public Single<WriteResult> write(T event) {
        return Single.defer(() -> write(StreamRecord.of(event)));
    }

    /**
     * Adds an event after this transaction's previous events with the same routing key. Emits the result once the event is
     * durably stored in the transaction. Fails with {@link ConflictException} if the transaction was aborted.
     */
    public Single<WriteResult> write(String routingKey, T event) {
        return SingleWrite.unlocated(
                writer.events(), callback -> PendingEvent.of(routingKey, serializer.serialize(event), callback));
    }

    /**
     * Adds all events from a publisher, with backpressure. Completes when they are durably stored in the transaction.
     * The publisher must not block the event loop; see {@link EventWriter#writeAll}.
     */
    public Completable writeAll(Publisher<? extends T> events, Function<? super T, String> routingKey) {
        return WriteSubscriber.of(events, routingKey, serializer, writer.events());
    }

    /**
     * Adds a record, and emits the result once it is durably stored in the transaction; see {@link EventWriter#write(StreamRecord)}.
     * Records without a key are routed by the transaction ID.
     */
    public Single<WriteResult> write(StreamRecord<T> record) {
        return SingleWrite.unlocated(writer.events(), callback -> pending(record, callback));
    }

    /** Adds all records from a publisher; see {@link #writeAll(Publisher, Function)} and {@link #write(StreamRecord)}. */
    public Completable writeAll(Publisher<StreamRecord<T>> records) {
        return WriteSubscriber.<StreamRecord<T>>of(records, this::pending, writer.events());
    }

    private PendingEvent pending(StreamRecord<T> record, PendingEvent.Callback callback) {
        return PendingEvent.of(PendingEvent.serialize(record, serializer), keylessPosition, callback);
    }

    /**
     * Commits the transaction once all its events are durable. Completes when the commit is guaranteed; the events
     * become visible shortly afterwards. Fails and leaves the transaction open if an event was lost. Fails with
     * {@link ConflictException} if the transaction was aborted, and with {@link NotFoundException} if the server no longer
     * retains its outcome, in which case an earlier commit may have succeeded.
     */
    public Completable commit() {
        return writer.commit(null);
    }

    /**
     * Commits the transaction and reports a writer timestamp; see {@link #commit()} and {@link EventWriter#noteTime}.
     */
    public Completable commit(Instant time) {
        return writer.commit(time.toEpochMilli());
    }

    /**
     * Prepares the transaction for a later commit, once all its events are durable. This object then rejects further
     * events, and the transaction no longer expires: it is retained indefinitely until committed or aborted. Completes
     * when the prepared state is durable. Fails and leaves the transaction open if an event was lost.
     *
     * <p>The owner uses {@link StreamTransactions#commitAll} to commit all transactions prepared with the same number.
     * {@link #commit} and {@link #abort} also work on a prepared transaction. A stream with prepared transactions
     * cannot be sealed.
     *
     * <p>Fails with {@link ConflictException} if the transaction has completed or is already prepared with a different
     * owner or number. Requires a Headrace server; otherwise this fails with a {@link RejectedException} caused by an
     * {@link UnsupportedOperationException}, and lease renewal continues.
     *
     * @param owner an identifier of 1 to 256 characters, such as a job name; must be unique within the stream
     * @param number the commit number, such as a checkpoint ID
     */
    public Completable prepare(String owner, long number) {
        return writer.prepare(owner, number, null);
    }

    /**
     * Prepares the transaction with a writer timestamp, which {@link StreamTransactions#commitAll} reports on commit.
     * See {@link #prepare(String, long)} and {@link EventWriter#noteTime}.
     */
    public Completable prepare(String owner, long number, Instant time) {
        return writer.prepare(owner, number, time.toEpochMilli());
    }

    /**
     * Aborts the transaction and discards its events. Fails with {@link ConflictException} if it is already committed.
     */
    public Completable abort() {
        return writer.abort();
    }

    /**
     * Releases the transaction so that another writer can resume it. This object rejects further events and stops
     * renewing the lease. Unless resumed, the transaction is aborted when the lease expires.
     */
    public Completable release() {
        return writer.release();
    }

    /** See {@link TransactionWriter#abandon}. */
    void abandon() {
        writer.abandon();
    }

    /**
     * Emits the current status. Fails with {@link NotFoundException} if the transaction has completed and the server no
     * longer retains its outcome.
     */
    public Single<Status> status() {
        return writer.status();
    }
}
