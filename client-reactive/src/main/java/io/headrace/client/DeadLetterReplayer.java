/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes the letters of one replay. Each write starts after the previous letter has been acknowledged, so a failure
 * leaves no written letter beyond the group's position. Not thread-safe, except for {@link #close}.
 */
final class DeadLetterReplayer {

    /** Repeated letters are close together, because a consumer repeats only the work since its last commit. */
    private static final int MAX_REMEMBERED_FAILURES = 10_000;

    /** @param groups the stream's known groups, if a replayed event cannot name the one that it is meant for */
    private record Target(EventWriter<byte[]> writer, StreamFormat format, List<String> groups) {}

    private record Failure(EventPointer origin, String group) {}

    private final LoopResources resources;
    private final StreamName source;
    private final ReplayOptions options;
    private final Map<StreamName, Target> targets = new ConcurrentHashMap<>();
    private final Set<Failure> recentFailures = new LinkedHashSet<>();
    private final AtomicLong replayed = new AtomicLong();
    private final AtomicLong skipped = new AtomicLong();

    DeadLetterReplayer(LoopResources resources, StreamName source, ReplayOptions options) {
        this.resources = resources;
        this.source = source;
        this.options = options;
    }

    /** Replays the deliveries until they end or the limit is reached. */
    Completable replay(Flowable<Delivery<byte[]>> deliveries, ResolvedLetterStore resolved) {
        return deliveries
                .concatMapSingle(
                        delivery -> resolved.contains(delivery.event().pointer())
                                .flatMapCompletable(
                                        isResolved -> isResolved ? Completable.complete() : replay(delivery.event()))
                                .toSingle(delivery::ack),
                        1)
                .takeWhile(isAccepted -> !isAtLimit())
                .ignoreElements();
    }

    Completable replay(Event<byte[]> event) {
        Optional<StreamName> target =
                DeadLetter.of(event).flatMap(letter -> options.target().or(() -> origin(letter)));
        if (target.isPresent()) {
            DeadLetter letter = DeadLetter.of(event).orElseThrow();
            return isRepeated(letter)
                    ? Completable.fromRunnable(skipped::incrementAndGet)
                    : options.authorizer().apply(target.get()).andThen(write(event, letter, target.get()));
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

    private boolean isRepeated(DeadLetter letter) {
        if (recentFailures.size() > MAX_REMEMBERED_FAILURES) {
            recentFailures.remove(recentFailures.iterator().next());
        }
        return !recentFailures.add(new Failure(letter.origin(), letter.group()));
    }

    /** The header is untrusted, so it must not direct a write to an internal stream. */
    private Optional<StreamName> origin(DeadLetter letter) {
        return SegmentName.parse(letter.origin().segment())
                .filter(segment -> Names.isUserName(segment.scope()) && Names.isUserName(segment.stream()))
                .map(segment -> new StreamName(segment.scope(), segment.stream()))
                .filter(stream -> !stream.equals(source));
    }

    private Completable write(Event<byte[]> event, DeadLetter letter, StreamName stream) {
        return Single.defer(() -> target(stream))
                .flatMap(target -> target.writer.write(address(restore(event, target.format), letter, stream, target)))
                .doOnSuccess(written -> replayed.incrementAndGet())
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
        WriterOptions writing =
                WriterOptions.defaults().withMaxBytesInFlight(Integer.MAX_VALUE).withCreator(StreamCreator.NEVER);
        return new Administration(resources)
                .configuration(stream)
                .flatMap(settings -> exposedGroups(stream, settings.format())
                        .map(groups -> new Target(
                                new EventWriter<>(resources, stream, Serializers.bytes(), writing),
                                settings.format(),
                                groups)))
                .doOnSuccess(target -> targets.put(stream, target));
    }

    private Single<List<String>> exposedGroups(StreamName stream, StreamFormat format) {
        return format == StreamFormat.RECORDS || options.target().isPresent()
                ? Single.just(List.of())
                : resources.loop().single(() -> new GroupCalls(resources.controller()).subscribers(stream));
    }

    /** Restricts a record that returns to its origin to the group that failed. */
    private StreamRecord<byte[]> address(
            StreamRecord<byte[]> record, DeadLetter letter, StreamName stream, Target target) {
        for (String group : target.groups) {
            if (!group.equals(letter.group())) {
                throw new ConflictException("reader group " + group
                        + " would also receive it, because the format values"
                        + " cannot restrict an event to one group; to accept that, name " + stream + " as the target");
            }
        }
        return target.format == StreamFormat.RECORDS && options.target().isEmpty()
                ? record.withHeader(Header.of(DeadLetter.REPLAY_HEADER, stream + " " + letter.group()))
                : record;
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
