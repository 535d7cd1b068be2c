/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.StreamName;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.DeletedDataSkipper.SkipResult;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.internal.read.LaneScheduler;
import io.headrace.client.internal.read.PositionLog;
import io.headrace.client.internal.read.SegmentLane;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A subscription that lasts for one session. Joins the group, emits the items of an {@link EventDispatcher} on demand,
 * and leaves the group when it ends.
 *
 * @param <E> the type of the values that the dispatcher reads
 * @param <I> the type of the emitted items
 */
final class GroupSubscription<E, I> extends LoopSubscription<I> implements GroupMember.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(GroupSubscription.class);

    /** The maximum number of attempts to skip deleted data when the state is modified concurrently. */
    private static final int MAX_SKIP_ATTEMPTS = 10;

    private static final Duration REJOIN_DELAY = Duration.ofMillis(250);

    /** How often a running group checks whether a stream that it has finished has been recreated. */
    private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(5);

    /** Creates the dispatcher of a session. */
    interface DispatcherFactory<E, I> {
        EventDispatcher<I> create(GroupEnvironment environment, SegmentSource<E> source, MemberId id);
    }

    private final LoopResources resources;
    private final ClientLoop loop;
    private final String group;
    private final MemberId id;
    private final ConsumerState consumer;
    private final Consumer<GroupState> joinCheck;
    private final Function<StreamName, Completable> authorizer;
    private final Set<String> authorizedStreams = new HashSet<>();
    private final ServerGroupEnvironment environment;
    private final LaneScheduler<E> lanes;
    private final EventDispatcher<I> dispatcher;
    private final GroupMember member;
    private final Consumer<I> emitter = this::emit;

    /** This subscription's entry in {@link LoopResources#groupMembers}. */
    private final Supplier<Future<Void>> replacer = this::replace;

    /** Completes when this and all earlier sessions with the same name in this client have tried to leave the group. */
    private final Promise<Void> left = Promise.promise();

    /** Starts what the join must wait for. */
    private Supplier<Future<Void>> prerequisite = Future::succeededFuture;

    private Future<Void> prerequisiteMet = Future.succeededFuture();
    private Predicate<String> mayReplace = namesake -> true;
    private ClientLoop.@Nullable Cancellable shutdownHook;
    private ClientLoop.Cancellable discoveryTimer = () -> {};
    private boolean isJoinSent;
    private boolean isSkipping;
    private boolean isReleased;
    private volatile boolean hasJoined;

    GroupSubscription(
            LoopResources resources,
            StreamName group,
            MemberId id,
            Serializer<E> serializer,
            ReaderOptions readerOptions,
            ConsumerOptions options,
            ConsumerState consumer,
            Consumer<GroupState> joinCheck,
            Function<StreamName, Completable> authorizer,
            DispatcherFactory<E, I> dispatchers,
            Subscriber<? super I> subscriber) {
        super(resources.loop(), subscriber);
        this.resources = resources;
        this.loop = resources.loop();
        this.group = group.toString();
        this.id = id;
        this.consumer = consumer;
        this.joinCheck = joinCheck;
        this.authorizer = authorizer;
        this.environment = new ServerGroupEnvironment(resources, group, id);
        PositionLog log = new PositionLog();
        this.lanes = new LaneScheduler<>(resources, serializer, readerOptions, log, this, this::onDataDeleted);
        this.dispatcher = dispatchers.create(environment, new LaneSegmentSource<>(lanes, log, this.group), id);
        this.member = new GroupMember(environment, this.group, id, options, dispatcher, this);
    }

    /**
     * Starts a first session. A member with the same name in this client leaves first, at its exact position, whereas
     * one in another process is removed at its last commit.
     */
    void join() {
        prerequisite = () -> {
            Supplier<Future<Void>> previous = resources.groupMembers().put(qualifiedName(), replacer);
            return previous == null ? Future.succeededFuture() : previous.get();
        };
        begin();
    }

    /**
     * Starts a session that follows a failed one. It must not replace another reader that has taken the name, or the two
     * would replace each other indefinitely.
     */
    void rejoin(GroupSubscription<?, ?> previous, Predicate<String> isOwnSession) {
        mayReplace = isOwnSession;
        Future<Void> previousLeft = previous.left.future();
        prerequisite = () -> loop.delay(REJOIN_DELAY)
                .compose(elapsed -> previousLeft)
                .onSuccess(done -> resources.groupMembers().putIfAbsent(qualifiedName(), replacer));
        begin();
    }

    private String qualifiedName() {
        return group + '/' + id.name();
    }

    boolean hasJoined() {
        return hasJoined;
    }

    /** Ends this subscription in favor of a newer one. Thread-safe. */
    private Future<Void> replace() {
        loop.execute(() -> dispatcher.finishCalls().onComplete(finished -> fail(member.fencedError())));
        return left.future();
    }

    /** Waits for the handler calls in progress, and then ends this subscription. */
    Future<Void> drain() {
        return dispatcher.finishCalls().onComplete(finished -> complete(), this::fail);
    }

    /** Returns a future that completes once the session has tried to leave the group. */
    Future<Void> left() {
        return left.future();
    }

    void extendTimeout(EventPointer event) {
        dispatcher.extendTimeout(event);
    }

    @Override
    protected void start() {
        if (consumer.isClosing) {
            complete();
            return;
        }
        shutdownHook = loop.addShutdownHook(() -> {
            fail(ClientLoop.closedError());
            return left.future();
        });
        prerequisiteMet = prerequisite.get();
        prerequisiteMet.onComplete(met -> loop.execute(() -> {
            if (!isDone()) {
                isJoinSent = true;
                member.join(joinCheck, mayReplace)
                        .compose(this::onJoined)
                        .onComplete(joined -> member.start(), member::fail);
            }
        }));
    }

    /** Checks for streams that were recreated after the group finished reading them. */
    private Future<Void> onJoined(GroupState state) {
        hasJoined = true;
        scheduleDiscovery();
        if (!DeletedDataSkipper.isStreamMissing(state)) {
            return Future.succeededFuture();
        }
        return skip(current -> current, DeletedDataSkipper::resolveMissingStreams, MAX_SKIP_ATTEMPTS)
                .compose(skipped -> skipped.areAllStreamsDeleted()
                        ? Future.failedFuture(skipped.toException(group, ""))
                        : Future.succeededFuture());
    }

    private void scheduleDiscovery() {
        if (!isDone()) {
            discoveryTimer = loop.schedule(DISCOVERY_INTERVAL, this::discoverRecreatedStreams);
        }
    }

    private void discoverRecreatedStreams() {
        GroupState state = environment.current();
        if (!member.actsForGroup(state) || state.updating() || !DeletedDataSkipper.isStreamMissing(state)) {
            scheduleDiscovery();
            return;
        }
        skip(current -> current, DeletedDataSkipper::resolveMissingStreams, MAX_SKIP_ATTEMPTS)
                .onFailure(cause -> LOG.debug("Failed to check the finished streams of reader group {}", group, cause))
                .onComplete(checked -> scheduleDiscovery());
    }

    @Override
    public void onSegmentDeleted(String segment, HeadraceException cause) {
        onDataDeleted(segment, cause);
    }

    /**
     * Handles the deletion of unread data in a segment. Leaves the group and advances it past all missing data, so that
     * the loss causes only one reader failure.
     */
    private void onDataDeleted(String segment, HeadraceException cause) {
        if (isSkipping || isDone()) {
            return;
        }
        isSkipping = true;
        Map<String, Long> unread = new HashMap<>();
        member.stop()
                .compose(stopped -> skip(
                        state -> {
                            unread.putAll(unreadOffsets(state));
                            return state.apply(new RemoveReader(id.toString(), resumeOffsets(state)));
                        },
                        (shared, state) -> DeletedDataSkipper.skip(shared, state, unread),
                        MAX_SKIP_ATTEMPTS))
                .onComplete(skipped -> fail(skipped.toException(group, segment)), failed -> fail(cause));
    }

    /**
     * Advances the group past deleted data.
     *
     * @param change applied to the state first
     * @param search computes the resume position
     */
    private Future<SkipResult> skip(
            UnaryOperator<GroupState> change,
            BiFunction<LoopResources, GroupState, Future<SkipResult>> search,
            int attempts) {
        return environment.fetch().compose(before -> {
            GroupState changed = change.apply(before);
            return search.apply(resources, changed).compose(skipped -> {
                GroupState target = skipped.state();
                if (target.equals(changed) || attempts == 0) {
                    return Future.succeededFuture(skipped);
                }
                return environment
                        .update(current -> {
                            member.checkMembership(current);
                            return current.isSameExceptProgress(before)
                                    ? List.of(new Replace(target.withProgressOf(current)))
                                    : List.of();
                        })
                        .compose(current -> current.isSameExceptProgress(target)
                                ? Future.succeededFuture(skipped)
                                : skip(change, search, attempts - 1));
            });
        });
    }

    /** Returns the first unprocessed offsets, which precede the {@link #resumeOffsets} where data was deleted. */
    private Map<String, Long> unreadOffsets(GroupState state) {
        Map<String, Long> offsets = member.resumeOffsets(state);
        for (SegmentLane<E> lane : lanes.all()) {
            if (lane.isDataDeleted()) {
                offsets.replace(lane.segment(), lane.offset(), lane.deletedOffset());
            }
        }
        return offsets;
    }

    private Map<String, Long> resumeOffsets(GroupState state) {
        Map<String, Long> offsets = member.resumeOffsets(state);
        for (SegmentLane<E> lane : lanes.all()) {
            if (lane.isDataDeleted()) {
                // A reader resuming at an earlier offset would also fail.
                offsets.replace(lane.segment(), lane.offset());
            }
        }
        return offsets;
    }

    @Override
    protected void releaseResources() {
        if (isReleased) {
            return;
        }
        isReleased = true;
        discoveryTimer.cancel();
        ClientLoop.Cancellable registered = shutdownHook;
        if (registered == null) {
            left.complete();
            return;
        }
        Future<Void> ownLeave = isJoinSent ? member.leave(this::resumeOffsets) : Future.succeededFuture();
        consumer.setAssignment(Set.of());
        ownLeave.onComplete(ended -> {
            environment.close();
            // A subscription cancelled while waiting never joined, but the previous one may still be a member.
            prerequisiteMet.onComplete(met -> {
                resources.groupMembers().remove(qualifiedName(), replacer);
                loop.execute(registered::cancel);
                left.complete();
            });
        });
    }

    @Override
    protected boolean hasNext() {
        return dispatcher.hasNext();
    }

    @Override
    protected void emitNext() {
        dispatcher.emitNext(emitter);
    }

    @Override
    protected void fetchMore() {
        lanes.fetchMore();
    }

    @Override
    public void onItemAvailable() {
        wake();
    }

    @Override
    public Future<?> authorize(Set<String> segments) {
        return Future.all(segments.stream()
                .map(segment -> SegmentName.parse(segment).orElseThrow().scopedStream())
                .filter(authorizedStreams::add)
                .map(stream ->
                        loop.toFuture(authorizer.apply(StreamName.of(stream)).toSingleDefault(stream)))
                .toList());
    }

    @Override
    public void onAssignment(Set<String> segments) {
        if (!isDone()) {
            consumer.setAssignment(segments);
        }
    }

    @Override
    public void onEndOfData() {
        complete();
    }

    @Override
    public void onFailed(Throwable cause) {
        fail(cause instanceof IllegalArgumentException ? cause : ClientErrors.of(cause));
    }
}
