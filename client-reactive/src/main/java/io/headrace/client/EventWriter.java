/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.revision.ConditionalEventWriter;
import io.headrace.client.internal.write.BatchWrite;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.client.internal.write.SingleWrite;
import io.headrace.client.internal.write.StreamWriter;
import io.headrace.client.internal.write.TransactionWriter;
import io.headrace.client.internal.write.WriteSubscriber;
import io.headrace.client.internal.write.WriterIdentity;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/**
 * Writes events to a stream. Each event is stored exactly once, and events with the same routing key are stored in
 * write order, even across connection losses, server restarts and scaling. Thread-safe; the write order is the
 * subscription order.
 *
 * <p>Events are sent immediately, with no linger time. Events written while others are in flight are batched. An event
 * larger than 8 MiB is sent separately and delays subsequent events for the same segment.
 *
 * <p>A stream with the format {@link StreamFormat#RECORDS} also stores each event's routing key and the writer's time.
 *
 * <p>Writes fail with {@link NotFoundException} if the stream does not exist, or with {@link SealedException} if it is
 * sealed. After an error that is not {@linkplain HeadraceException#isRetryable retryable}, all further writes fail with
 * that error.
 *
 * <p>In a scope with {@link ScopeConfiguration#createOnAppend}, a write or a new transaction creates a missing stream, and the
 * writer continues in a recreated stream of the same format. If a permission or limit prevents the creation, writes fail
 * with {@link RejectedException}.
 *
 * <p><b>Outages.</b> If an event is not durable within {@link WriterOptions#deadline}, all pending writes fail with
 * {@link UnavailableException}, and the writer remains usable:
 *
 * <ul>
 *   <li>A failed event may have been stored, or may still be, but never after a later event with the same key. Writing
 *       it again may store it twice.
 *   <li>Writes that are subscribed after the failure are independent of the failed ones, and may succeed. A
 *       {@link #writeAll} call never continues after a failed event. To rule out gaps between single writes, wait for
 *       each result or set {@link WriterOptions#stopOnFailure}.
 *   <li>{@link #close} reports the failure, even if later writes succeeded.
 * </ul>
 *
 * <p>If the outcome of an event larger than 8 MiB is unknown, the writer cannot guarantee this order. Further writes
 * then fail with {@link ClosedException}, as they do with {@code stopOnFailure}.
 */
public final class EventWriter<T> {
    /** The two kinds of writes can be in flight at the same time, so they cannot share an identity. */
    record Identities(WriterIdentity unconditional, WriterIdentity conditional) {
        static Identities create() {
            return new Identities(new WriterIdentity(), new WriterIdentity());
        }
    }

    private final LoopResources resources;
    private final StreamName stream;
    private final WriterOptions options;
    private final StreamWriter writer;
    private final ConditionalEventWriter conditional;
    private final Serializer<T> serializer;

    EventWriter(LoopResources resources, StreamName stream, Serializer<T> serializer, WriterOptions options) {
        this(resources, stream, serializer, options, Identities.create());
    }

    EventWriter(
            LoopResources resources,
            StreamName stream,
            Serializer<T> serializer,
            WriterOptions options,
            Identities identities) {
        this.resources = resources;
        this.stream = stream;
        this.options = options;
        this.writer = new StreamWriter(resources, stream, options, identities.unconditional());
        this.conditional = new ConditionalEventWriter(resources, stream, options, identities.conditional());
        this.serializer = serializer;
    }

    /**
     * Writes an event to an arbitrary segment and emits the result once it is durable. Otherwise behaves like
     * {@link #write(String, Object)}.
     */
    public Single<WriteResult> write(T event) {
        return SingleWrite.of(writer, null, event, serializer);
    }

    /**
     * Writes an event after all previous events with the same routing key, and emits the result once it is durable. Every
     * subscription writes the event again, serializing it on the subscribing thread. Fails with
     * {@link OverloadedException} if {@link WriterOptions#maxBytesInFlight} would be exceeded.
     */
    public Single<WriteResult> write(String routingKey, T event) {
        return SingleWrite.of(writer, routingKey, event, serializer);
    }

    /**
     * Writes a record, using its key as the routing key. Fails with {@link IllegalArgumentException} if the stream's format
     * cannot store the record; the writer remains usable. Otherwise behaves like {@link #write(String, Object)}.
     */
    public Single<WriteResult> write(StreamRecord<T> record) {
        return SingleWrite.of(writer, record, serializer);
    }

    /**
     * Writes several records and emits their results, in the same order, once all are durable. The batch is not atomic:
     * after a failure some records may be stored, but none that follow a rejected one. It counts as one write for
     * {@link WriterOptions#maxBytesInFlight}. Otherwise behaves like {@link #write(StreamRecord)}.
     */
    public Single<List<WriteResult>> writeBatch(List<StreamRecord<T>> records) {
        return BatchWrite.of(writer, List.copyOf(records), serializer);
    }

    /**
     * Writes records atomically if a one-segment stream ends at the expected position, and emits the position after them.
     * Fails with {@link PositionConflictException} if it ends elsewhere, was recreated or has lost events before that position, and with
     * {@link RejectedException} if it has several segments. This method never creates the stream, and its failures do not affect other writes.
     *
     * <p>A lost connection causes neither a duplicate nor a false conflict. After {@link ClientOptions#deadline}, the write
     * fails with {@link UnavailableException} and may have been stored; read from {@code expected} to find out.
     *
     * <p>Conditional writes run one at a time, and up to 1,000 can wait. They are not traced, and are not ordered with
     * unconditional writes that are still in flight.
     *
     * @param expected the result of an earlier conditional write or of {@link Administration#tail}, or a reader's position
     * @param records at least one record, and at most 8 MiB including metadata and 8 bytes per record
     */
    public Single<StreamCut> writeAt(StreamCut expected, List<StreamRecord<T>> records) {
        return writeConditionally(Objects.requireNonNull(expected, "expected"), records);
    }

