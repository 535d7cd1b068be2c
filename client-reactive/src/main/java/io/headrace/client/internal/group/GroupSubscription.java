/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.GroupEvent;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.internal.read.LaneScheduler;
import io.headrace.client.internal.read.PositionLog;
import io.headrace.client.internal.read.SegmentLane;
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
    private final ClientLoop loop;
    private final boolean emitCheckpoints;
    private final @Nullable Publisher<Position> acknowledgements;
    private final AtomicReference<@Nullable GroupSubscription<?>> latest;

    /** Completes when this reader has left the group, or the attempt to leave has failed. */
    private final Promise<Void> leftGroup = Promise.promise();

    /** Completes when the previous subscription, if terminated, has left the group. */
    private Future<Void> previousLeft = Future.succeededFuture();

    private final AcknowledgementTracker ackTracker = new AcknowledgementTracker();
    private final GroupMember member;
    private final CheckpointBarrier barrier;
    private final PositionLog log = new PositionLog();
    private final LaneScheduler<T> lanes;

    /**
     * The offset of the first event emitted from each segment in this turn. Retained if the subscriber cancels during
     * the turn.
     */
    private final Map<String, Long> turnStartOffsets = new HashMap<>();

    private boolean hasRead;
    private boolean isStopped;
    private @Nullable Disposable ackSubscription;
    private ClientLoop.@Nullable Cancellable shutdownHook;
    private @Nullable Future<Void> leaveFuture;

    private GroupSubscription(
            LoopResources resources,
            String scope,
            String group,
            String id,
            Serializer<T> serializer,
            ReaderOptions options,
            boolean emitCheckpoints,
            @Nullable Publisher<Position> acknowledgements,
            AtomicReference<@Nullable GroupSubscription<?>> latest,
            Subscriber<? super GroupEvent<T>> subscriber) {
        super(resources.loop(), subscriber);
        this.loop = resources.loop();
        this.emitCheckpoints = emitCheckpoints;
        this.acknowledgements = acknowledgements;
        this.latest = latest;
        this.barrier = new CheckpointBarrier(emitCheckpoints, acknowledgements != null, ackTracker);
        this.member = new GroupMember(resources, scope, group, id, this);
        this.lanes = new LaneScheduler<>(resources, serializer, options, log, this, member::onDataDeleted);
    }

    /**
     * Joins a group on behalf of a subscriber.
     *
     * @param emitCheckpoints whether checkpoints are emitted for the subscriber to pass; otherwise they are passed
     *     automatically at the emitted position
     * @param acknowledgements the positions up to which the subscriber has processed events, or null to treat events as
     *     processed on emission. If set, checkpoints are not emitted and wait until all events are acknowledged.
     * @param latest holds the previous subscription with the same reader name, which may still be leaving; cleared once
     *     it has left
     */
    public static <T> void subscribe(
            LoopResources resources,
            String scope,
            String group,
            String id,
            Serializer<T> serializer,
            ReaderOptions options,
            boolean emitCheckpoints,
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
                        emitCheckpoints,
                        acknowledgements,
                        latest,
                        subscriber)
                .begin();
    }

    @Override
    protected void start() {
        shutdownHook = loop.addShutdownHook(this::leaveAtShutdown);
        if (acknowledgements != null) {
            ackSubscription = Flowable.fromPublisher(acknowledgements)
                    .subscribe(
                            position -> loop.execute(() -> acknowledge(position)),
                            cause -> loop.execute(() -> fail(cause)));
        }
        previousLeft = awaitPreviousSubscription();
        previousLeft.onComplete(left -> loop.execute(() -> {
            if (!isDone()) {
                member.join();
            }
        }));
    }

    /**
     * Waits for a terminated previous subscription to leave. Until then, the group rejects another reader with the same
     * name.
     */
    private Future<Void> awaitPreviousSubscription() {
        GroupSubscription<?> previous = latest.get();
        if (previous != null && !previous.isDone()) {
            return Future.succeededFuture();
        }
        latest.set(this);
        return previous == null ? Future.succeededFuture() : previous.leftGroup.future();
    }

    private void acknowledge(Position position) {
        ackTracker.acknowledge(position);
        String passed = barrier.acknowledgedCheckpoint();
        if (passed != null) {
            member.onCheckpointPassed(passed);
        }
    }

    /** Leaves the group before the client closes. */
    private Future<Void> leaveAtShutdown() {
        fail(ClientLoop.closedError());
        Future<Void> pending = leaveFuture;
        return pending == null ? Future.succeededFuture() : pending;
    }

    @Override
    protected void releaseResources() {
        ClientLoop.Cancellable registered = shutdownHook;
        if (registered == null || leaveFuture != null) {
            return; // never started, or already closed
        }
        if (ackSubscription != null) {
            ackSubscription.dispose();
        }
        // The lanes retain their positions, which must be reported to the group.
        lanes.stopAll();
        Future<Void> left = member.leave();
        leaveFuture = left;
        left.onComplete(ignored -> registered.cancel());
        // A subscription cancelled while waiting never joined, but the previous one may still be a member.
        Future.join(left, previousLeft).onComplete(ignored -> {
            latest.compareAndSet(this, null);
            leftGroup.complete();
        });
    }

    /** Returns whether an event is available or, at a checkpoint, whether the checkpoint has yet to be emitted. */
    @Override
    protected boolean hasNext() {
        return barrier.isBlocking() ? barrier.next() != null : lanes.hasNext();
    }

    @Override
    protected void emitNext() {
        String reached = barrier.next();
        if (reached != null) {
            barrier.onEmitted();
            emit(new GroupEvent.AtCheckpoint<>(reached, () -> loop.execute(() -> pass(reached))));
            return;
        }
        lanes.emitNext(event -> {
            hasRead = true;
            turnStartOffsets.putIfAbsent(
                    event.pointer().segment(), event.pointer().offset());
            ackTracker.onEmitted(
                    event.pointer().segment(),
                    event.pointer().offset() + event.pointer().length());
            emit(new GroupEvent.Read<>(event));
        });
    }

    private void pass(String checkpoint) {
        barrier.pass(checkpoint);
        member.onCheckpointPassed(checkpoint);
    }

    @Override
    protected void fetchMore() {
        turnStartOffsets.clear();
        lanes.fetchMore();
    }

    @Override
    public void stopAll() {
        isStopped = true;
        lanes.stopAll();
    }

    @Override
    public void open(String segment, SegmentPosition position, long endOffset) {
        if (!isDone() && !isStopped) {
            ackTracker.open(segment, position.offset());
            lanes.open(segment, position, endOffset, this::onLaneFinished);
        }
    }

    private void onLaneFinished(SegmentLane<T> lane) {
        log.put(lane.segment(), lane.position());
        member.onFinished(lane.segment());
    }

    @Override
    public long stop(String segment) {
        return consumedOffset(segment, lanes.stop(segment));
    }

    /**
     * Returns the offset up to which the subscriber has definitely consumed a segment that was emitted up to
     * {@code offset}.
     */
    private long consumedOffset(String segment, long offset) {
        return isCancelledOffLoop() ? turnStartOffsets.getOrDefault(segment, offset) : offset;
    }

    @Override
    public void close(String segment) {
        lanes.remove(segment);
        log.remove(segment);
        ackTracker.close(segment);
    }

    @Override
    public SortedMap<String, SegmentPosition> positions() {
        SortedMap<String, SegmentPosition> positions = new TreeMap<>();
        lanes.all().forEach(lane -> {
            SegmentPosition position = lane.position();
            positions.put(
                    lane.segment(),
                    new SegmentPosition(consumedOffset(lane.segment(), position.offset()), position.range()));
        });
        return positions;
    }

    @Override
    public Map<String, Long> resumeOffsets() {
        Map<String, Long> offsets = new TreeMap<>();
        // A subscriber may pass a checkpoint and leave before the checkpoint is written.
        boolean isPassed = !emitCheckpoints || barrier.isPassed();
        for (SegmentLane<T> lane : lanes.all()) {
            if (lane.isDataDeleted()) {
                // A reader resuming at an earlier offset would also fail.
                offsets.put(lane.segment(), lane.offset());
            } else if (isPassed) {
                offsets.put(
                        lane.segment(),
                        acknowledgements == null
                                ? consumedOffset(lane.segment(), lane.offset())
                                : ackTracker.resumeOffset(lane.segment(), lane.offset()));
            }
        }
        return offsets;
    }

    @Override
    public boolean hasRead() {
        return hasRead;
    }

    @Override
    public boolean onCheckpoint(String name) {
        if (barrier.reach(name)) {
            return true;
        }
        scheduleTurn();
        return false;
    }

    @Override
    public void onCheckpointFinished(String name) {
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
