/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.EventPointer;
import io.headrace.client.GroupEvent;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Emits events and checkpoints. An event counts as processed once the subscriber passes a later checkpoint. Events are
 * blocked from the moment a checkpoint is reached until it has been written. Confined to the event loop.
 */
final class CheckpointDispatcher<T> implements EventDispatcher<GroupEvent<T>> {

    private enum Barrier {
        /** The member is not at a checkpoint. */
        LIFTED,
        /** The checkpoint has not been emitted yet. */
        REACHED,
        /** Waiting for the subscriber to pass the checkpoint. */
        EMITTED,
        /** The subscriber has passed the checkpoint, and the write is pending. */
        PASSED
    }

    private final GroupEnvironment environment;
    private final SegmentSource<T> source;
    private final Duration timeout;

    /** Each segment's offset when it was acquired, or at the last passed checkpoint. */
    private final Map<String, Long> processed = new HashMap<>();

    /** Segments that are read only until the next checkpoint. */
    private final Set<String> draining = new HashSet<>();

    private final Set<String> drained = new HashSet<>();

    private @Nullable Owner owner;
    private Barrier barrier = Barrier.LIFTED;
    private @Nullable String checkpoint;
    private Cancellable timer = () -> {};
    private boolean isStopped;

    /** @param timeout how long the subscriber may take to pass a checkpoint */
    CheckpointDispatcher(GroupEnvironment environment, SegmentSource<T> source, Duration timeout) {
        this.environment = environment;
        this.source = source;
        this.timeout = timeout;
    }

    @Override
    public void start(Owner member, GroupState state) {
        owner = member;
    }

    private Owner owner() {
        return Objects.requireNonNull(owner);
    }

    @Override
    public Optional<ReplayTracker> replays() {
        return Optional.empty();
    }

    @Override
    public SegmentProgress inherit(SegmentProgress progress) {
        return SegmentProgress.NONE;
    }

    @Override
    public boolean supportsEarlySuccessors() {
        return false;
    }

    @Override
    public void open(
            String segment,
            SegmentPosition position,
            long endOffset,
            SegmentProgress progress,
            Collection<String> predecessors,
            Runnable onFinished) {
        processed.put(segment, position.offset());
        source.open(segment, position, endOffset, onFinished);
    }

    @Override
    public void drain(String segment, boolean isReleasing) {
        draining.add(segment);
        owner().wakeMember();
    }

    @Override
    public boolean isDrained(String segment) {
        return drained.contains(segment);
    }

    @Override
    public void close(String segment) {
        source.close(segment);
        processed.remove(segment);
        draining.remove(segment);
        drained.remove(segment);
    }

    @Override
    public long processedOffset(String segment) {
        return Objects.requireNonNull(processed.get(segment));
    }

    @Override
    public SegmentProgress progress(String segment, boolean isEarly, int maxEntries) {
        return SegmentProgress.NONE;
    }

    @Override
    public long reportedOffset(String segment) {
        return source.offset(segment);
    }

    @Override
    public boolean reachCheckpoint(@Nullable String name) {
        if (!Objects.equals(name, checkpoint)) {
            timer.cancel();
            checkpoint = name;
            barrier = name == null ? Barrier.LIFTED : Barrier.REACHED;
            if (name != null) {
                // A checkpoint that is never passed would block the whole group.
                timer = environment.schedule(
                        timeout,
                        () -> owner().fail(new ClosedException("checkpoint " + name
                                + " was not passed within " + timeout.toMillis()
                                + " ms; call AtCheckpoint.pass, or increase ConsumerOptions.ackTimeout")));
            }
            owner().wakeSubscriber();
        }
        return barrier == Barrier.PASSED;
    }

    private void pass(String name) {
        if (isStopped || barrier != Barrier.EMITTED || !name.equals(checkpoint)) {
            return;
        }
        timer.cancel();
        barrier = Barrier.PASSED;
        processed.replaceAll((segment, offset) -> source.offset(segment));
        draining.forEach(source::stop);
        drained.addAll(draining);
        owner().wakeMember();
    }

    @Override
    public boolean needsCheckpoints() {
        return true;
    }

    @Override
    public boolean isIdle() {
        return true;
    }

    @Override
    public boolean hasNext() {
        boolean isAvailable = barrier == Barrier.LIFTED ? source.hasNext() : barrier == Barrier.REACHED;
        return isAvailable && !isStopped && owner().hasLease(environment.nanoTime());
    }

    @Override
    public void emitNext(Consumer<GroupEvent<T>> emitter) {
        String reached = checkpoint;
        if (reached == null) {
            source.emitNext(event -> emitter.accept(new GroupEvent.Read<>(event)));
        } else {
            barrier = Barrier.EMITTED;
            emitter.accept(new GroupEvent.AtCheckpoint<>(reached, () -> environment.execute(() -> pass(reached))));
        }
    }

    @Override
    public void extendTimeout(EventPointer event) {}

    @Override
    public Future<Void> finishCalls() {
        return Future.succeededFuture();
    }

    @Override
    public boolean isFinishing() {
        return false;
    }

    @Override
    public Future<Void> stop() {
        isStopped = true;
        timer.cancel();
        processed.keySet().forEach(source::stop);
        return Future.succeededFuture();
    }
}