    /**
     * Like {@link #writeAt}, but expects a new stream: one that has never been written to or scaled. Creates the stream if it is
     * missing and its scope has {@link ScopeConfiguration#createOnAppend}.
     */
    public Single<StreamCut> writeFirst(List<StreamRecord<T>> records) {
        return writeConditionally(null, records);
    }

    private Single<StreamCut> writeConditionally(@Nullable StreamCut expected, List<StreamRecord<T>> records) {
        List<StreamRecord<T>> batch = List.copyOf(records);
        return resources
                .loop()
                .single(
                        () -> batch.stream()
                                .map(record -> PendingEvent.serialize(record, serializer))
                                .toList(),
                        serialized -> conditional.write(expected, serialized));
    }

    /**
     * Writes all records from a publisher; see {@link #writeAll(Publisher, Function)}. If a record is rejected, none of the
     * subsequent ones are written.
     */
    public Completable writeAll(Publisher<StreamRecord<T>> records) {
        return WriteSubscriber.<StreamRecord<T>>of(
                records, (record, outcome) -> PendingEvent.of(record, serializer, outcome), writer);
    }

    /**
     * Writes all events from a publisher, with backpressure. Completes when they are durable. An error from the
     * publisher is propagated once all preceding events are durable.
     *
     * <p>Demand may be signalled on the subscribing thread, on the publisher's threads or on an event loop, so the
     * publisher must not block. If it reads from a file or a blocking queue, use {@code subscribeOn} with an I/O
     * scheduler.
     *
     * @param routingKey extracts the routing key from an event
     */
    public Completable writeAll(Publisher<? extends T> events, Function<? super T, String> routingKey) {
        return WriteSubscriber.of(events, routingKey, serializer, writer);
    }

    /**
     * Returns how many of this writer's events have become durable, excluding transactions and conditional writes.
     * After a failure this is a lower bound, and the durable events are not necessarily the first ones.
     */
    public long durableCount() {
        return writer.durableCount();
    }

    /** Returns the number of segments that unconditional writes are routed to, or 0 before the first. Each takes some memory. */
    public int segmentCount() {
        return writer.segmentCount();
    }

    /** Begins a transaction: readers see all of its events or none. */
    public Single<Transaction<T>> begin() {
        return TransactionWriter.begin(resources, stream, options)
                .map(transaction -> new Transaction<>(transaction, serializer));
    }

    /**
     * Resumes a transaction that was started elsewhere on this stream, and starts renewing its lease. Fails with
     * {@link NotFoundException} if the transaction is unknown.
     */
    public Single<Transaction<T>> resume(UUID transaction) {
        return TransactionWriter.resume(resources, stream, transaction, options)
                .map(resumed -> new Transaction<>(resumed, serializer));
    }

    /**
     * Writes all events from a finite publisher atomically. No events become visible if the publisher or a write fails,
     * or if the subscription is disposed while writing. Completes once the events are guaranteed to become visible.
     *
     * <p>If the controller is unreachable for both the commit and the subsequent abort, the outcome is unknown: the
     * operation fails with {@link UnavailableException}, but the events may have been committed. Repeating the call can then
     * duplicate them; a {@link NumberedWriter} cannot.
     */
    public Completable writeAtomically(Publisher<StreamRecord<T>> records) {
        return begin().flatMapCompletable(transaction -> transaction
                .writeAll(records)
                .andThen(transaction.commit())
                .onErrorResumeNext(cause -> abortUnlessCommitted(transaction)
                        .flatMapCompletable(
                                isCommitted -> isCommitted ? Completable.complete() : Completable.error(cause)))
                // Also runs on disposal: the caller has no handle to the transaction, so its lease would be renewed
                // indefinitely.
                .doFinally(transaction::abandon));
    }

    /** Aborts a failed transaction. Emits true if it was in fact committed and only the commit response was lost. */
    private static Single<Boolean> abortUnlessCommitted(Transaction<?> failed) {
        return failed.abort()
                .toSingleDefault(Transaction.Status.ABORTING)
                .onErrorResumeNext(error -> error instanceof ConflictException ? failed.status() : Single.error(error))
                .map(status -> status == Transaction.Status.COMMITTING || status == Transaction.Status.COMMITTED)
                .onErrorReturnItem(false);
    }

    /**
     * Declares that subsequent events will not be older than {@code time}. The server derives watermarks from these
     * timestamps, with millisecond precision. A writer's timestamps must not decrease, and its previous events should
     * already be durable.
     *
     * <p>After a restart with the same {@link WriterOptions#name}, this fails with {@link ConflictException} until the
     * new writer has written to every segment that the previous writer used.
     */
    public Completable noteTime(Instant time) {
        return writer.noteTime(time.toEpochMilli());
    }

    /**
     * Closes the writer. Completes when all previous events are durable, or fails if an unconditional write failed. Subsequent
     * writes fail with {@link ClosedException}.
     */
    public Completable close() {
        return Completable.mergeArrayDelayError(
                resources.loop().completable(conditional::close).onErrorComplete(), writer.close());
    }
}
