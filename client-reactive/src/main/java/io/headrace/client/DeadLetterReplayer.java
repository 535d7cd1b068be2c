/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes the letters of one replay. Each write starts after the previous letter has been acknowledged, so a failure
 * leaves no written letter beyond the group's position. Thread-safe.
 */
final class DeadLetterReplayer {

    private record Target(EventWriter<byte[]> writer, StreamFormat format) {}

    private final LoopResources resources;
    private final StreamName source;
    private final ReplayOptions options;
    private final Map<StreamName, Target> targets = new ConcurrentHashMap<>();
    private final AtomicLong replayed = new AtomicLong();
    private final AtomicLong skipped = new AtomicLong();

    DeadLetterReplayer(LoopResources resources, StreamName source, ReplayOptions options) {
        this.resources = resources;
        this.source = source;
        this.options = options;
    }

    /** Replays the deliveries until they end or the limit is reached. */
    Completable replay(Flowable<Delivery<byte[]>> deliveries) {
        return deliveries
                .concatMapSingle(delivery -> replay(delivery.event()).toSingle(delivery::ack), 1)
                .takeWhile(isAccepted -> !isAtLimit())
                .ignoreElements();
    }

    private Completable replay(Event<byte[]> event) {
        Optional<StreamName> target =
                DeadLetter.of(event).flatMap(letter -> options.target().or(() -> origin(letter)));
        if (target.isPresent()) {
            return options.authorizer().apply(target.get()).andThen(write(event, target.get()));
        }
        if (options.skipInvalid()) {
            return Completable.fromRunnable(skipped::incrementAndGet);
        }
        return Completable.error(new ProcessingException(
                event.pointer(),
                "is not a dead letter, because its " + DeadLetter.HEADER_PREFIX + "* headers are missing or invalid; "
                        + progress() + "; replay again with the option to skip invalid events",
                null));
    }

    /** The header is untrusted, so it must not direct a write to an internal stream. */
    private Optional<StreamName> origin(DeadLetter letter) {
        return SegmentName.parse(letter.origin().segment())
                .filter(segment -> Names.isUserName(segment.scope()) && Names.isUserName(segment.stream()))
                .map(segment -> new StreamName(segment.scope(), segment.stream()))
                .filter(stream -> !stream.equals(source));
    }

    private Completable write(Event<byte[]> event, StreamName stream) {
        return Single.defer(() -> target(stream))
                .flatMap(target -> target.writer.writeRecord(restore(event, target.format)))
                .doOnSuccess(pointer -> replayed.incrementAndGet())
                .ignoreElement()
                .onErrorResumeNext(cause -> Completable.error(
                        cause instanceof UnavailableException
                                ? cause
                                : new ProcessingException(
                                        event.pointer(),
                                        "could not be replayed to " + stream + ": " + cause.getMessage() + "; "
                                                + progress() + "; fix the cause, or replay to another stream",
                                        cause)));
    }

    private String progress() {
        return "the replay stopped there after writing " + replayed.get();
    }

    private Single<Target> target(StreamName stream) {
        Target known = targets.get(stream);
        if (known != null) {
            return Single.just(known);
        }
        // Only one event is in flight, whatever its size.
        WriterOptions writing = WriterOptions.defaults().withMaxBytesInFlight(Integer.MAX_VALUE);
        return new Administration(resources)
                .configuration(stream)
                .map(settings -> new Target(
                        new EventWriter<>(resources, stream, Serializers.bytes(), writing), settings.format()))
                .doOnSuccess(target -> targets.put(stream, target));
    }

    private static StreamRecord<byte[]> restore(Event<byte[]> letter, StreamFormat format) {
        if (format == StreamFormat.RECORDS) {
            return StreamRecord.from(letter)
                    .withHeaders(letter.headers().stream()
                            .filter(header -> !header.name().startsWith(DeadLetter.HEADER_PREFIX))
                            .toList());
        }
        StreamRecord<byte[]> record = letter.isTombstone() ? StreamRecord.tombstone() : StreamRecord.of(letter.value());
        return letter.keyBytes()
                .map(key -> {
                    byte[] bytes = new byte[key.remaining()];
                    key.get(bytes);
                    return record.withKey(bytes);
                })
                .orElse(record);
    }

    boolean isAtLimit() {
        return replayed.get() + skipped.get() >= options.limit();
    }

    DeadLetterStream.ReplayResult result() {
        return new DeadLetterStream.ReplayResult(replayed.get(), skipped.get(), !isAtLimit());
    }

    /** Releases the writers. Each failed write has already been reported. */
    void close() {
        for (Target target : targets.values()) {
            var unused = target.writer.close().onErrorComplete().subscribe();
        }
    }
}
