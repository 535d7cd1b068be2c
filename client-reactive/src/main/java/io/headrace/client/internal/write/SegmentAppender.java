/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ProtocolException;
import io.headrace.client.SealedException;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.wire.Stores;
import io.headrace.client.internal.wire.Stores.Use;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.AppendSetup;
import io.headrace.codecs.wire.AppendReply.ConditionalCheckFailed;
import io.headrace.codecs.wire.AppendReply.DataAppended;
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
import org.jspecify.annotations.Nullable;

/**
 * Appends to one segment in the name of one writer id: in order, and each append once. Connects when there is something
 * to append, and again when the connection is lost. Its {@link Handler} decides what to do when the segment takes nothing
 * more.
 *
 * <p>Events have numbers, which grow. On each new connection the store first tells the last number that it has of this
 * writer id. So what it has stored counts as durable, and only the rest is sent again, with the same numbers. From then
 * on the store refuses appends of this writer id on any other connection.
 *
 * <pre>
 *  IDLE ──ready, append──► CONNECTING ──connected──► SETTING_UP ──the handler agrees──► READY
 *   ▲                          │                         │                              │
 *   └────after a pause──── PAUSED ◄──────────────── connection lost ────────────────────┘
 *
 *  any ──disconnect, takeAll──► IDLE
 *  any ──sealed, refused, stop──► STOPPED ──takeAll──► IDLE
 * </pre>
 *
 * <p>On the loop only.
 *
 * @param <A> what is appended
 */
public final class SegmentAppender<A extends SegmentAppender.Append> implements StoreConnection.Exchange {
    /** The last number of a writer id that has stored nothing; less than every number. */
    public static final long NO_NUMBER = AppendSetup.NEVER_WROTE;

    /**
     * Nothing is sent while this many bytes are not acknowledged. So at most two of the largest appends are under way,
     * also after a connection was lost.
     */
    private static final long MAX_BYTES_IN_FLIGHT = 2L * EventFrames.MAX_EVENT;

    /** Something that the segment takes as a whole. */
    public interface Append {
        /** How many events it counts as, above 0. */
        int eventCount();

        /** Size of its data. */
        int bytes();

        /** The frames to send; called again if they have to be sent again. */
        ByteBuf encode(ByteBufAllocator allocator, UUID writerId, long lastNumber, long requestId);
    }

    /** Is told what happens. May call the appender at any time. */
    public interface Handler<A> {
        /**
         * The writer id is bound to a new connection. Appends follow when the result succeeds. If it fails, the
         * connection counts as lost.
         *
         * @param lastNumber of all events that the segment has from this writer id
         */
        default Future<Void> onSetUp(StoreConnection connection, long lastNumber) {
            return Future.succeededFuture();
        }

        /** Called for each append, in order. */
        void onDurable(A append);

        /** {@link #ready} may have another answer now, or something became durable. */
        default void onProgress() {}

        /** The segment has another length than a conditional append expected; nothing was stored. */
        default void onConditionFailed(A append) {
            onFailed(new ProtocolException("the store found a condition in an append without one"));
        }

        /**
         * The segment takes nothing any more; the appender has stopped.
         *
         * @param cause {@link SealedException}, or {@link NotFoundException} if the segment is gone
         */
        void onSealed(HeadraceException cause);

        /** It is of no use to try again; the appender has stopped. */
        void onFailed(HeadraceException cause);
    }

    private enum State {
        /** There is no connection, since there was nothing to append. */
        IDLE,
        /** Looks for the store that has the segment, and connects to it. */
        CONNECTING,
        /** Waits for the store to tell what it has stored, and for the handler to agree. */
        SETTING_UP,
        /** Appends are sent. */
        READY,
        /** Waits before it connects again. */
        PAUSED,
        /** Sends nothing, whatever is appended. */
        STOPPED
    }

    private record Numbered<A>(A append, long lastNumber) {}

    private final Resources resources;
    private final String segment;
    private final UUID writerId;
    private final Handler<A> handler;

    /** Appends that were sent and not acknowledged. While there is no connection it is unknown whether they are stored. */
    private final Deque<Numbered<A>> sent = new ArrayDeque<>();

    /** Appends that are not stored, behind those that were sent. */
    private final Deque<Numbered<A>> unsent = new ArrayDeque<>();

    private final Backoff backoff = Loop.newBackoff();
    private State state = State.IDLE;
    private long sentBytes;
    private long lastNumber;
    private long writeOffset = -1;

    /** Number of the connection or attempt to connect. What comes late from an earlier one is ignored. */
    private int attempt;

    // For one connection.
    private @Nullable StoreConnection connection;
    private long requestId;
    private boolean awaitsWritable;

    public SegmentAppender(Resources resources, String segment, UUID writerId, Handler<A> handler) {
        this.resources = resources;
        this.segment = segment;
        this.writerId = writerId;
        this.handler = handler;
    }

    /**
     * Whether an append would be sent at once. If not, connects if necessary, and calls {@link Handler#onProgress} when that
     * may have changed.
     */
    public boolean ready() {
        if (state == State.IDLE) {
            connect();
        }
        StoreConnection to = connection;
        return to != null && unsent.isEmpty() && maySend(to);
    }

    /** Lets the next event have the number behind this one, which must be above all before. */
    public void beginAfter(long number) {
        lastNumber = number;
    }

    /** Appends as soon as that is possible. */
    public void append(A append) {
        lastNumber += append.eventCount();
        unsent.add(new Numbered<>(append, lastNumber));
        if (state == State.IDLE) {
            connect();
        } else {
            sendAll();
        }
    }

    /** How many appends are not acknowledged. */
    public int inFlight() {
        return sent.size() + unsent.size();
    }

