/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.DeserializationException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HandlerException;
import io.headrace.client.HeadraceException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.Serializer;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.headrace.client.internal.group.DeliveryWindow.State;
import io.headrace.client.internal.group.SegmentProgress.Role;
import io.headrace.client.internal.read.EventDecoder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Emits deliveries and tracks their responses. The position advances past an event once it and all previous
 * events in its segment have been acknowledged and, if there is an {@link OutputCommitter}, committed. Checkpoints are
 * passed immediately at that position, so a slow member never blocks the others. Confined to the event loop.
 */
final class DeliveryDispatcher<T>
        implements EventDispatcher<PendingDelivery<T>>, FailureResolver.Listener, ReplayTracker.Dispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryDispatcher.class);

    /**
     * How long a segment that is being released continues with the events that precede already processed ones. A
     * Pravega reader or a transformer resumes at the first gap and repeats the rest, whereas waiting delays the handover.
     */
    private static final Duration GAP_CLOSING_TIME = Duration.ofSeconds(1);

    private static final Duration MAX_PROBE_INTERVAL = Duration.ofSeconds(1);

    /** A shorter range of processed events is read again, which is faster than a new request. */
    private static final long MIN_SKIP_BYTES = 1 << 20;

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

        /** Starts reading at an offset. */
        final LongConsumer opener;

        Phase phase = Phase.READING;
        boolean isPaused;
        boolean isStalled;
        boolean isPauseReported;

        Segment(DeliveryWindow window, LongConsumer opener) {
            this.window = window;
            this.opener = opener;
            this.isStalled = window.inherited.role() == Role.STALLED;
        }
    }

    private final GroupEnvironment environment;
    private final SegmentSource<ByteBuffer> source;
    private final Serializer<T> serializer;
    private final ConsumerOptions options;
    private final ConsumerState consumer;
    private final FailureResolver failures;
    private final ReplayTracker replays;
    private final CrashGuard crashes;
    private final DeliveryTimer timeouts;
    private final @Nullable OutputCommitter committer;

    private final Map<String, Segment> segments = new LinkedHashMap<>();
    private final DeliveryQueue ready = new DeliveryQueue();
    private final AtomicBoolean isStaleResponseLogged = new AtomicBoolean();

    private @Nullable Owner owner;

    /** The segment whose event the source is emitting, during which it cannot be paused. */
    private @Nullable Segment emitting;

    private long pendingBytes;
    private long nowNanos;

    private boolean isAwaitingProbe;

    /** Null until {@link #finishCalls} is called. */
    private volatile @Nullable Promise<Void> callsFinished;

    private volatile boolean isStopped;

    /** @param committer commits the output of processed events, or null if they have none */
    DeliveryDispatcher(
            GroupEnvironment environment,
            SegmentSource<ByteBuffer> source,
            Serializer<T> serializer,
            ConsumerOptions options,
            ConsumerState consumer,
            FailureResolver.DeadLetterSink deadLetters,
            ReplaySource replaySource,
            @Nullable OutputCommitter committer) {
        this.environment = environment;
        this.source = source;
        this.serializer = serializer;
        this.options = options;
        this.consumer = consumer;
        this.failures = new FailureResolver(options, deadLetters, this);
        this.replays = new ReplayTracker(replaySource, this, environment::nanoTime);
        this.crashes = new CrashGuard(environment, consumer.hasHandler);
        this.timeouts = new DeliveryTimer(environment, options, consumer.hasHandler, this::deliveries);
        this.committer = committer;
    }

    @Override
    public void start(Owner member, GroupState state) {
        owner = member;
        timeouts.start(member);
        replays.start(member);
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
    public Optional<ReplayTracker> replays() {
        return Optional.of(replays);
    }

    @Override
    public Collection<String> openSegments() {
        return segments.keySet();
    }

    @Override
    public boolean acceptsReplay(String name) {
        Phase phase = segment(name).phase;
        return (phase == Phase.READING || phase == Phase.FINISHED) && !isStopped && !isFull();
    }

    @Override
    public Entry addReplay(String name, Replay replay, Event<ByteBuffer> event) {
        DeliveryWindow window = segment(name).window;
        long before = window.bytes();
        Entry entry = window.addReplay(replay, event);
        pendingBytes += window.bytes() - before;
        environment.execute(owner()::wakeSubscriber);
        return entry;
    }

    @Override
    public int failuresOf(Entry entry) {
        return crashes.failuresOf(entry);
    }

    /** Counting crashes helps only if the failure policy can pass over an event. */
    @Override
    public SegmentProgress inherit(SegmentProgress progress) {
        return progress.withOwners(
                options.onFailure() instanceof FailurePolicy.Fail ? 0 : Math.min(progress.owners(), 1) + 1);
    }

    @Override
    public boolean supportsEarlySuccessors() {
        return committer == null;
    }

    @Override
    public void open(
            String name,
            SegmentPosition position,
            long endOffset,
            SegmentProgress progress,
            Collection<String> predecessors,
            Runnable onFinished) {
        DeliveryWindow window = new DeliveryWindow(name, options.keyOrder(), committer != null, ready, progress);
        predecessors.forEach(predecessor -> window.follow(segment(predecessor).window));
        Segment segment = new Segment(window, offset -> {
            window.skipTo(offset);
            source.open(name, new SegmentPosition(offset, position.range()), endOffset, onFinished);
        });
        segments.put(name, segment);
        long start = committer == null ? progress.nextUnprocessed(position.offset()) : position.offset();
        crashes.onOpened(name, start, progress.owners(), owner());
        if (committer != null) {
            committer.onSegmentAcquired();
        }
        segment.opener.accept(start);
    }

    @Override
    public void drain(String name, boolean isReleasing) {
        Segment segment = segment(name);
        if (isReleasing) {
            source.stop(name);
            segment.phase = Phase.CLOSING_GAPS;
            segment.window.abandonUnstarted();
            recall(segment);
            var unused = environment.schedule(GAP_CLOSING_TIME, () -> {
                if (!isStopped && segments.get(name) == segment) {
                    segment.phase = Phase.ABANDONING;
                    segment.window.abandonWaiting();
                    recall(segment);
                    onWindowChanged(segment);
                }
            });
        } else {
            segment.phase = Phase.FINISHED;
            segment.isStalled = committer == null;
        }
        onWindowChanged(segment);
    }

    private void recall(Segment segment) {
        segment.window
                .deliveries()
                .toList()
                .forEach(consumer.hasHandler ? PendingDelivery::withdraw : PendingDelivery::recall);
    }

    @Override
    public boolean isDrained(String name) {
        Segment segment = segment(name);
        return segment.phase != Phase.READING && segment.window.isFinished() && !segment.window.hasProcessedPrefix();
    }

    @Override
    public void close(String name) {
        segment(name).window.close();
        pendingBytes -= segment(name).window.bytes();
        segments.remove(name);
        source.close(name);
        crashes.onClosed(name);
        replays.onSegmentClosed(name);
        segments.values().forEach(this::updateFlowControl);
        owner().wakeSubscriber();
    }

    @Override
    public long processedOffset(String name) {
        return segment(name).window.firstOffset().orElse(source.offset(name));
    }

    @Override
    public SegmentProgress progress(String name, boolean isEarly, int maxEntries) {
        DeliveryWindow window = segment(name).window;
        if (isEarly) {
            return window.progress(0, maxEntries, crashes::failuresOf).withRole(Role.EARLY);
        }
        long offset = processedOffset(name);
        boolean hasEndedCleanly = (isStopped && window.isFinished()) || isDrained(name);
        SegmentProgress progress =
                offset < 0 ? SegmentProgress.NONE : window.progress(offset, maxEntries, crashes::failuresOf);
        boolean isStalled = segment(name).isStalled && (!progress.failures().isEmpty() || replays.hasFailuresIn(name));
        return progress.withOwners(crashes.ownersOf(window, offset, hasEndedCleanly))
                .withRole(isStalled ? Role.STALLED : Role.CURRENT);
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
        if ((ready.isEmpty() && !canRead()) || (isAwaitingProbe && ready.isOutage())) {
            return false;
        }
        if (crashes.isIsolating()
                && (crashes.isStoring() || deliveries().findAny().isPresent())) {
            return false;
        }
        nowNanos = nanoTime();
        return mayStartCall(nowNanos);
    }

    /** Thread-safe. */
    boolean mayStartCall(long nanos) {
        return !isStopped && callsFinished == null && consumer.isRunning() && owner().hasLease(nanos);
    }

    /** Thread-safe. */
    long nanoTime() {
        return environment.nanoTime();
    }

    private boolean canRead() {
        return !isStopped && !isFull() && source.hasNext();
    }

    /** Each segment may hold one event regardless of its share, so many segments also need a common limit. */
    private boolean isFull() {
        return pendingBytes >= options.maxPendingBytes();
    }

    @Override
    public void emitNext(Consumer<PendingDelivery<T>> emitter) {
        if (consumer.maxBatchEvents > 1) {
            for (int count = 0; count < consumer.maxBatchEvents && canRead(); count++) {
                read(() -> {});
            }
            deliverNext(emitter);
        } else if (ready.needsNewEvent() && canRead()) {
            // Deliver within the callback, because the source may fail or finish as soon as it returns.
            read(() -> deliverNext(emitter));
        } else {
            deliverNext(emitter);
        }
    }

    private void read(Runnable onAdded) {
        source.emitNext(event -> {
            Segment segment = segment(event.pointer().segment());
            emitting = segment;
            long before = segment.window.bytes();
            segment.window.add(event);
            pendingBytes += segment.window.bytes() - before;
            onAdded.run();
        });
        Segment emitted = emitting;
        emitting = null;
        if (emitted != null) {
            skipProcessed(emitted);
            updateFlowControl(emitted);
        }
    }

    /** After a handover, minutes of processed events may follow a failing one. */
    private void skipProcessed(Segment segment) {
        DeliveryWindow window = segment.window;
        if (committer == null && !window.inherited.isEmpty() && segment.phase == Phase.READING && !isStopped) {
            long next = window.inherited.nextUnprocessed(window.endOffset());
            if (next - window.endOffset() >= MIN_SKIP_BYTES) {
                source.close(window.segment);
                segment.opener.accept(next);
            }
        }
    }

    private List<Entry> nextCall() {
        Entry next = ready.peek();
        if (next == null || !crashes.isIsolating()) {
            return ready.poll(consumer.maxBatchEvents);
        }
        if (next.failures < options.retry().maxAttempts()) {
            return crashes.charge(next, owner()) ? ready.poll(1) : List.of();
        }
        ready.poll(1);
        next.state = State.IN_PROGRESS;
        crashes.endIsolation();
        failures.resolveExhausted(next);
        return List.of();
    }

    private void deliverNext(Consumer<PendingDelivery<T>> emitter) {
        List<Entry> entries = isStopped ? List.of() : nextCall();
        if (entries.isEmpty()) {
            return;
        }
        for (Entry entry : entries) {
            entry.state = State.IN_PROGRESS;
            entry.wasDelivered = true;
        }
        List<Event<T>> events;
        try {
            events = entries.size() == 1
                    ? List.of(decode(entries.get(0)))
                    : entries.stream().map(this::decode).toList();
        } catch (DeserializationException e) {
            crashes.onCallEnded();
            onFailed(entries, HandlerException.permanent(e));
            return;
        }
        if (ready.isOutage()) {
            isAwaitingProbe = true;
            var unused = environment.schedule(
                    Collections.min(List.of(options.retry().initialDelay(), MAX_PROBE_INTERVAL)), () -> {
                        isAwaitingProbe = false;
                        owner().wakeSubscriber();
                    });
        }
        PendingDelivery<T> delivery = new PendingDelivery<>(this, entries, events, nowNanos);
        setDelivery(entries, delivery);
        emitter.accept(delivery);
    }

    /** The loops that run for every event use indexes, because {@code forEach} allocates an iterator and a lambda. */
    private static void setDelivery(List<Entry> entries, @Nullable PendingDelivery<?> delivery) {
        for (int i = 0; i < entries.size(); i++) {
            entries.get(i).delivery = delivery;
        }
    }

    private Event<T> decode(Entry entry) {
        return entry.event.map(bytes -> EventDecoder.value(serializer, entry.event.pointer(), bytes.duplicate()));
    }

    /**
     * Applies the subscriber's response to a delivery on the event loop. Thread-safe.
     *
     * @return false if the membership has ended
     */
    boolean respond(PendingDelivery<T> delivery, Runnable response) {
        if (isStopped) {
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
        if (!isStopped) {
            setDelivery(delivery.entries, null);
            crashes.onCallEnded();
            response.run();
        }
    }

    /** Thread-safe. */
    void logStaleAcknowledgement(EventPointer event) {
        if (!isStaleResponseLogged.getAndSet(true)) {
            LOG.warn(
                    "Event {} will be delivered again: it was acknowledged after the reader had left its group", event);
        }
    }

    void onAcknowledged(List<Entry> entries, List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        ready.onCallSucceeded();
        for (int i = 0; i < entries.size(); i++) {
            onProcessed(entries.get(i), output, outputBytes);
        }
    }

    private void onProcessed(Entry entry, List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        long before = entry.window.bytes();
        entry.window.onProcessed(entry, output, outputBytes);
        pendingBytes += entry.window.bytes() - before;
        if (entry.replay != null && committer == null) {
            replays.onFinished(entry.replay);
        }
        // After a synchronous acknowledgement, emitNext updates the flow control and the subscriber's turn continues.
        if (committer != null || emitting == null || emitting.window != entry.window) {
            onWindowChanged(segment(entry.window.segment));
        }
    }

    private void onCommitted(Entry entry) {
        long before = entry.window.bytes();
        entry.window.remove(entry);
        pendingBytes += entry.window.bytes() - before;
        if (entry.replay != null) {
            replays.onFinished(entry.replay);
        }
    }

    /** A batch that never started can be delivered as a batch again. */
    void onWithdrawn(List<Entry> entries) {
        entries.forEach(entry -> entry.wasDelivered = entries.size() == 1);
        onReleased(entries);
    }

    void onReleased(List<Entry> entries) {
        entries.forEach(entry -> entry.window.requeue(entry));
        entries.stream().map(entry -> segment(entry.window.segment)).distinct().forEach(segment -> {
            if (segment.phase == Phase.CLOSING_GAPS || segment.phase == Phase.ABANDONING) {
                segment.window.abandonWaiting();
            }
            onWindowChanged(segment);
        });
    }

    /** A failure is not charged if the bad event is unknown, or if the application's shutdown may have caused it. */
    void onFailed(List<Entry> entries, Throwable cause) {
        if (entries.size() > 1 || consumer.isClosing || callsFinished != null) {
            LOG.debug("Processing {} events failed", entries.size(), cause);
            onReleased(entries);
        } else {
            failures.resolve(entries.get(0), cause);
            owner().wakeSubscriber();
        }
    }

    @Override
    public void onRetry(Entry entry, Duration delay) {
        Segment segment = segment(entry.window.segment);
        ready.onCallFailed();
        entry.state = State.WAITING;
        if (segment.phase == Phase.ABANDONING || isStopped) {
            segment.window.abandonWaiting();
        } else {
            entry.retryTimer = environment.schedule(delay, () -> {
                ready.add(entry);
                owner().wakeSubscriber();
            });
            reportPause(entry);
        }
        onWindowChanged(segment);
    }

    /** Warns once if failing events delay other keys, because the events that wait for them have reached the limits. */
    private void reportPause(Entry failed) {
        if (failed.failures < FailureResolver.ATTEMPTS_BEFORE_WARNING || !ready.isEmpty()) {
            return;
        }
        for (Segment segment : segments.values()) {
            boolean isPaused = segment.phase == Phase.READING && (segment.isPaused || isFull());
            if (isPaused
                    && !segment.isPauseReported
                    && segment.window.deliveries().findAny().isEmpty()) {
                LOG.warn(
                        "Reading segment {} has paused with {} waiting events of {} bytes, while event {} keeps failing;"
                                + " fix the cause, or increase ConsumerOptions.maxPending",
                        segment.window.segment,
                        segment.window.size(),
                        segment.window.bytes(),
                        failed.event.pointer());
                segment.isPauseReported = true;
            }
            segment.isPauseReported &= isPaused;
        }
    }

    @Override
    public void onDiscarded(Entry entry) {
        onProcessed(entry, List.of(), 0);
    }

    @Override
    public void onFatal(HeadraceException cause) {
        finishCalls().onComplete(finished -> owner().fail(cause));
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
        checkCallsFinished();
    }

    /** Pauses a segment that has used its share of the limits, so that it cannot starve the others. */
    private void updateFlowControl(Segment segment) {
        if (segment == emitting || segment.phase != Phase.READING || isStopped) {
            return;
        }
        DeliveryWindow window = segment.window;
        long count = segments.size();
        boolean shouldPause = window.size() * count >= options.maxPendingEvents()
                || window.bytes() * count >= options.maxPendingBytes();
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
        List<Replay> replayed = new ArrayList<>();
        for (Entry entry : entries) {
            EventPointer pointer = entry.event.pointer();
            if (entry.replay == null) {
                offsets.put(pointer.segment(), pointer.offset() + pointer.length());
            } else {
                replayed.add(entry.replay);
            }
            output.addAll(entry.output);
        }
        return new OutputCommitter.Batch(output, offsets, replayed, () -> {
            entries.forEach(this::onCommitted);
            entries.stream()
                    .map(entry -> segment(entry.window.segment))
                    .distinct()
                    .forEach(this::onWindowChanged);
        });
    }

    private Stream<PendingDelivery<?>> deliveries() {
        return segments.values().stream().flatMap(segment -> segment.window.deliveries());
    }

    @Override
    public void extendTimeout(EventPointer event) {
        // A replayed event is in the window of another segment than its pointer names.
        segments.values()
                .forEach(segment -> segment.window.deliveryOf(event).ifPresent(PendingDelivery::extendTimeout));
    }

    @Override
    public Future<Void> finishCalls() {
        Promise<Void> finished = Objects.requireNonNullElseGet(callsFinished, Promise::promise);
        if (callsFinished == null) {
            callsFinished = finished;
            timeouts.limitDrain(finished);
            segments.values().forEach(this::recall);
            checkCallsFinished();
        }
        return finished.future();
    }

    @Override
    public boolean isFinishing() {
        return callsFinished != null;
    }

    private void checkCallsFinished() {
        Promise<Void> finished = callsFinished;
        if (finished == null
                || (!isStopped && consumer.hasHandler && deliveries().findAny().isPresent())) {
            return;
        }
        if (!isStopped
                && committer != null
                && segments.values().stream().anyMatch(open -> open.window.hasProcessedPrefix())) {
            committer.commitNow();
        } else {
            // Deferred, because the listeners stop this dispatcher.
            environment.execute(finished::tryComplete);
        }
    }

    @Override
    public Future<Void> stop() {
        isStopped = true;
        timeouts.stop();
        segments.keySet().forEach(source::stop);
        segments.values().forEach(segment -> segment.window.abandonWaiting());
        segments.values().forEach(this::recall);
        checkCallsFinished();
        Future<Void> committed = committer == null ? Future.succeededFuture() : committer.stop();
        return failures.pendingWrites().transform(ended -> committed);
    }
}
