/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.producer.IdempotentProducer;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.util.List;

/**
 * An idempotent writer. The application assigns consecutive sequence numbers starting at 1, and each event is stored
 * exactly once. The stream tracks each producer's last stored sequence number, so events can safely be resent after any
 * failure, including an application or server restart. A single event is stored only after all preceding events, regardless
 * of routing key, so the stored sequence never has gaps.
 *
 * <p>This ordering limits throughput: consecutive events that route to different segments are sent sequentially instead
 * of being batched. Events without routing keys are batched. {@link #writeBatch} keeps only the order within
 * each key, and does not have this limit.
 *
 * <p>Each producer has one active writer. A new writer fences the previous one, whose writes then fail with
 * {@link ConflictException}. Any {@link HeadraceException} other than {@link OutOfSequenceException} and
 * {@link OverloadedException} is fatal to the writer; create a new writer to determine which events were stored.
 * Thread-safe; the write order is the subscription order.
 *
 * <p>If the stream is deleted, writes fail with {@link NotFoundException}, even for events that were already stored. If
 * the stream is recreated, a new writer starts at 1. In a scope with {@link ScopeConfiguration#createOnAppend}, a
 * new writer's first call creates a missing stream. This includes {@link #last}, which stores the writer's claim.
 */
public final class NumberedWriter<T> {
    /** The maximum sequence number. Integers up to this value are represented exactly by all JSON implementations. */
    public static final long MAX_SEQUENCE = (1L << 53) - 1;

    private final LoopResources resources;
    private final Serializer<T> serializer;
    private final IdempotentProducer writer;

    NumberedWriter(
            LoopResources resources,
            StreamName stream,
            String producer,
            Serializer<T> serializer,
            WriterOptions options) {
        if (!Names.isUserName(producer) && !Names.isEphemeralProducer(producer)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(producer, "producer"));
        }
        this.resources = resources;
        this.serializer = serializer;
        this.writer = new IdempotentProducer(resources, stream, producer, options);
    }

    /**
     * Fences this producer's other writers and emits the last stored sequence number, or 0 if no event has been stored.
     * Fails with {@link OutOfSequenceException} while an interrupted {@link #writeBatch} must be resent, starting after
     * {@link OutOfSequenceException#last}.
     */
    public Single<Long> last() {
        return resources.loop().single(writer::lastSequence);
    }

    /**
     * Writes an event. Once the event is durable, emits a result that shows whether it was a duplicate. Fails with
     * {@link OutOfSequenceException} if a sequence number was skipped. The event is serialized on subscription.
     *
     * @param sequence the previous event's sequence number plus one, from 1 to {@link #MAX_SEQUENCE}
     */
    public Single<WriteResult> write(long sequence, String routingKey, T event) {
        return resources
                .loop()
                .single(
                        () -> StreamRecord.of(serializer.serialize(event)).withKey(routingKey),
                        serialized -> writer.write(sequence, serialized));
    }

    /**
     * Writes an event without a routing key. These events are also stored in sequence order; see
     * {@link #write(long, String, Object)}.
     */
    public Single<WriteResult> write(long sequence, T event) {
        return resources
                .loop()
                .single(
                        () -> StreamRecord.of(serializer.serialize(event)),
                        serialized -> writer.write(sequence, serialized));
    }

    /**
     * Writes a record; see {@link #write(long, String, Object)}. If the stream's format cannot store it, this fails with
     * {@link IllegalArgumentException}, the sequence number is not used, and the writer remains usable.
     */
    public Single<WriteResult> write(long sequence, StreamRecord<T> record) {
        return resources
                .loop()
                .single(
                        () -> PendingEvent.serialize(record, serializer),
                        serialized -> writer.write(sequence, serialized));
    }

    /**
     * Writes records with consecutive sequence numbers, to all segments in parallel. Records with the same key keep their
     * order, as do records without a key. Once they and all earlier events are durable, emits a result for each
     * record. If one record is invalid, none is written; see {@link #write(long, StreamRecord)}.
     *
     * <p>After a failure, a record may be stored although an earlier one with another key is not. <b>Resend all
     * unacknowledged records with the same numbers and keys</b>, in batches of any size. An application that cannot
     * reproduce them must use a new producer name.
     *
     * @param sequence the sequence number of the first record
     */
    public Single<List<WriteResult>> writeBatch(long sequence, List<StreamRecord<T>> records) {
        List<StreamRecord<T>> batch = List.copyOf(records);
        return resources
                .loop()
                .single(
                        () -> batch.stream()
                                .map(record -> PendingEvent.serialize(record, serializer))
                                .toList(),
                        serialized -> writer.writeBatch(sequence, serialized));
    }

    /** Emits the format of the stream. Like {@link #last}, it opens the writer, after which it needs no call to the server. */
    public Single<StreamFormat> format() {
        return resources.loop().single(writer::format);
    }

    /** Returns the number of segments that events were last routed to, or 0 before the first. Each takes some memory. */
    public int segmentCount() {
        return writer.segmentCount();
    }

    /**
     * Closes the writer. Completes when all previous events are durable and the stream has recorded the last sequence
     * number. Fails if the writer has already failed.
     */
    public Completable close() {
        return resources.loop().completable(writer::close);
    }
}
