/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.DeadLetterStream.ReplayResult;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.GroupState;
import io.headrace.client.internal.group.ReaderGroupAdmin;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Implements {@link DeadLetterStream} on one of the client's event loops. Thread-safe. */
final class DefaultDeadLetterStream implements DeadLetterStream {

    /** Leaves room for the suffix of the group name. */
    private static final int MAX_NAME_PREFIX = 200;

    /** The replay must pass on this many letters within the acknowledgement timeout. */
    private static final int MAX_PENDING_LETTERS = 100;

    private final LoopResources resources;
    private final StreamName stream;
    private final Administration administration;
    private final ReaderGroups groups;

    DefaultDeadLetterStream(LoopResources resources, StreamName stream) {
        this.resources = resources;
        this.stream = stream;
        this.administration = new Administration(resources);
        this.groups = new ReaderGroups(() -> resources, stream.scope());
    }

    @Override
    public Flowable<Event<byte[]>> pending() {
        return pending(ReaderOptions.defaults());
    }

    @Override
    public Flowable<Event<byte[]>> pending(ReaderOptions options) {
        return pending(options, Optional::of);
    }

    @Override
    public Flowable<Event<byte[]>> pendingAfter(EventPointer letter, ReaderOptions options) {
        long segment = SegmentName.parse(letter.segment())
                .filter(name -> name.scopedStream().equals(stream.toString()))
                .orElseThrow(() -> new IllegalArgumentException("event " + letter + " is not in stream " + stream))
                .id();
        return pending(options, range -> {
            long from = range.segmentId() == segment ? letter.offset() + letter.length() : 0;
            return range.segmentId() < segment || from >= range.toOffset()
                    ? Optional.empty()
                    : Optional.of(new SegmentRange(
                            stream, range.segmentId(), Math.max(from, range.fromOffset()), range.toOffset()));
        });
    }

    /** @param selection returns the part of a range to read */
    private Flowable<Event<byte[]>> pending(
            ReaderOptions options, Function<SegmentRange, Optional<SegmentRange>> selection) {
        EventReader<byte[]> reader = new EventReader<>(
                () -> resources,
                stream,
                Serializers.bytes(),
                options.withSkipTruncated(true),
                ReadFrom.earliest(),
                null);
        return progressGroup()
                .flatMapPublisher(group -> group.configuration()
                        .toMaybe()
                        .onErrorComplete(cause -> cause instanceof NotFoundException)
                        .isEmpty()
                        .flatMapPublisher(isNew -> isNew
                                ? read(reader, reader.ranges().mapOptional(selection::apply))
                                : unresolved(
                                        group,
                                        read(
                                                reader,
                                                pendingRanges(group, reader).mapOptional(selection::apply)))));
    }

    private static Flowable<Event<byte[]>> read(EventReader<byte[]> reader, Flowable<SegmentRange> ranges) {
        return ranges.filter(range -> range.length() > 0)
                .sorted(Comparator.comparingLong(SegmentRange::segmentId).thenComparingLong(SegmentRange::fromOffset))
                .concatMap(reader::events, 1);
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
        return endCut(group)
                .flatMapPublisher(end -> group.lag()
                        .flattenAsFlowable(lags -> lags.values().stream()
                                .flatMap(lag -> lag.unread().stream())
                                .toList())
                        .concatWith(reader.from(ReadFrom.cut(end)).ranges()));
    }

    @Override
    public Single<ReplayResult> replay(ReplayOptions options) {
        return withReplayer(options, replayer -> withGroup(group -> replay(group, replayer)));
    }

    @Override
    public Single<ReplayResult> replay(EventPointer letter, ReplayOptions options) {
        return withReplayer(options, replayer -> resolve(letter, replayer::replay));
    }

    @Override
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
                .with(ConsumerOptions.defaults()
                        .withKeyOrder(false)
                        .withMaxPending(
                                MAX_PENDING_LETTERS, ConsumerOptions.defaults().maxPendingBytes()));
        Completable replayRange = replayer.replay(reader.deliveries(), new ResolvedLetterStore(resources, group));
        return endCut(group)
                .flatMapCompletable(end -> administration
                        .tail(stream)
                        .flatMapCompletable(tail ->
                                replayRange.andThen(Completable.defer(() -> tail.equals(end) || replayer.isAtLimit()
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
        return groups.withControl(
                        group.name(),
                        admin -> admin.reset(state -> {
                                    if (!state.isAtEnd()
                                            || !endCut(group, state).equals(end)) {
                                        throw new ConflictException("another replay of " + stream
                                                + " is in progress; retry when it has finished");
                                    }
                                    return range(Optional.of(end), tail);
                                })
                                .map(true))
                .ignoreElement();
    }
}
