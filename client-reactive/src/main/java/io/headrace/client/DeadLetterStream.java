/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.GroupState;
import io.headrace.client.internal.group.ReaderGroupAdmin;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Lists and replays the {@link DeadLetter}s in a stream. Thread-safe.
 *
 * <p>Progress is stored in a reader group in the stream's scope, named {@code STREAM-replay-N}, where {@code N} is 0
 * unless the stream has been recreated. The group's end cut is the stream's tail at the start of the latest replay. Each
 * replay first finishes that range, and then resets the group to the range from there to the new tail. Deleting the group
 * makes all letters pending again.
 */
public final class DeadLetterStream {

    /** Leaves room for the suffix of the group name. */
    private static final int MAX_NAME_PREFIX = 200;

    /**
     * The outcome of a replay.
     *
     * @param replayed the number of letters written
     * @param skipped the number of repeated letters and other events passed over; see {@link ReplayOptions#skipInvalid}
     * @param isComplete false if the replay stopped at {@link ReplayOptions#limit}, so that more may be pending
     */
    public record ReplayResult(long replayed, long skipped, boolean isComplete) {}

    private final LoopResources resources;
    private final StreamName stream;
    private final Administration administration;
    private final ReaderGroups groups;

    DeadLetterStream(LoopResources resources, StreamName stream) {
        this.resources = resources;
        this.stream = stream;
        this.administration = new Administration(resources);
        this.groups = new ReaderGroups(() -> resources, stream.scope());
    }

    /**
     * Emits the events that have not been replayed, up to the current tail, one segment at a time. Pass them to
     * {@link DeadLetter#of}. Fails with {@link NotFoundException} if the stream does not exist.
     */
    public Flowable<Event<byte[]>> pending() {
        return pending(ReaderOptions.defaults());
    }

    /** Like {@link #pending()}, with the given options for fetching data. */
    public Flowable<Event<byte[]>> pending(ReaderOptions options) {
        EventReader<byte[]> reader = new EventReader<>(
                () -> resources,
                stream,
                Serializers.bytes(),
                options.withSkipTruncated(true),
                ReadFrom.earliest(),
                null);
        return progressGroup().flatMapPublisher(group -> group.configuration()
                .toMaybe()
                .onErrorComplete(cause -> cause instanceof NotFoundException)
                .isEmpty()
                .flatMapPublisher(isNew -> isNew
                        ? read(reader, reader.ranges())
                        : unresolved(group, read(reader, pendingRanges(group, reader)))));
    }

    private static Flowable<Event<byte[]>> read(EventReader<byte[]> reader, Flowable<SegmentRange> ranges) {
        return ranges.filter(range -> range.length() > 0).concatMap(reader::events, 1);
    }

    private Flowable<Event<byte[]>> unresolved(ReaderGroup group, Flowable<Event<byte[]>> letters) {
        ResolvedLetterStore resolved = new ResolvedLetterStore(resources, group);
        return letters.concatMapMaybe(
                letter -> resolved.contains(letter.pointer())
                        .filter(isResolved -> !isResolved)
                        .map(isResolved -> letter),
                1);
    }

    private Flowable<SegmentRange> pendingRanges(ReaderGroup group, EventReader<byte[]> reader) {
        return endCut(group).flatMapPublisher(end -> group.lag()
                .flattenAsFlowable(lags -> lags.values().stream()
                        .flatMap(lag -> lag.unread().stream())
                        .toList())
                .concatWith(reader.from(ReadFrom.cut(end)).ranges()));
    }

    /**
     * Writes the pending letters back to their origin streams, one at a time and in key order, up to this stream's tail at
     * the time of subscription. A letter keeps its value and key. If the target stores records, it also keeps its timestamp
     * and original headers, and {@linkplain DeadLetter#replayedFor only its group receives it}. Letters with the same origin and
     * group are merged. Each letter is written once, unless a crash, an outage or a cancellation interrupts the replay,
     * which may repeat the letters of the last second.
     *
     * <p>Fails with {@link ProcessingException} at an event that is not a dead letter or cannot be written, and with
     * {@link ConflictException} or {@link ClosedException} if another replay interferes. The next replay continues at
     * the first event that was not written.
     */
    public Single<ReplayResult> replay(ReplayOptions options) {
        return withReplayer(options, replayer -> withGroup(group -> replay(group, replayer)));
    }

    /**
     * Like {@link #replay(ReplayOptions)}, for one letter. Fails with {@link NotFoundException} unless it is pending. A
     * concurrent replay may repeat it.
     *
     * @param letter the pointer of an event from {@link #pending()}
     */
    public Single<ReplayResult> replay(EventPointer letter, ReplayOptions options) {
        return withReplayer(options, replayer -> resolve(letter, replayer::replay));
    }

