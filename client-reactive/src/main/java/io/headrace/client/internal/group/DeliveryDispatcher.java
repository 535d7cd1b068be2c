/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.DeserializationException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.FailurePolicy;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ProcessingException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.headrace.client.internal.group.DeliveryWindow.State;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.headrace.client.internal.read.EventDecoder;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Emits deliveries and applies the retry and failure policies. An event counts as processed once it and all previous
 * events in its segment have been acknowledged and, if there is an {@link OutputCommitter}, committed. Checkpoints are
 * passed immediately at that position, so a slow member never blocks the others. Confined to the event loop.
 */
final class DeliveryDispatcher<T> implements EventDispatcher<PendingDelivery<T>> {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryDispatcher.class);

    /**
     * How long a segment that is being released continues with the events that precede already processed ones. The
     * next owner resumes at the first gap, so abandoning them causes duplicates, whereas waiting delays the handover.
     */
    private static final Duration GAP_CLOSING_TIME = Duration.ofSeconds(1);

    /** Writes an event to the dead-letter stream. */
    @FunctionalInterface
    interface DeadLetterSink {
        Future<Void> write(StreamName stream, Event<ByteBuffer> event, int attempts, Throwable cause);
    }

    /** The lifecycle of an open segment. */
    private enum Phase {
        READING,
        /** All events have been read. */
        FINISHED,
        /** Being released: reading has stopped, and earlier events are still delivered. */
        CLOSING_GAPS,
        /** Being released: only the events in progress are awaited. */
        ABANDONING
    }

    private static final class Segment {
        final DeliveryWindow window;
        Phase phase = Phase.READING;
        boolean isPaused;

        Segment(DeliveryWindow window) {
            this.window = window;
        }
    }

    private final GroupEnvironment environment;
    private final SegmentSource<ByteBuffer> source;
    private final Serializer<T> serializer;
    private final ConsumerOptions options;
    private final boolean isOrdered;
    private final DeadLetterSink deadLetters;
    private final @Nullable OutputCommitter committer;

    private final Map<String, Segment> segments = new LinkedHashMap<>();
    private final Deque<Entry> ready = new ArrayDeque<>();
    private final AtomicBoolean isStaleResponseLogged = new AtomicBoolean();

    private @Nullable Owner owner;

    /** The segment whose event the source is emitting, during which it cannot be paused. */
    private @Nullable Segment emitting;

    private long pendingBytes;
    private long nowNanos;
    private Cancellable timeoutTimer = () -> {};
    private volatile boolean isStopped;

    /**
     * @param isOrdered whether an event is delivered only after the previous event with its key has been processed
     * @param committer commits the output of processed events, or null if they have none
     */
    DeliveryDispatcher(
            GroupEnvironment environment,
            SegmentSource<ByteBuffer> source,
            Serializer<T> serializer,
            ConsumerOptions options,
            boolean isOrdered,
            DeadLetterSink deadLetters,
            @Nullable OutputCommitter committer) {
        this.environment = environment;
        this.source = source;
        this.serializer = serializer;
        this.options = options;
        this.isOrdered = isOrdered;
        this.deadLetters = deadLetters;
        this.committer = committer;
    }

    @Override
    public void start(Owner member, GroupState state) {
        owner = member;
        scheduleTimeoutCheck();
        if (committer != null) {
            committer.start(member, state.config().id(), this::nextBatch);
        }
    }

    private Owner owner() {
        return Objects.requireNonNull(owner);
    }

    private Segment segment(String name) {
        return Objects.requireNonNull(segments.get(name));
    }

    @Override
    public void open(String segment, SegmentPosition position, long endOffset, Runnable onFinished) {
        segments.put(segment, new Segment(new DeliveryWindow(segment, isOrdered, ready)));
        if (committer != null) {
            committer.onSegmentAcquired();
        }
        source.open(segment, position, endOffset, onFinished);
    }

    @Override
    public void drain(String name, boolean isReleasing) {
        Segment segment = segment(name);
        if (isReleasing) {
            source.stop(name);
            segment.phase = Phase.CLOSING_GAPS;
            segment.window.abandonUnstarted();
            var unused = environment.schedule(GAP_CLOSING_TIME, () -> {
                if (!isStopped && segments.get(name) == segment) {
                    segment.phase = Phase.ABANDONING;
                    segment.window.abandonWaiting();
                    onWindowChanged(segment);
                }
            });
        } else {
            segment.phase = Phase.FINISHED;
        }
        onWindowChanged(segment);
    }

    @Override
    public boolean isDrained(String name) {
        Segment segment = segment(name);
        return segment.phase != Phase.READING && segment.window.isFinished() && !segment.window.hasProcessedPrefix();
    }

    @Override
    public void close(String name) {
        pendingBytes -= segment(name).window.bytes();
        segments.remove(name);
        source.close(name);
        segments.values().forEach(this::updateFlowControl);
        owner().wakeSubscriber();
    }

    @Override
    public long processedOffset(String name) {
        return segment(name).window.firstOffset().orElse(source.offset(name));
    }

    @Override
    public long reportedOffset(String name) {
        return processedOffset(name);
    }

    @Override
    public boolean reachCheckpoint(@Nullable String checkpoint) {
        return true;
    }

    @Override
    public boolean needsCheckpoints() {
        return false;
    }

    @Override
    public boolean isIdle() {
        return committer == null || committer.isIdle();
    }

    @Override
    public boolean hasNext() {
        if (isStopped || (ready.isEmpty() && (isFull() || !source.hasNext()))) {
            return false;
        }
        nowNanos = environment.nanoTime();
        return owner().hasLease(nowNanos);
    }

    /** Each segment may hold one event regardless of its share, so many segments also need a common limit. */
    private boolean isFull() {
        return pendingBytes >= options.maxPendingBytes();
    }

    @Override
    public void emitNext(Consumer<PendingDelivery<T>> emitter) {
        if (!ready.isEmpty()) {
            deliverNext(emitter);
            return;
        }
        // Deliver within the callback, because the source may fail or finish as soon as it returns.
        source.emitNext(event -> {
            Segment segment = segment(event.pointer().segment());
            emitting = segment;
            long before = segment.window.bytes();
            segment.window.add(event);
            pendingBytes += segment.window.bytes() - before;
            deliverNext(emitter);
        });
        Segment emitted = emitting;
        emitting = null;
        if (emitted != null) {
            updateFlowControl(emitted);
        }
    }

    private void deliverNext(Consumer<PendingDelivery<T>> emitter) {
        Entry entry = ready.poll();
        if (entry == null) {
            return;
        }
        entry.state = State.IN_PROGRESS;
        entry.attempts++;
        Event<T> event;
        try {
            event = entry.event.map(bytes -> EventDecoder.value(serializer, entry.event.pointer(), bytes.duplicate()));
        } catch (DeserializationException e) {
            onFailed(entry, e);
            return;
        }
        PendingDelivery<T> delivery = new PendingDelivery<>(this, entry, event, nowNanos);
        entry.delivery = delivery;
        emitter.accept(delivery);
    }

    /**
     * Applies the subscriber's response to a delivery on the event loop. Thread-safe.
     *
     * @return false if the membership has ended
     */
    boolean respond(PendingDelivery<T> delivery, Runnable response) {
        if (isStopped) {
            if (!isStaleResponseLogged.getAndSet(true)) {
                LOG.warn(
                        "Ignoring the acknowledgement of event {} because the reader has left its group; the event will"
                                + " be delivered again",
                        delivery.event().pointer());
            }
            return false;
        }
        if (environment.inLoop()) {
            applyResponse(delivery, response);
        } else {
            environment.execute(() -> applyResponse(delivery, response));
        }
        return true;
    }

    private void applyResponse(PendingDelivery<T> delivery, Runnable response) {
        if (!isStopped && delivery.entry.delivery == delivery) {
            delivery.entry.delivery = null;
            response.run();
        }
    }

    void onProcessed(Entry entry, List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        entry.window.onProcessed(entry, output, outputBytes);
        pendingBytes += outputBytes;
        while (committer == null && entry.window.hasProcessedPrefix()) {
            removeFirst(entry.window);
        }
        // After a synchronous acknowledgement, emitNext updates the flow control and the subscriber's turn continues.
        if (committer != null || emitting == null || emitting.window != entry.window) {
            onWindowChanged(segment(entry.window.segment));
        }
    }

    private void removeFirst(DeliveryWindow window) {
        long before = window.bytes();
        window.removeFirst();
        pendingBytes -= before - window.bytes();
    }

    void onFailed(Entry entry, Throwable cause) {
        Segment segment = segment(entry.window.segment);
        EventPointer pointer = entry.event.pointer();
        entry.window.onFailed(entry);
        if (entry.attempts < options.retry().maxAttempts()) {
            LOG.debug("Attempt {} to process event {} failed", entry.attempts, pointer, cause);
            retryLater(segment, entry);
        } else if (options.onFailure() instanceof FailurePolicy.Skip) {
            LOG.warn("Skipping event {} after {} failed attempts", pointer, entry.attempts, cause);
            onProcessed(entry, List.of(), 0);
        } else if (options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy) {
            sendToDeadLetters(entry, cause, policy);
        } else {
            owner().fail(new ProcessingException(
                    pointer,
                    "could not be processed in " + entry.attempts + (entry.attempts == 1 ? " attempt: " : " attempts: ")
                            + cause + "; fix the cause, or set a FailurePolicy that skips or dead-letters the event",
                    cause));
            return;
        }
        onWindowChanged(segment);
    }

    private void retryLater(Segment segment, Entry entry) {
        entry.state = State.WAITING;
        if (segment.phase == Phase.ABANDONING) {
            segment.window.abandonWaiting();
            return;
        }
        var unused = environment.schedule(options.retry().delayAfter(entry.attempts), () -> {
            if (!isStopped && entry.state == State.WAITING) {
                // The oldest events hold back the position, so retries go first.
                ready.addFirst(entry);
                owner().wakeSubscriber();
            }
        });
    }

    private void sendToDeadLetters(Entry entry, Throwable cause, FailurePolicy.SendToDeadLetters policy) {
        EventPointer pointer = entry.event.pointer();
        deadLetters.write(policy.stream(), entry.event, entry.attempts, cause).onComplete(written -> {
            if (isStopped) {
                return;
            }
            if (written.succeeded()) {
                LOG.warn(
                        "Moved event {} to {} after {} failed attempts: {}",
                        pointer,
                        policy.stream(),
                        entry.attempts,
                        cause.toString());
                onProcessed(entry, List.of(), 0);
            } else if (written.cause() instanceof UnavailableException outage) {
                owner().fail(outage);
            } else {
                owner().fail(new ProcessingException(
                        pointer,
                        "could not be processed (" + cause + ") or written to the dead-letter stream " + policy.stream()
                                + ": " + written.cause().getMessage(),
                        written.cause()));
            }
        });
    }

    private void onWindowChanged(Segment segment) {
        updateFlowControl(segment);
        owner().wakeSubscriber();
        boolean isWindingDown = segment.phase != Phase.READING && segment.window.isFinished();
        if (committer != null
                && segment.window.hasProcessedPrefix()
                && (isWindingDown || segment.isPaused || isFull())) {
            committer.commitNow();
        } else if (isWindingDown) {
            owner().wakeMember();
        }
    }

    /** Pauses a segment that has used its share of the limits, so that it cannot starve the others. */
    private void updateFlowControl(Segment segment) {
        if (segment == emitting || segment.phase != Phase.READING || isStopped) {
            return;
        }
        DeliveryWindow window = segment.window;
        long count = segments.size();
        boolean shouldPause = window.size() * count >= options.maxPendingEvents()
                || window.bytes() * count >= options.maxPendingBytes()
                // Without key order in the window, later events would overtake the failed one.
                || (!isOrdered && window.hasFailures());
        if (shouldPause != segment.isPaused) {
            segment.isPaused = shouldPause;
            source.setPaused(window.segment, shouldPause);
        }
    }

    /** Collects the processed events before the first gap of each segment. Returns null if there are none. */
    private OutputCommitter.@Nullable Batch nextBatch() {
        List<Entry> entries = new ArrayList<>();
        segments.values().forEach(segment -> entries.addAll(segment.window.processedPrefix()));
        if (entries.isEmpty()) {
            return null;
        }
        List<StreamRecord<ByteBuffer>> output = new ArrayList<>();
        Map<String, Long> offsets = new HashMap<>();
        for (Entry entry : entries) {
            EventPointer pointer = entry.event.pointer();
            offsets.put(pointer.segment(), pointer.offset() + pointer.length());
            output.addAll(entry.output);
        }
        return new OutputCommitter.Batch(output, offsets, () -> {
            entries.forEach(entry -> removeFirst(entry.window));
            offsets.keySet().forEach(name -> onWindowChanged(segment(name)));
        });
    }

    private void scheduleTimeoutCheck() {
        long millis = Math.min(1_000, options.ackTimeout().toMillis() / 4);
        timeoutTimer = environment.schedule(Duration.ofMillis(millis), () -> {
            scheduleTimeoutCheck();
            checkTimeouts();
        });
    }

    private void checkTimeouts() {
        long deadline = environment.nanoTime() - options.ackTimeout().toNanos();
        List<PendingDelivery<?>> overdue = new ArrayList<>();
        for (Segment segment : segments.values()) {
            for (Entry entry : segment.window.entries()) {
                if (entry.delivery != null && entry.delivery.deliveredAtNanos - deadline < 0) {
                    overdue.add(entry.delivery);
                }
            }
        }
        for (PendingDelivery<?> delivery : overdue) {
            Runnable interrupt = delivery.timeoutAction();
            if (interrupt != null) {
                interrupt.run();
            } else {
                // The subscriber may still be working on the event, so a redelivery could overtake it.
                owner().fail(new ProcessingException(
                        delivery.event().pointer(),
                        "was not acknowledged within " + options.ackTimeout().toMillis()
                                + " ms; call ack or nack for every delivery, or increase ConsumerOptions.ackTimeout",
                        null));
                return;
            }
        }
    }

    @Override
    public Future<Void> stop() {
        isStopped = true;
        timeoutTimer.cancel();
        ready.clear();
        segments.keySet().forEach(source::stop);
        return committer == null ? Future.succeededFuture() : committer.stop();
    }
}
