/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.bridge.flow.FeedAccountant;
import io.headrace.bridge.flow.FeedBuffer;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.PeerSubscription;
import io.headrace.bridge.flow.ReaderScheduler;
import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.ProtocolException;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.EventFilter;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.formats.StreamCursor;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Delivers one stream to one sink, each event once and in order for its key, subject to permits and backpressure. At most
 * one batch is in flight. See the package description for how it chooses its source.
 */
public final class FeedSubscription implements PeerSubscription, ReaderScheduler.Client, FeedAccountant.Subscriber {
    /** A batch ends once it reaches this size. */
    static final int BATCH_BYTES = 32 << 10;

    /** Bounds the time that one call spends on events that it does not send. */
    private static final int MAX_SCANNED_EVENTS = 4_096;

    /** While others wait, a reader is closed after this time, or sooner if its peer is not consuming. */
    private static final long TURN_MILLIS = 2_000;

    /** A reader without progress is closed after this time if its peer is not consuming or others wait. */
    private static final long STALL_MILLIS = 20_000;

    private enum State {
        /** Not started, or waiting for the stream's tail. */
        RESOLVING,
        /** Has or awaits the reader of the first events, which are sorted across segments. */
        READING_SORTED,
        /** Has or awaits its own reader, which stops at the tail. */
        CATCHING_UP,
        /** Has or awaits its own unbounded reader for one turn, because the tail is outdated while the stream scales. */
        READING_AHEAD,
        /** Attached to the stream's feed. */
        SHARING,
        /** Has no source until the peer consumes again. */
        SUSPENDED,
        CLOSED
    }

    private final SubscriptionHub hub;
    private final FeedEnvironment environment;
    private final StreamName stream;
    private final EventFilter filter;
    private final FeedSink sink;
    private final MemoryLimiter.Reservation memory;
    private final SubscriberPosition position = new SubscriberPosition();

    private State state = State.RESOLVING;
    private @Nullable FeedSource source;

    /** The result of the latest lookup. */
    private @Nullable StreamCursor tail;

    /** Null unless the subscription has yet to open this reader. */
    private @Nullable IntFunction<Flowable<Event<byte[]>>> sortedEvents;

    private long permits;
    private long openedMillis;
    private long progressMillis;

    /** The size of the events that this subscription's own reader has filtered out of the current batch. */
    private long scannedBytes;

    /** Whether a batch is being built or sent. */
    private boolean isBusy;

    private boolean hasCaughtUp;
    private boolean hasSuppliedPosition;

    /** Whether events were filtered out since the position was last reported. */
    private boolean hasUnreportedProgress;

    /** Whether a feed has failed since the last event. */
    private boolean hasRetried;

    FeedSubscription(
            SubscriptionHub hub, FeedEnvironment environment, StreamName stream, EventFilter filter, FeedSink sink) {
        this.hub = hub;
        this.environment = environment;
        this.stream = stream;
        this.filter = filter;
        this.sink = sink;
        this.memory = hub.state.reserve(sink.owner(), PeerLimits.SUBSCRIPTION_BYTES);
    }

    /**
     * Starts the subscription. Failures are reported to the sink.
     *
     * @param from any start other than a time, which the caller must resolve first
     * @return completes when the stream has been looked up, and never fails
     */
    public Future<Void> start(ReadFrom from) {
        return start(from, null);
    }

    /**
     * Like {@link #start(ReadFrom)}, with a given order for the first events. The order is abandoned if the peer stalls.
     *
     * @param sorted reads events without gaps from the segments of the start cut, with the given buffer size
     */
    public Future<Void> start(ReadFrom from, @Nullable IntFunction<Flowable<Event<byte[]>>> sorted) {
        sortedEvents = sorted;
        StreamCut supplied = ReadPositionFormat.cutOf(stream, from);
        if (supplied != null) {
            position.moveTo(StreamCursor.of(supplied));
        } else if (from instanceof ReadFrom.Time) {
            throw new IllegalArgumentException("a time must be resolved to a stream cut");
        }
        hasSuppliedPosition = position.isKnown();
        Promise<Void> started = Promise.promise();
        lookUpTail(found -> {
            if (found.succeeded() && state != State.CLOSED && tryAdmit(found.result())) {
                if (from instanceof ReadFrom.Latest) {
                    position.moveTo(found.result());
                }
                sink.onSubscribed(position.isKnown() ? position.cursor() : null);
            }
            onTail(found);
            started.complete();
        });
        return started.future();
    }