    /** Size of the appends that were sent and not acknowledged. */
    long sentBytes() {
        return sentBytes;
    }

    /** The first append that is not acknowledged; null if there is none. */
    public @Nullable A oldest() {
        Numbered<A> first = sent.isEmpty() ? unsent.peek() : sent.peek();
        return first == null ? null : first.append;
    }

    /** How long the segment was when it last acknowledged something; -1 if it never did. */
    public long writeOffset() {
        return writeOffset;
    }

    /** Whether it is unknown of some appends if they are stored, because the connection was lost. */
    public boolean isInDoubt() {
        return state != State.READY && !sent.isEmpty();
    }

    /** Releases the connection until there is something to append; only while nothing is in flight. */
    public void disconnect() {
        StoreConnection from = connection;
        if (from != null) {
            from.end(requestId);
        }
        connection = null;
        awaitsWritable = false;
        attempt++;
        if (state != State.STOPPED) {
            state = State.IDLE;
        }
    }

    /** Sends nothing more and listens to nothing more. */
    public void stop() {
        disconnect();
        state = State.STOPPED;
    }

    /** Disconnects, and gives up all appends that are not acknowledged, in their order. It can be used again then. */
    public List<A> takeAll() {
        disconnect();
        state = State.IDLE;
        takeBack();
        List<A> all = new ArrayList<>(unsent.size());
        unsent.forEach(one -> all.add(one.append));
        unsent.clear();
        return all;
    }

    private void connect() {
        state = State.CONNECTING;
        attempt++;
        Use use = SegmentName.isOfReaderGroup(segment) ? Use.CHANGE_GROUP : Use.APPEND;
        await(resources.stores().connect(segment, use), this::setUp);
    }

    /** Goes on with a result, unless the attempt is given up meanwhile. A failure counts as a lost connection. */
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
                        lost(cause);
                    }
                });
    }

    private void setUp(StoreConnection to) {
        state = State.SETTING_UP;
        connection = to;
        requestId = to.begin(this);
        to.send(new SetupAppend(requestId, writerId, segment, resources.stores().token(segment)));
    }

    private void begin(long stored) {
        int current = attempt;
        backoff.succeeded();
        acknowledge(stored);
        if (attempt == current) {
            takeBack();
            state = State.READY;
            proceed();
        }
    }

    /** What was sent is not stored, and has to be sent again. */
    private void takeBack() {
        while (!sent.isEmpty()) {
            unsent.addFirst(sent.removeLast());
        }
        sentBytes = 0;
    }

    private void proceed() {
        sendAll();
        handler.onProgress();
    }

    private void sendAll() {
        StoreConnection to = connection;
        while (to != null && !unsent.isEmpty() && maySend(to)) {
            Numbered<A> next = unsent.remove();
            sent.add(next);
            sentBytes += next.append.bytes();
            to.send(allocator -> next.append.encode(allocator, writerId, next.lastNumber, requestId));
        }
    }

    /** If the next append has to wait, {@link #proceed} is called when that may have changed. */
    private boolean maySend(StoreConnection to) {
        if (state != State.READY || sentBytes >= MAX_BYTES_IN_FLIGHT) {
            return false;
        }
        boolean isWritable = to.isWritable();
        if (!isWritable && !awaitsWritable) {
            awaitsWritable = true;
            to.whenWritable(() -> {
                if (connection == to) {
                    awaitsWritable = false;
                    proceed();
                }
            });
        }
        return isWritable;
    }

    @Override
    public void onReply(Reply reply) {
        if (reply instanceof DataAppended appended) {
            writeOffset = Math.max(writeOffset, appended.currentSegmentWriteOffset());
            acknowledge(appended.eventNumber());
            proceed();
        } else if (reply instanceof AppendSetup setup) {
            StoreConnection to = connection;
            if (state == State.SETTING_UP && to != null) {
                await(handler.onSetUp(to, setup.lastEventNumber()), agreed -> begin(setup.lastEventNumber()));
            }
        } else if (reply instanceof ConditionalCheckFailed failed) {
            onConditionFailed(failed.eventNumber());
        } else {
            onRefused(Stores.refusal(segment, reply));
        }
    }

    private void onRefused(HeadraceException cause) {
        if (cause.isRetryable()) {
            lost(cause);
            return;
        }
        if (state == State.READY) {
            takeBack(); // answers come in order: what was not acknowledged before this one is not stored
        }
        stop();
        if (cause instanceof SealedException || cause instanceof NotFoundException) {
            handler.onSealed(cause);
        } else {
            handler.onFailed(cause);
        }
    }

    private void acknowledge(long number) {
        for (Numbered<A> first = sent.peek(); first != null && first.lastNumber <= number; first = sent.peek()) {
            removeFirst();
            handler.onDurable(first.append);
        }
    }

    private void removeFirst() {
        sentBytes -= sent.remove().append.bytes();
    }

    private void onConditionFailed(long number) {
        Numbered<A> first = sent.peek();
        if (first != null && first.lastNumber == number) {
            removeFirst();
            handler.onConditionFailed(first.append);
            proceed();
        }
    }

    @Override
    public void onLost(HeadraceException cause) {
        if (connection != null) {
            lost(cause);
        }
    }

    private void lost(Throwable cause) {
        disconnect();
        resources.stores().forgetOwner(segment);
        HeadraceException known = Errors.of(cause);
        if (!known.isRetryable()) {
            stop();
            handler.onFailed(known);
            return;
        }
        state = State.PAUSED;
        int current = attempt;
        var unused = resources.loop().after(backoff.nextWithJitter(), () -> {
            if (attempt == current) {
                endPause();
            }
        });
    }

    private void endPause() {
        state = State.IDLE;
        if (inFlight() > 0) {
            connect();
        } else {
            handler.onProgress();
        }
    }
}
