/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ProtocolException;
import io.headrace.client.SealedException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.ConditionalCheckFailed;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.Reply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Appends to one segment under one writer ID, in order and exactly once. Connects on demand and reconnects after a
 * connection loss. The {@link Handler} decides how to proceed when the segment is sealed.
 *
 * <p>Events have increasing numbers. On each new connection, the segment store reports the last number stored for this
 * writer ID. Appends up to that number are durable, and the rest are resent with their original numbers. The store then
 * rejects appends for this writer ID on any other connection. Appends so old that the number may have expired fail
 * instead of being resent.
 *
 * <pre>
 *  IDLE ──ensureReady, append──► CONNECTING ──connected──► SETTING_UP ──handler accepts──► READY
 *   ▲                                │                         │                           │
 *   └────────after backoff────── PAUSED ◄──────────────── connection lost ─────────────────┘
 *
 *  any ──disconnect, takeAll──► IDLE
 *  any ──sealed, rejected, stop──► STOPPED ──takeAll──► IDLE
 * </pre>
 *
 * <p>Confined to the event loop.
 *
 * @param <A> the append type
 */
public final class SegmentAppender<A extends SegmentAppender.Append> implements StoreConnection.Exchange {
    /** The last event number of a writer ID with no stored events. Less than any valid number. */
    public static final long NO_NUMBER = AppendSetup.NEVER_WROTE;

    /**
     * Sending pauses while this many bytes are unacknowledged. At most two maximum-size appends are therefore in
     * flight, even after a reconnect.
     */
    private static final long MAX_BYTES_IN_FLIGHT = 2L * EventFrames.MAX_EVENT;

    /** A unit of data that is appended atomically. */
    public interface Append {
        /** Returns the number of events, which must be positive. */
        int eventCount();

        /** Returns the data size in bytes. */
        int bytes();

        /** Encodes the frames to send. Called again for each retransmission. */
        ByteBuf encode(ByteBufAllocator allocator, UUID writerId, long lastNumber, long requestId);
    }

    /** Receives appender callbacks. Implementations may call back into the appender at any time. */
    public interface Handler<A> {
        /**
         * Called when the writer ID is bound to a new connection. Appends resume when the returned future succeeds; a
         * failure is treated as a connection loss.
         *
         * @param lastNumber the last event number stored in the segment for this writer ID
         */
        default Future<Void> onSetUp(StoreConnection connection, long lastNumber) {
            return Future.succeededFuture();
        }

        /**
         * Called before {@link #onDurable} for the appends that an acknowledgement covers.
         *
         * @param length the segment length after the append that ends with event {@code lastNumber}
         */
        default void onAcknowledged(long lastNumber, long length) {}

        /** Called for each append once it is durable, in order. */
        void onDurable(A append);

        /** Called when appends have become durable or the result of {@link #ensureReady} may have changed. */
        default void onProgress() {}

        /** Called when a conditional append was not stored because the segment length did not match. */
        default void onConditionFailed(A append) {
            onFailed(new ProtocolException("segment store reported a failed condition for an unconditional append"));
        }

        /**
         * Called when the segment no longer accepts appends. The appender has stopped.
         *
         * @param cause a {@link SealedException}, or a {@link NotFoundException} if the segment was deleted
         */
        void onSealed(HeadraceException cause);

        /** Called after a non-retryable failure, or if the segment stays mirrored. The appender has stopped. */
        void onFailed(HeadraceException cause);
    }

    private enum State {
        /** Not connected, because no appends are pending. */
        IDLE,
        /** Looking up the segment's owner and connecting to it. */
        CONNECTING,
        /** Waiting for the store to report the last event number, and for the handler to accept it. */
        SETTING_UP,
        /** Connected and sending appends. */
        READY,
        /** Backing off before reconnecting. */
        PAUSED,
        /** Stopped; appends are not sent. */
        STOPPED
    }

    private record NumberedAppend<A>(A append, long lastNumber, long queuedMillis) {}

    private final LoopResources resources;
    private final String segment;
    private final UUID writerId;
    private final Handler<A> handler;

    /** Sent but unacknowledged appends. Their outcome is unknown while disconnected. */
    private final Deque<NumberedAppend<A>> sent = new ArrayDeque<>();

    /** Appends waiting to be sent, ordered after those in {@link #sent}. */
    private final Deque<NumberedAppend<A>> unsent = new ArrayDeque<>();

    private final Backoff backoff = ClientLoop.newBackoff();
    private State state = State.IDLE;
    private long sentBytes;
    private long lastNumber;
    private long writeOffset = -1;

    /** Identifies the current connection attempt. Late results from earlier attempts are ignored. */
    private int attempt;

    // Per-connection state.
    private @Nullable StoreConnection connection;
    private long requestId;
    private Cancellable setupTimer = () -> {};
    private boolean isAwaitingWritable;

