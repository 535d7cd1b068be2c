/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConflictException;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.FailurePolicy;
import io.headrace.client.Header;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes a session's dead letters. Confined to the event loop, except for {@link #close}. */
final class DeadLetterWriter implements DeliveryDispatcher.DeadLetterSink {

    private static final int MAX_ERROR_LENGTH = 2_000;

    private final ClientLoop loop;
    private final GroupConsumer.Streams streams;
    private final StreamName group;
    private volatile @Nullable EventWriter<ByteBuffer> writer;

    DeadLetterWriter(ClientLoop loop, GroupConsumer.Streams streams, StreamName group) {
        this.loop = loop;
        this.streams = streams;
        this.group = group;
    }

    /** Verifies the policy's stream, if any, so that a mistake shows at startup instead of at the first failure. */
    static Completable check(
            LoopResources resources, GroupConsumer.Streams streams, StreamName group, FailurePolicy policy) {
        if (!(policy instanceof FailurePolicy.SendToDeadLetters deadLetters)) {
            return Completable.complete();
        }
        StreamName stream = deadLetters.stream();
        String subject = "dead-letter stream " + stream;
        Completable hasRecords = streams.administration()
                .configuration(stream)
                .onErrorResumeNext(cause -> Single.error(explain(subject, cause)))
                .flatMapCompletable(
                        settings -> require(
                                settings.format() == StreamFormat.RECORDS,
                                subject
                                        + " has the format values, which cannot store the origin and error; use a stream with the format records"));
        Completable isNotRead = resources
                .loop()
                .single(() -> new GroupCalls(resources.controller()).get(group.scope(), group.name()))
                .flatMapCompletable(config -> require(
                        !config.settings().streams().containsKey(stream.toString()),
                        subject + " is read by reader group " + group
                                + ", so failed events would circulate; use another stream"));
        return hasRecords.andThen(isNotRead);
    }

    private static Throwable explain(String subject, Throwable cause) {
        if (cause instanceof NotFoundException) {
            return new NotFoundException(subject + " does not exist; create it with the format records", cause);
        }
        return cause instanceof RejectedException
                ? new RejectedException("cannot use " + subject + ": " + cause.getMessage(), cause)
                : cause;
    }

    private static Completable require(boolean condition, String message) {
        return condition ? Completable.complete() : Completable.error(new ConflictException(message));
    }

    @Override
    public Future<Void> write(StreamName stream, Event<ByteBuffer> event, int attempts, Throwable cause) {
        DeadLetter letter = new DeadLetter(event.pointer(), group.toString(), attempts, describe(cause), Instant.now());
        EventWriter<ByteBuffer> target = writer(stream);
        return loop.toFuture(withValue(event).flatMap(complete -> {
                    List<Header> headers = new ArrayList<>(complete.headers());
                    headers.addAll(letter.headers());
                    return target.writeRecord(StreamRecord.from(complete).withHeaders(headers));
                }))
                .mapEmpty();
    }

    private EventWriter<ByteBuffer> writer(StreamName stream) {
        EventWriter<ByteBuffer> existing = writer;
        if (existing == null) {
            // The consumer's own limits bound the pending events.
            existing = streams.writer(
                    stream, GroupConsumer.RAW, WriterOptions.defaults().withMaxBytesInFlight(Integer.MAX_VALUE));
            writer = existing;
        }
        return existing;
    }

    /** Fetches an event that was too large to be read with its value. */
    private Single<Event<ByteBuffer>> withValue(Event<ByteBuffer> event) {
        if (event.hasValue() || event.isTombstone()) {
            return Single.just(event);
        }
        SegmentName segment = SegmentName.parse(event.pointer().segment()).orElseThrow();
        long offset = event.pointer().offset();
        StreamName stream = new StreamName(segment.scope(), segment.stream());
        return streams.reader(stream, GroupConsumer.RAW)
                .events(new SegmentRange(
                        stream, segment.id(), offset, offset + event.pointer().length()))
                .firstOrError();
    }

    private static String describe(Throwable error) {
        StringBuilder text = new StringBuilder(error.toString());
        for (Throwable cause = error.getCause();
                cause != null && text.length() < MAX_ERROR_LENGTH;
                cause = cause.getCause()) {
            text.append("; caused by ").append(cause);
        }
        return text.substring(0, Math.min(text.length(), MAX_ERROR_LENGTH));
    }

    /** Releases the writer. Each failed write has already been reported. */
    void close() {
        EventWriter<ByteBuffer> existing = writer;
        if (existing != null) {
            var unused = existing.close().onErrorComplete().subscribe();
        }
    }
}