    /** Looks up the tail, and first moves the position to its history. Fails if the position follows lost events. */
    private void lookUpTail(Consumer<AsyncResult<StreamCursor>> callback) {
        hub.lookUpTail(stream, found -> {
            if (found.failed()
                    || state == State.CLOSED
                    || !position.isOutside(found.result().history())) {
                callback.accept(found);
                return;
            }
            environment.toCurrentHistory(position.cursor().toCut()).onComplete(moved -> {
                // The peer learns its first position from the start of the subscription.
                if (moved.succeeded()
                        && position.moveTo(StreamCursor.of(moved.result()))
                        && tail != null
                        && state != State.CLOSED) {
                    reportPosition();
                    var unused = sink.flush();
                }
                callback.accept(moved.failed() ? Future.failedFuture(moved.cause()) : found);
            });
        });
    }

    /** Fails the subscription if its owner cannot afford it. */
    private boolean tryAdmit(StreamCursor end) {
        try {
            hub.accountant.add(stream, this, end.size());
            return true;
        } catch (ProblemException e) {
            fail(e);
            return false;
        }
    }

    @Override
    public void reserveMemory(int segments) {
        memory.resize(PeerLimits.subscriptionBytes(segments));
    }

    @Override
    public void permit(long count) {
        permits = permits + count < 0 ? Long.MAX_VALUE : permits + count;
        pump();
    }

    @Override
    public void cancel() {
        leaveSource(State.CLOSED);
        memory.release();
        hub.accountant.remove(stream, this);
    }

    public boolean isClosed() {
        return state == State.CLOSED;
    }

    /** Ends the subscription with an error, unless it has already ended. */
    @Override
    public void fail(Throwable cause) {
        if (state != State.CLOSED) {
            cancel();
            sink.onFailure(cause);
        }
    }

    /** Returns whether the peer has supplied a position that has not led to the tail yet. */
    private boolean isUnconfirmed() {
        return hasSuppliedPosition && !hasCaughtUp;
    }

    private void failOnPosition(String problem) {
        fail(ReadPositionFormat.invalidPosition(problem));
    }

    // ---- Choosing a source

    private void leaveSource(State next) {
        if (state != State.CLOSED) {
            state = next;
        }
        if (source != null) {
            source.close();
            source = null;
        }
        hub.releaseReader(this);
    }

    private void resolve() {
        leaveSource(State.RESOLVING);
        lookUpTail(this::onTail);
    }

    private void onTail(AsyncResult<StreamCursor> found) {
        if (found.failed()) {
            fail(found.cause());
        } else if (state == State.RESOLVING) {
            // One lookup is not proof, because a previous owner of the segment may have answered it.
            if (tail != null
                    && isUnconfirmed()
                    && position.cursor().isBeyond(tail)
                    && position.cursor().isBeyond(found.result())) {
                failOnPosition("is beyond the end of stream " + stream);
                return;
            }
            tail = found.result();
            chooseSource(tail);
        }
    }

    private void chooseSource(StreamCursor end) {
        state = State.CATCHING_UP;
        if (sortedEvents != null) {
            state = State.READING_SORTED;
        } else if (position.isKnown() && !end.hasReached(position.cursor())) {
            state = State.READING_AHEAD;
        } else if (position.isKnown() && position.cursor().hasSameSegments(end)) {
            long distance = distanceTo(end);
            if (distance <= FeedBuffer.MAX_BYTES) {
                hub.ensureFeed(stream, end);
            }
            if (tryAttach()) {
                return;
            }
            if (distance == 0) {
                state = State.READING_AHEAD;
                reportCaughtUp();
            }
        }
        if (state != State.CLOSED) {
            hub.requestReader(
                    this,
                    Math.max(end.size(), position.isKnown() ? position.cursor().size() : 0));
        }
    }