    public SegmentAppender(LoopResources resources, String segment, UUID writerId, Handler<A> handler) {
        this.resources = resources;
        this.segment = segment;
        this.writerId = writerId;
        this.handler = handler;
    }

    /**
     * Returns whether an append would be sent immediately. If not, connects if necessary and calls
     * {@link Handler#onProgress} when the result may have changed.
     */
    public boolean ensureReady() {
        if (state == State.IDLE) {
            connect();
        }
        StoreConnection conn = connection;
        return conn != null && unsent.isEmpty() && maySend(conn);
    }

    /** Continues event numbering after {@code number}, which must exceed all previous numbers. */
    public void beginAfter(long number) {
        lastNumber = number;
    }

    /** Returns the last event number assigned to an append. */
    public long lastNumber() {
        return lastNumber;
    }

    /** Queues an append and sends it as soon as possible. */
    public void append(A append) {
        lastNumber += append.eventCount();
        unsent.add(new NumberedAppend<>(append, lastNumber, resources.loop().currentTimeMillis()));
        if (state == State.IDLE) {
            connect();
        } else {
            sendAll();
        }
    }

    /** Returns the number of unacknowledged appends. */
    public int inFlight() {
        return sent.size() + unsent.size();
    }

    /** Identifies the current connection attempt. The value changes as soon as the attempt is abandoned. */
    int attempt() {
        return attempt;
    }

    /** Returns the total size of sent but unacknowledged appends. */
    long sentBytes() {
        return sentBytes;
    }

    /** Returns the oldest unacknowledged append, or null if all are acknowledged. */
    public @Nullable A oldest() {
        NumberedAppend<A> first = sent.isEmpty() ? unsent.peek() : sent.peek();
        return first == null ? null : first.append;
    }

    /** Returns the sent but unacknowledged appends up to the given event number, in order. */
    List<A> sentUpTo(long number) {
        List<A> appends = new ArrayList<>();
        for (NumberedAppend<A> entry : sent) {
            if (entry.lastNumber > number) {
                break;
            }
            appends.add(entry.append);
        }
        return appends;
    }

    /** Returns the first append that remains to be sent if the segment has the given last event number, or null. */
    @Nullable
    A firstNotStored(long number) {
        return Stream.concat(sent.stream().filter(entry -> entry.lastNumber > number), unsent.stream())
                .map(NumberedAppend::append)
                .findFirst()
                .orElse(null);
    }

    /** Returns whether any unacknowledged append matches. */
    boolean anyInFlight(Predicate<A> condition) {
        return Stream.concat(sent.stream(), unsent.stream()).anyMatch(entry -> condition.test(entry.append));
    }

    /** Returns the segment length from the last acknowledgement, or -1 if none was received. */
    public long writeOffset() {
        return writeOffset;
    }

    /** Returns whether a connection loss has left the outcome of some appends unknown. */
    public boolean isInDoubt() {
        return state != State.READY && !sent.isEmpty();
    }

    /** Releases the connection until the next append. Must not be called while appends are in flight. */
    public void disconnect() {
        StoreConnection conn = connection;
        if (conn != null) {
            conn.unregister(requestId);
        }
        setupTimer.cancel();
        connection = null;
        isAwaitingWritable = false;
        attempt++;
        if (state != State.STOPPED) {
            state = State.IDLE;
        }
    }

    /** Stops sending and ignores further responses. */
    public void stop() {
        disconnect();
        state = State.STOPPED;
    }

    /**
     * Disconnects, then removes and returns all unacknowledged appends in order. The appender can be reused afterwards.
     */
    public List<A> takeAll() {
        disconnect();
        state = State.IDLE;
        requeueSent();
        List<A> all = new ArrayList<>(unsent.size());
        unsent.forEach(entry -> all.add(entry.append));
        unsent.clear();
        return all;
    }

    private void connect() {
        state = State.CONNECTING;
        attempt++;
        Purpose use = SegmentName.isReaderGroupSegment(segment) ? Purpose.GROUP_UPDATE : Purpose.APPEND;
        await(resources.stores().connect(segment, use), this::setUp);
    }

    /**
     * Passes the result of {@code step} to {@code next}, unless the attempt has been abandoned. A failure is treated as
     * a connection loss.
     */
    private <R> void await(Future<R> step, Consumer<R> next) {
        int current = attempt;
        step.onComplete(
                result -> {
                    if (attempt == current) {
                        next.accept(result);
                    }
                },
                cause -> {
                    if (attempt == current) {
                        handleConnectionFailure(cause);
                    }
                });
    }

