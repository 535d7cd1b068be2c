/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.Replay;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Passes the letters of one replay to their groups, or writes them to a target stream. A letter is acknowledged only after
 * it and all earlier ones have been passed on, so a failure leaves no gap. Not thread-safe, except for {@link #close}.
 */
final class DeadLetterReplayer {

    /** Repeated letters are close together, because a consumer repeats only the work since its last commit. */
    private static final int MAX_REMEMBERED_FAILURES = 10_000;

    /** Each request to a group rewrites its state, so consecutive letters share one. */
    private static final int MAX_BATCH_LETTERS = 100;

    private static final long BATCH_MILLIS = 20;

    private record Target(EventWriter<byte[]> writer, StreamFormat format) {}

    private record Recipient(StreamName group, StreamName origin) {}

    private record Failure(EventPointer origin, String group) {}

    private final LoopResources resources;
    private final StreamName source;
    private final ReplayOptions options;
    private final Set<Failure> recentFailures = new LinkedHashSet<>();
    private final AtomicLong replayed = new AtomicLong();
    private final AtomicLong skipped = new AtomicLong();

    /** The letters that wait for the next request to {@link #recipient}. */
    private final List<Replay> batch = new ArrayList<>();

    private final List<Delivery<?>> unacknowledged = new ArrayList<>();
    private @Nullable Recipient recipient;
    private volatile @Nullable Target target;

    DeadLetterReplayer(LoopResources resources, StreamName source, ReplayOptions options) {
        this.resources = resources;
        this.source = source;
        this.options = options;
    }

    /** Replays the deliveries until they end or the limit is reached. */
    Completable replay(Flowable<Delivery<byte[]>> deliveries, ResolvedLetterStore resolved) {
        return deliveries
                .buffer(BATCH_MILLIS, TimeUnit.MILLISECONDS, MAX_BATCH_LETTERS)
                .filter(available -> !available.isEmpty())
                .onBackpressureBuffer() // bounded by the reader's limit on pending events
                .concatMapSingle(
                        available -> Flowable.fromIterable(available)
                                .concatMapCompletable(delivery -> replay(delivery, resolved), 1)
                                .onErrorResumeNext(cause -> flush().andThen(Completable.error(cause)))
                                .andThen(flush())
                                .toSingle(this::isAtLimit),
                        1)
                .takeWhile(isAtLimit -> !isAtLimit)
                .ignoreElements();
    }

    private Completable replay(Delivery<byte[]> delivery, ResolvedLetterStore resolved) {
        return isAtLimit()
                ? Completable.complete()
                : resolved.contains(delivery.event().pointer())
                        .flatMapCompletable(isResolved -> isResolved ? Completable.complete() : add(delivery.event()))
                        .andThen(Completable.defer(() -> {
                            unacknowledged.add(delivery);
                            return batch.isEmpty() ? flush() : Completable.complete();
                        }));
    }

    Completable replay(Event<byte[]> event) {
        return add(event).andThen(flush());
    }

    private Completable add(Event<byte[]> event) {
        DeadLetter letter = DeadLetter.of(event).orElse(null);
        Recipient next = letter == null ? null : recipientOf(letter).orElse(null);
        if (letter == null || (next == null && options.target().isEmpty())) {
            return options.skipInvalid()
                    ? Completable.fromRunnable(skipped::incrementAndGet)
                    : flush().andThen(Completable.error(() -> new ProcessingException(
                            event.pointer(),
                            "is not a dead letter, because its " + DeadLetter.HEADER_PREFIX
                                    + "* headers are missing or invalid; " + progress()
                                    + "; replay again with the option to skip invalid events",
                            null)));
        }
        if (isRepeated(letter)) {
            return Completable.fromRunnable(skipped::incrementAndGet);
        }
        if (next == null || options.target().isPresent()) {
            return write(event, options.target().orElseThrow());
        }
        return (next.equals(recipient) ? Completable.complete() : flush()).doOnComplete(() -> {
            recipient = next;
            batch.add(Replay.of(event, next.origin));
        });
    }

    /** Passes the batch to its group, and acknowledges the letters up to its end. */
    private Completable flush() {
        return Completable.defer(() -> {
            List<Replay> replays = List.copyOf(batch);
            List<Delivery<?>> deliveries = List.copyOf(unacknowledged);
            batch.clear();
            unacknowledged.clear();
            return (replays.isEmpty() ? Completable.complete() : send(Objects.requireNonNull(recipient).group, replays))
                    .doOnComplete(() -> deliveries.forEach(Delivery::ack));
        });
    }

    private Completable send(StreamName group, List<Replay> replays) {
        Completable request = new ReaderGroups(() -> resources, group.scope())
                .withControl(group.name(), admin -> admin.replay(replays).map(true))
                .doOnSuccess(stored -> replayed.addAndGet(replays.size()))
                .ignoreElement();
        return options.authorizer()
                .apply(new StreamName(group.scope(), Names.readerGroupStream(group.name())))
                .andThen(explainFailure(request, replays.get(0).letter(), "reader group " + group));
    }

    private boolean isRepeated(DeadLetter letter) {
        if (recentFailures.size() > MAX_REMEMBERED_FAILURES) {
            recentFailures.remove(recentFailures.iterator().next());
        }
        return !recentFailures.add(new Failure(letter.origin(), letter.group()));
    }

    /** The headers are untrusted, so they must not name internal streams. */
    private Optional<Recipient> recipientOf(DeadLetter letter) {
        String[] group = letter.group().split("/", -1);
        return SegmentName.parse(letter.origin().segment())
                .filter(segment -> Names.isUserName(segment.scope()) && Names.isUserName(segment.stream()))
                .filter(segment -> group.length == 2 && Names.isUserName(group[0]) && Names.isUserName(group[1]))
                .map(segment -> new Recipient(
                        new StreamName(group[0], group[1]), new StreamName(segment.scope(), segment.stream())))
                .filter(found -> !found.origin.equals(source));
    }

    private Completable write(Event<byte[]> event, StreamName stream) {
        Completable write = Single.defer(() -> target(stream))
                .flatMap(opened -> opened.writer.write(restore(event, opened.format)))
                .doOnSuccess(written -> replayed.incrementAndGet())
                .ignoreElement();
        return options.authorizer().apply(stream).andThen(explainFailure(write, event.pointer(), stream.toString()));
    }

    private Completable explainFailure(Completable operation, EventPointer letter, String destination) {
        return operation.onErrorResumeNext(cause -> Completable.error(
                cause instanceof UnavailableException
                        ? cause
                        : new ProcessingException(
                                letter,
                                "could not be replayed to " + destination + ": " + cause.getMessage() + "; "
                                        + progress() + "; fix the cause, discard the letter, or replay to a stream",
                                cause)));
    }

    private String progress() {
        return "the replay stopped there after " + replayed.get() + (replayed.get() == 1 ? " letter" : " letters");
    }

    private Single<Target> target(StreamName stream) {
        Target known = target;
        if (known != null) {
            return Single.just(known);
        }
        // Only one event is in flight, whatever its size.
        WriterOptions writing =
                WriterOptions.defaults().withMaxBytesInFlight(Integer.MAX_VALUE).withCreator(StreamCreator.NEVER);
        return new Administration(resources)
                .configuration(stream)
                .map(settings -> new Target(
                        new EventWriter<>(resources, stream, Serializers.bytes(), writing), settings.format()))
                .doOnSuccess(opened -> target = opened);
    }

    private static StreamRecord<byte[]> restore(Event<byte[]> letter, StreamFormat format) {
        if (format == StreamFormat.RECORDS) {
            return DeadLetter.originalRecord(letter);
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
        return replayed.get() + batch.size() + skipped.get() >= options.limit();
    }

    DeadLetterStream.ReplayResult result() {
        return new DeadLetterStream.ReplayResult(replayed.get(), skipped.get(), !isAtLimit());
    }

    /** Releases the writer. Each failed write has already been reported. */
    void close() {
        Target opened = target;
        if (opened != null) {
            var unused = opened.writer.close().onErrorComplete().subscribe();
        }
    }
}
