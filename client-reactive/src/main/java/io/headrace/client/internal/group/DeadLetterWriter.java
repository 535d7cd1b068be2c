/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConflictException;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.Header;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.write.RecordEncoder;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes a session's dead letters. Confined to the event loop, except for {@link #close}. */
final class DeadLetterWriter implements FailureResolver.DeadLetterSink {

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

    /** Verifies that a dead-letter stream exists and stores records. */
    static Completable checkFormat(GroupConsumer.Streams streams, StreamName stream) {
        String subject = "dead-letter stream " + stream;
        return streams.administration()
                .configuration(stream)
                .onErrorResumeNext(cause -> Single.error(explain(subject, cause)))
                .flatMapCompletable(settings -> settings.format() == StreamFormat.RECORDS
                        ? Completable.complete()
                        : Completable.error(new ConflictException(subject + " has the format values, which cannot store"
                                + " the origin and error; use a stream with the format records")));
    }

    private static Throwable explain(String subject, Throwable cause) {
        if (cause instanceof NotFoundException) {
            return new NotFoundException(subject + " does not exist; create it with the format records", cause);
        }
        return cause instanceof RejectedException
                ? new RejectedException("cannot use " + subject + ": " + cause.getMessage(), cause)
                : cause;
    }

    @Override
    public Future<Void> write(StreamName stream, Event<ByteBuffer> event, int attempts, Throwable cause) {
        EventWriter<ByteBuffer> target = writer(stream);
        return loop.toFuture(withValue(event)
                        .flatMap(complete -> target.write(toRecord(complete, attempts, describe(cause)))))
                .mapEmpty();
    }

    /** Omits original metadata that leaves no room for the description, because a rejected dead letter blocks the group. */
    private StreamRecord<ByteBuffer> toRecord(Event<ByteBuffer> event, int attempts, String error) {
        StreamRecord<ByteBuffer> original = StreamRecord.from(event);
        StreamRecord<ByteBuffer> letter = withDescription(original, event, attempts, error);
        if (!fits(letter)) {
            letter = withDescription(
                    original.withHeaders(List.of()), event, attempts, "(the original headers were omitted) " + error);
        }
        if (!fits(letter)) {
            StreamRecord<ByteBuffer> bare =
                    original.isTombstone() ? StreamRecord.tombstone() : StreamRecord.of(original.value());
            letter = withDescription(
                    bare, event, attempts, "(the original key, timestamp and headers were omitted) " + error);
        }
        return letter;
    }

    private StreamRecord<ByteBuffer> withDescription(
            StreamRecord<ByteBuffer> record, Event<?> event, int attempts, String error) {
        List<Header> headers = new ArrayList<>(record.headers());
        String limited = error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH));
        headers.addAll(new DeadLetter(event.pointer(), group.toString(), attempts, limited, Instant.now()).headers());
        return record.withHeaders(headers);
    }

    private static boolean fits(StreamRecord<?> record) {
        try {
            return RecordEncoder.metadataBytes(record, StreamFormat.RECORDS) > 0;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private EventWriter<ByteBuffer> writer(StreamName stream) {
        EventWriter<ByteBuffer> existing = writer;
        if (existing == null) {
            // The consumer's own limits bound the pending events.
            existing = streams.writer(
                    stream,
                    GroupConsumer.RAW,
                    WriterOptions.defaults()
                            .withMaxBytesInFlight(Integer.MAX_VALUE)
                            .withCreator(StreamCreator.NEVER));
            writer = existing;
        }
        return existing;
    }

    /** Fetches an event that was too large to be read with its value. */
    private Single<Event<ByteBuffer>> withValue(Event<ByteBuffer> event) {
        if (event.hasValue() || event.isTombstone()) {
            return Single.just(event);
        }
        // Such an event has the pointer of its letter if it was replayed.
        return streams.fetch(event.pointer(), ReaderOptions.defaults())
                .map(fetched -> DeadLetter.originalOf(fetched, group.toString()).orElse(fetched));
    }

    private static String describe(Throwable error) {
        StringBuilder text = new StringBuilder(error.toString());
        for (Throwable cause = error.getCause();
                cause != null && text.length() < MAX_ERROR_LENGTH;
                cause = cause.getCause()) {
            text.append("; caused by ").append(cause);
        }
        return text.toString();
    }

    /** Releases the writer. Each failed write has already been reported. */
    void close() {
        EventWriter<ByteBuffer> existing = writer;
        if (existing != null) {
            var unused = existing.close().onErrorComplete().subscribe();
        }
    }
}
