/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.GroupEvent;
import io.headrace.client.Position;
import io.headrace.client.Position.Place;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.internal.read.Lane;
import io.headrace.client.internal.read.Lanes;
import io.headrace.client.internal.read.PositionLog;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.Disposable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;

/**
 * A subscription to a group member's events. The {@link GroupMember} determines which segments are read. A fully read
 * segment remains part of the position until a checkpoint is passed.
 */
public final class GroupSubscription<T> extends LoopSubscription<GroupEvent<T>> implements GroupMember.Reader {
    private final Loop loop;
    private final boolean showsCheckpoints;
    private final @Nullable Publisher<Position> acknowledgements;
    private final AtomicReference<@Nullable GroupSubscription<?>> latest;

    /** Completes when this reader has left the group, or the attempt to leave has failed. */
    private final Promise<Void> over = Promise.promise();

    /** Completes when the previous subscription, if terminated, has left the group. */
    private Future<Void> free = Future.succeededFuture();

    private final Acknowledged acknowledged = new Acknowledged();
    private final GroupMember member;
    private final Barrier barrier;
    private final PositionLog log = new PositionLog();
    private final Lanes<T> lanes;

    /**
     * The offset of the first event emitted from each segment in this turn. Retained if the subscriber cancels during
     * the turn.
     */
    private final Map<String, Long> turnBegan = new HashMap<>();

    private boolean hasRead;
    private boolean isStopped;
    private @Nullable Disposable listening;
    private Loop.@Nullable Cancellable shutdownHook;
    private @Nullable Future<Void> leaving;

    private GroupSubscription(
            Resources resources,
            String scope,
            String group,
            String id,
            Serializer<T> serializer,
            ReaderOptions options,
            boolean showsCheckpoints,
            @Nullable Publisher<Position> acknowledgements,
            AtomicReference<@Nullable GroupSubscription<?>> latest,
            Subscriber<? super GroupEvent<T>> subscriber) {
        super(resources.loop(), subscriber);
        this.loop = resources.loop();
        this.showsCheckpoints = showsCheckpoints;
        this.acknowledgements = acknowledgements;
        this.latest = latest;
        this.barrier = new Barrier(showsCheckpoints, acknowledgements != null, acknowledged);
        this.member = new GroupMember(resources, scope, group, id, this);
        this.lanes = new Lanes<>(resources, serializer, options, log, this, member::dataDeleted);
    }

    /**
     * Joins a group on behalf of a subscriber.
     *
     * @param showsCheckpoints whether checkpoints are emitted for the subscriber to pass; otherwise they are passed
     *     automatically at the emitted position
     * @param acknowledgements the positions up to which the subscriber has processed events, or null to treat events as
     *     processed on emission. If set, checkpoints are not emitted and wait until all events are acknowledged.
     * @param latest holds the previous subscription with the same reader name, which may still be leaving; cleared once
     *     it has left
     */
    public static <T> void begin(
            Resources resources,
            String scope,
            String group,
            String id,
            Serializer<T> serializer,
            ReaderOptions options,
            boolean showsCheckpoints,
            @Nullable Publisher<Position> acknowledgements,
            AtomicReference<@Nullable GroupSubscription<?>> latest,
            Subscriber<? super GroupEvent<T>> subscriber) {
        new GroupSubscription<>(
                        resources,
                        scope,
                        group,
                        id,
                        serializer,
                        options,
                        showsCheckpoints,
                        acknowledgements,
                        latest,
                        subscriber)
                .begin();
    }

    @Override
    protected void start() {
        shutdownHook = loop.beforeEnding(this::leaveAtShutdown);
        if (acknowledgements != null) {
            listening = Flowable.fromPublisher(acknowledgements)
                    .subscribe(
                            position -> loop.execute(() -> acknowledge(position)),
                            cause -> loop.execute(() -> fail(cause)));
        }
        free = whenFree();
        free.onComplete(left -> loop.execute(() -> {
            if (!isDone()) {
                member.join();
            }
        }));
    }

    /**
     * Waits for a terminated previous subscription to leave. Until then, the group rejects another reader with the same
     * name.
     */
    private Future<Void> whenFree() {
        GroupSubscription<?> former = latest.get();
        if (former != null && !former.isDone()) {
            return Future.succeededFuture();
        }
        latest.set(this);
        return former == null ? Future.succeededFuture() : former.over.future();
    }