    /**
     * Excludes a letter from listings and replays. It stays in the stream. Fails with {@link NotFoundException} unless it is
     * pending.
     *
     * @param letter the pointer of an event from {@link #pending()}
     */
    public Completable discard(EventPointer letter) {
        return resolve(letter, event -> Completable.complete());
    }

    private Completable resolve(EventPointer letter, Function<Event<byte[]>, Completable> action) {
        return pending()
                .filter(event -> event.pointer().equals(letter))
                .firstElement()
                .switchIfEmpty(Single.error(
                        () -> new NotFoundException("event " + letter + " is not a pending dead letter of " + stream)))
                .flatMapCompletable(event -> withGroup(
                        group -> action.apply(event).andThen(new ResolvedLetterStore(resources, group).add(letter))));
    }

    private Completable withGroup(Function<ReaderGroup, Completable> action) {
        return progressGroup().flatMapCompletable(group -> createIfAbsent(group).andThen(action.apply(group)));
    }

    private Single<ReplayResult> withReplayer(ReplayOptions options, Function<DeadLetterReplayer, Completable> action) {
        if (options.target().filter(stream::equals).isPresent()) {
            return Single.error(new IllegalArgumentException(
                    "cannot replay dead letters into their own stream " + stream + "; choose another target"));
        }
        Completable targetExists = options.target()
                .map(target -> administration.configuration(target).ignoreElement())
                .orElse(Completable.complete());
        return targetExists.andThen(Single.using(
                () -> new DeadLetterReplayer(resources, stream, options),
                replayer -> action.apply(replayer).toSingle(replayer::result),
                DeadLetterReplayer::close));
    }

    private Completable replay(ReaderGroup group, DeadLetterReplayer replayer) {
        // Each replay has its own name, so that concurrent ones share the segments instead of repeating each other's
        // work.
        GroupReader<byte[]> reader = group.reader("replay-" + UUID.randomUUID(), Serializers.bytes())
                .with(ReaderOptions.defaults().withSkipTruncated(true))
                // The replayer is sequential, and must leave no gaps.
                .with(ConsumerOptions.defaults().withKeyOrder(false));
        Completable replayRange = replayer.replay(reader.deliveries(), new ResolvedLetterStore(resources, group));
        return endCut(group).flatMapCompletable(end -> administration
                .tail(stream)
                .flatMapCompletable(
                        tail -> replayRange.andThen(Completable.defer(() -> tail.equals(end) || replayer.isAtLimit()
                                ? Completable.complete()
                                : advance(group, end, tail).andThen(replayRange)))));
    }

    private Single<ReaderGroup> progressGroup() {
        String prefix = stream.name().substring(0, Math.min(stream.name().length(), MAX_NAME_PREFIX));
        return administration
                .identity(stream)
                .map(identity -> groups.group(prefix + "-replay-" + identity.firstSegmentNumber()));
    }

    /** Also initializes a group whose creator failed halfway. */
    private Completable createIfAbsent(ReaderGroup group) {
        return group.configuration()
                .onErrorResumeNext(cause -> cause instanceof NotFoundException
                        ? administration.tail(stream).map(tail -> range(Optional.empty(), tail))
                        : Single.error(cause))
                .flatMap(settings -> groups.create(group.name(), settings))
                .ignoreElement();
    }

    private ReaderGroupConfiguration range(Optional<StreamCut> from, StreamCut to) {
        return ReaderGroupConfiguration.of(stream)
                .withRetention(Retention.NONE)
                .withStream(stream, new Bounds(from, Optional.of(to)));
    }

    /** Uses the readers' state, because the controller's configuration is ahead of it after an interrupted reset. */
    private Single<StreamCut> endCut(ReaderGroup group) {
        return groups.withControl(group.name(), ReaderGroupAdmin::state).map(state -> endCut(group, state));
    }

    private StreamCut endCut(ReaderGroup group, GroupState state) {
        var streams = state.config().settings().streams();
        return streams.getOrDefault(stream.toString(), Bounds.NONE)
                .to()
                .filter(cut -> streams.size() == 1)
                .orElseThrow(() -> new ConflictException("reader group " + group.scope() + "/" + group.name()
                        + " is reserved for replaying " + stream + ", but has other settings; delete the group"));
    }

    /** Moves the group to the next range, only if it has finished the expected one. */
    private Completable advance(ReaderGroup group, StreamCut end, StreamCut tail) {
        return groups.withControl(group.name(), admin -> admin.reset(state -> {
                            if (!state.isAtEnd() || !endCut(group, state).equals(end)) {
                                throw new ConflictException(
                                        "another replay of " + stream + " is in progress; retry when it has finished");
                            }
                            return range(Optional.of(end), tail);
                        })
                        .map(true))
                .ignoreElement();
    }
}