    private long distanceTo(StreamCursor end) {
        long bytes = 0;
        for (int i = 0; i < end.size(); i++) {
            bytes += end.offsetAt(i) - position.cursor().offsetAt(i);
        }
        return bytes;
    }

    private boolean tryAttach() {
        TailFeed feed = hub.feedOf(stream);
        if (feed == null || !feed.covers(position.cursor())) {
            return false;
        }
        leaveSource(State.SHARING);
        position.startFeed();
        source = feed.attach(this::pump);
        pump();
        return true;
    }

    @Override
    public BudgetOwner owner() {
        return sink.owner();
    }

    @Override
    public StreamName resource() {
        return stream;
    }

    @Override
    public void openReader() {
        FeedReader reader = new FeedReader(environment, sink.bufferBytes(), this::pump);
        source = reader;
        openedMillis = environment.nowMillis();
        progressMillis = openedMillis;
        ReadFrom from = position.startReader();
        Flowable<Event<byte[]>> events = sortedEvents != null
                ? sortedEvents.apply(sink.bufferBytes())
                : environment.read(
                        stream, from, state == State.CATCHING_UP ? tail().toCut() : null, filter, sink.bufferBytes());
        sortedEvents = null;
        events.subscribe(reader);
    }

    @Override
    public void checkReader(boolean areOthersWaiting) {
        long idle = environment.nowMillis() - progressMillis;
        boolean isTurnOver = environment.nowMillis() - openedMillis >= TURN_MILLIS;
        boolean isStalled =
                (isBusy || isBlocked()) && idle >= (areOthersWaiting ? SubscriptionHub.TICK_MILLIS : STALL_MILLIS);
        boolean mustYield = areOthersWaiting && isTurnOver && (progressMillis > openedMillis || idle >= STALL_MILLIS);
        if (isStalled || mustYield || (isTurnOver && state == State.READING_AHEAD)) {
            leaveSource(State.SUSPENDED);
            pump();
        }
    }

    private StreamCursor tail() {
        return Objects.requireNonNull(tail);
    }

    private void onSourceTerminated(@Nullable Throwable failure) {
        if (failure != null && state == State.SHARING && !hasRetried && !(failure instanceof UnavailableException)) {
            // The feed may have failed at data that is before this subscription's position.
            hasRetried = true;
            resolve();
        } else if (failure instanceof ProtocolException && isUnconfirmed()) {
            failOnPosition("is not at the start of an event (" + failure.getMessage() + ")");
        } else if (failure != null) {
            fail(failure);
        } else if (state == State.READING_SORTED) {
            resolve();
        } else if (state == State.CATCHING_UP) {
            onTailReached();
        } else {
            reportCaughtUp();
            cancel();
            sink.onEnd();
        }
    }

    private void onTailReached() {
        leaveSource(State.RESOLVING);
        // The reader may have skipped segments.
        hasUnreportedProgress |= filter.keys() != null
                && position.isKnown()
                && !position.cursor().hasReached(tail());
        if (position.moveTo(tail()) || hasUnreportedProgress) {
            reportPosition();
            var unused = sink.flush();
        }
        reportCaughtUp();
        if (state != State.CLOSED && !tryAttach()) {
            resolve();
        }
    }

    // ---- Delivery

    private boolean isBlocked() {
        return permits == 0 || sink.isFull();
    }

    @Override
    public void pump() {
        if (source != null && source.status() == FeedSource.Status.OVERRUN) {
            leaveSource(State.SUSPENDED);
        }
        if (isBusy) {
            return;
        }
        if (source != null) {
            isBusy = true;
            reportProgress(source);
            checkCaughtUp();
            scannedBytes = 0;
            sendBatch().onComplete(sent -> sink.awaitQuota(scannedBytes).onComplete(granted -> onBatchSent()));
        } else if (state == State.SUSPENDED && !isBlocked()) {
            resolve();
        }
    }

    private void onBatchSent() {
        checkCaughtUp();
        isBusy = false;
        if (source == null || source.status() == FeedSource.Status.OVERRUN) {
            pump();
        } else if (source.status() == FeedSource.Status.TERMINATED) {
            onSourceTerminated(source.failure());
        } else if (source.peek() != null && !isBlocked()) {
            environment.yieldThen(this::pump);
        } else if (hasCaughtUp) {
            // Until then, the events of other keys show when the tail is reached.
            KeySelection keys = filter.keys();
            if (keys != null) {
                source.select(keys);
            }
        }
    }