    private void setUp(StoreConnection conn) {
        state = State.SETTING_UP;
        connection = conn;
        int current = attempt;
        setupTimer = resources.stores().detectMirroredAfterDeadline(segment, cause -> {
            if (attempt == current && state == State.SETTING_UP) {
                stop();
                handler.onFailed(cause);
            }
        });
        requestId = conn.register(this);
        conn.send(
                new SetupAppend(requestId, writerId, segment, resources.stores().token(segment)));
    }

    private void completeSetup(long stored) {
        NumberedAppend<A> inDoubt = sent.peek();
        if (stored == NO_NUMBER
                && inDoubt != null
                && AttributeLifetime.mayHaveExpired(resources.loop().currentTimeMillis() - inDoubt.queuedMillis)) {
            stop();
            handler.onFailed(ClientErrors.outcomeExpired(segment));
            return;
        }
        int current = attempt;
        setupTimer.cancel();
        backoff.reset();
        acknowledge(stored);
        if (attempt == current) {
            requeueSent();
            state = State.READY;
            resumeSending();
        }
    }

    /** Requeues sent appends that were not stored. */
    private void requeueSent() {
        while (!sent.isEmpty()) {
            unsent.addFirst(sent.removeLast());
        }
        sentBytes = 0;
    }

    private void resumeSending() {
        sendAll();
        handler.onProgress();
    }

    private void sendAll() {
        StoreConnection conn = connection;
        while (conn != null && !unsent.isEmpty() && maySend(conn)) {
            NumberedAppend<A> next = unsent.remove();
            sent.add(next);
            sentBytes += next.append.bytes();
            conn.send(allocator -> next.append.encode(allocator, writerId, next.lastNumber, requestId));
        }
    }

    /** Returns whether the next append can be sent. If not, {@link #resumeSending} is called when that may have changed. */
    private boolean maySend(StoreConnection conn) {
        if (state != State.READY || sentBytes >= MAX_BYTES_IN_FLIGHT) {
            return false;
        }
        boolean isWritable = conn.isWritable();
        if (!isWritable && !isAwaitingWritable) {
            isAwaitingWritable = true;
            conn.whenWritable(() -> {
                if (connection == conn) {
                    isAwaitingWritable = false;
                    resumeSending();
                }
            });
        }
        return isWritable;
    }

    @Override
    public void onReply(Reply reply) {
        if (reply instanceof DataAppended appended) {
            handler.onAcknowledged(appended.eventNumber(), appended.currentSegmentWriteOffset());
            writeOffset = Math.max(writeOffset, appended.currentSegmentWriteOffset());
            acknowledge(appended.eventNumber());
            resumeSending();
        } else if (reply instanceof AppendSetup setup) {
            StoreConnection conn = connection;
            if (state == State.SETTING_UP && conn != null) {
                await(
                        handler.onSetUp(conn, setup.lastEventNumber()),
                        accepted -> completeSetup(setup.lastEventNumber()));
            }
        } else if (reply instanceof ConditionalCheckFailed failed) {
            onConditionFailed(failed.eventNumber());
        } else {
            onRejected(StoreConnectionPool.toError(segment, reply));
        }
    }

    private void onRejected(HeadraceException cause) {
        if (cause.isRetryable()) {
            handleConnectionFailure(cause);
            return;
        }
        if (state == State.READY) {
            requeueSent(); // responses are ordered, so appends that are still unacknowledged were not stored
        }
        stop();
        if (cause instanceof SealedException || cause instanceof NotFoundException) {
            handler.onSealed(cause);
        } else {
            handler.onFailed(cause);
        }
    }

    private void acknowledge(long number) {
        for (NumberedAppend<A> first = sent.peek(); first != null && first.lastNumber <= number; first = sent.peek()) {
            removeFirst();
            handler.onDurable(first.append);
        }
    }

    private void removeFirst() {
        sentBytes -= sent.remove().append.bytes();
    }

    private void onConditionFailed(long number) {
        NumberedAppend<A> first = sent.peek();
        if (first != null && first.lastNumber == number) {
            removeFirst();
            handler.onConditionFailed(first.append);
            resumeSending();
        }
    }

    @Override
    public void onConnectionLost(HeadraceException cause) {
        if (connection != null) {
            handleConnectionFailure(cause);
        }
    }

    private void handleConnectionFailure(Throwable cause) {
        disconnect();
        resources.stores().invalidateOwner(segment);
        HeadraceException error = ClientErrors.of(cause);
        if (!error.isRetryable()) {
            stop();
            handler.onFailed(error);
            return;
        }
        state = State.PAUSED;
        int current = attempt;
        var unused = resources.loop().schedule(backoff.nextWithJitter(), () -> {
            if (attempt == current) {
                onBackoffElapsed();
            }
        });
    }

    private void onBackoffElapsed() {
        state = State.IDLE;
        if (inFlight() > 0) {
            connect();
        } else {
            handler.onProgress();
        }
    }
}