    private void acknowledge(Position position) {
        acknowledged.upTo(position);
        String passed = barrier.passed();
        if (passed != null) {
            member.passed(passed);
        }
    }

    /** Leaves the group before the client closes. */
    private Future<Void> leaveAtShutdown() {
        fail(Loop.closed());
        Future<Void> begun = leaving;
        return begun == null ? Future.succeededFuture() : begun;
    }

    @Override
    protected void end() {
        Loop.Cancellable registered = shutdownHook;
        if (registered == null || leaving != null) {
            return; // never started, or already closed
        }
        if (listening != null) {
            listening.dispose();
        }
        // The lanes retain their positions, which must be reported to the group.
        lanes.end();
        Future<Void> left = member.leave();
        leaving = left;
        left.onComplete(told -> registered.cancel());
        // A subscription cancelled while waiting never joined, but the previous one may still be a member.
        Future.join(left, free).onComplete(told -> {
            latest.compareAndSet(this, null);
            over.complete();
        });
    }

    /** Returns whether an event is available or, at a checkpoint, whether the checkpoint has yet to be emitted. */
    @Override
    protected boolean hasNext() {
        return barrier.isDown() ? barrier.next() != null : lanes.hasNext();
    }

    @Override
    protected void emitNext() {
        String reached = barrier.next();
        if (reached != null) {
            barrier.emitted();
            emit(new GroupEvent.AtCheckpoint<>(reached, () -> loop.execute(() -> pass(reached))));
            return;
        }
        lanes.emitNext(event -> {
            hasRead = true;
            turnBegan.putIfAbsent(event.pointer().segment(), event.pointer().offset());
            acknowledged.emitted(
                    event.pointer().segment(),
                    event.pointer().offset() + event.pointer().length());
            emit(new GroupEvent.Read<>(event));
        });
    }

    private void pass(String checkpoint) {
        barrier.pass(checkpoint);
        member.passed(checkpoint);
    }

    @Override
    protected void fetchMore() {
        turnBegan.clear();
        lanes.fetchMore();
    }

    @Override
    public void stopAll() {
        isStopped = true;
        lanes.end();
    }

    @Override
    public void open(String segment, Place place, long endOffset) {
        if (!isDone() && !isStopped) {
            acknowledged.open(segment, place.offset());
            lanes.open(segment, place, endOffset, this::finished);
        }
    }

    private void finished(Lane<T> lane) {
        log.put(lane.segment(), lane.place());
        member.onFinished(lane.segment());
    }

    @Override
    public long stop(String segment) {
        return taken(segment, lanes.stop(segment));
    }

    /**
     * Returns the offset up to which the subscriber has definitely consumed a segment that was emitted up to
     * {@code offset}.
     */
    private long taken(String segment, long offset) {
        return isCancelledElsewhere() ? turnBegan.getOrDefault(segment, offset) : offset;
    }

    @Override
    public void close(String segment) {
        lanes.remove(segment);
        log.remove(segment);
        acknowledged.close(segment);
    }

    @Override
    public SortedMap<String, Place> places() {
        SortedMap<String, Place> places = new TreeMap<>();
        lanes.all().forEach(lane -> {
            Place place = lane.place();
            places.put(lane.segment(), new Place(taken(lane.segment(), place.offset()), place.range()));
        });
        return places;
    }

    @Override
    public Map<String, Long> leavingOffsets() {
        Map<String, Long> offsets = new TreeMap<>();
        // A subscriber may pass a checkpoint and leave before the checkpoint is written.
        boolean isPassed = !showsCheckpoints || barrier.isPassed();
        for (Lane<T> lane : lanes.all()) {
            if (lane.isDataDeleted()) {
                // A reader resuming at an earlier offset would also fail.
                offsets.put(lane.segment(), lane.offset());
            } else if (isPassed) {
                offsets.put(
                        lane.segment(),
                        acknowledgements == null
                                ? taken(lane.segment(), lane.offset())
                                : acknowledged.leaveAt(lane.segment(), lane.offset()));
            }
        }
        return offsets;
    }

    @Override
    public boolean hasRead() {
        return hasRead;
    }

    @Override
    public boolean reach(String name) {
        if (barrier.reach(name)) {
            return true;
        }
        scheduleTurn();
        return false;
    }

    @Override
    public void forget(String name) {
        barrier.lift();
        scheduleTurn();
    }

    @Override
    public void onEndOfData() {
        complete();
    }

    @Override
    public void onFailed(Throwable cause) {
        fail(cause);
    }
}