    private void checkCaughtUp() {
        if (!hasCaughtUp && state == State.SHARING && position.cursor().hasReached(tail())) {
            reportCaughtUp();
        }
    }

    private void reportCaughtUp() {
        if (!hasCaughtUp) {
            hasCaughtUp = true;
            sink.onCaughtUp(position.cursor());
        }
    }

    /** Moves past the events that the source has omitted, so that they are not read again after a reconnect. */
    private void reportProgress(FeedSource current) {
        StreamCursor progress = sink.isFull() ? null : current.takeProgress();
        if (progress == null) {
            return;
        }
        if (position.isOutside(progress.history())) {
            leaveSource(State.SUSPENDED);
            return;
        }
        if (position.advanceTo(progress)) {
            hasRetried = false;
            hasUnreportedProgress = true;
        }
        if (hasUnreportedProgress) {
            reportPosition();
        }
    }

    private void reportPosition() {
        hasUnreportedProgress = false;
        sink.addPosition(position.cursor());
    }

    private Future<Void> sendBatch() {
        long bytes = 0;
        for (int scanned = 0; source != null && bytes < BATCH_BYTES && scanned < MAX_SCANNED_EVENTS; scanned++) {
            FeedSource current = source;
            FeedEvent event = current.peek();
            if (event == null || permits == 0 || (scanned == 0 && sink.isFull()) || (event.isLarge() && bytes > 0)) {
                break;
            }
            current.advance();
            progressMillis = event.receivedMillis;
            // The position of a sorted event covers only its own segment.
            event.isRefreshPoint &= state != State.READING_SORTED;
            if (isNext(event)) {
                if (event.isLarge()) {
                    return sendLarge(event);
                }
                bytes += deliver(event);
            }
        }
        return state == State.CLOSED ? Future.succeededFuture() : sink.flush();
    }

    /** Returns whether an event is to be delivered now. May leave the source. */
    private boolean isNext(FeedEvent event) {
        return switch (position.relate(event)) {
            case PAST -> false;
            case NEXT -> true;
            case NEXT_WITH_NEW_SEGMENTS -> {
                reportPosition();
                yield true;
            }
            case DIVERGED, OTHER_HISTORY -> {
                leaveSource(State.SUSPENDED);
                yield false;
            }
            case INSIDE -> {
                failOnPosition("is inside event " + event.event().pointer());
                yield false;
            }
        };
    }

    /** Moves past an event, and adds it to the batch if it passes the filter. Returns the number of bytes added. */
    private int deliver(FeedEvent event) {
        if (event.isRefreshPoint && hasUnreportedProgress) {
            reportPosition();
        }
        position.pass(event);
        hasRetried = false;
        if (!filter.test(event.event())) {
            hasUnreportedProgress = true;
            scannedBytes += state == State.SHARING ? 0 : event.event().pointer().length();
            return 0;
        }
        permits--;
        return sink.add(event, position.cursor());
    }

    /** The subscription stays busy meanwhile, so its position cannot change even if it loses its source. */
    private Future<Void> sendLarge(FeedEvent event) {
        if (state != State.SHARING || filter.acceptsAll()) {
            return fetchAndSend(event);
        }
        return event.fetchMetadata(environment).transform(metadata -> {
            if (metadata.failed() || filter.test(metadata.result())) {
                return fetchAndSend(event);
            }
            position.pass(event);
            hasUnreportedProgress = true;
            return state == State.CLOSED ? Future.succeededFuture() : sink.flush();
        });
    }

    private Future<Void> fetchAndSend(FeedEvent event) {
        return sink.fetch(event.event(), () -> state != State.CLOSED, fetched -> {
                    deliver(new FeedEvent(fetched));
                    return sink.flush();
                })
                .onFailure(cause -> {
                    if (cause instanceof DamagedDataException damage && damage.resumeOffset() >= 0) {
                        position.pass(event); // an operator has skipped the damaged range
                    } else {
                        fail(cause);
                    }
                });
    }
}
