/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.quota.Share;
import io.headrace.verticles.quota.Share.Permit;
import io.vertx.core.Context;
import io.vertx.core.net.NetSocket;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies back-pressure to one connection by pausing its socket while the connection or the node has too much data in
 * flight. Confined to the socket's event loop, except for the thread-safe {@link #unsent} budget.
 */
final class FlowControl {
    /** Keep-alive interval for paused connections. Clients disconnect from a server that sends nothing. */
    static final long KEEP_ALIVE_MILLIS = 3_000;

    private final WireNode node;
    private final WireOptions options;
    private final Context context;
    private final NetSocket socket;
    private final Runnable parse;

    private final ByteBudget requestBytes;
    private final ByteBudget unsent;
    private final PartialFrame partialFrame;
    private int requests;
    private int reads;

    /** Whether the next command is a write that must wait while the node has paused writes. */
    private boolean isWriteNext;

    /** The principal's quota usage; null until the principal is identified. */
    private @Nullable Share share;

    /** The quota permit that the next command is waiting for, if any. */
    private @Nullable Permit permit;

    private boolean isPaused;
    private boolean isWaitingForNode;
    private boolean isClosed;

    /** The {@link System#nanoTime} at which the socket was paused or the last keep-alive was due. */
    private long silentSince;

    /** @param parse executes the received commands and then calls {@link #parsed} */
    FlowControl(WireNode node, Context context, NetSocket socket, Runnable parse) {
        this.node = node;
        this.options = node.options();
        this.context = context;
        this.socket = socket;
        this.parse = parse;
        this.requestBytes = node.requestBytes().confinedChild(options.requestBytes());
        this.unsent = node.unsent().child(options.unsentBytes());
        this.partialFrame = new PartialFrame(node, System.nanoTime());
    }

    /** Returns the budget for appends and requests, which count from submission until the partition replies. */
    ByteBudget requestBytes() {
        return requestBytes;
    }

    /** Returns the budget for replies, which count from creation until their socket write completes. Thread-safe. */
    ByteBudget unsent() {
        return unsent;
    }

    /** Counts a request other than an append. Reads count only while they are deferred. */
    void requestSubmitted(int bytes) {
        requests++;
        requestBytes.reserve(bytes);
    }

    void requestAnswered(int bytes) {
        requests--;
        requestBytes.release(bytes);
    }

    /** Counts a read, which may wait for data. Returns false if too many reads are pending. */
    boolean readSubmitted() {
        if (reads >= options.waitingReads()) {
            return false;
        }
        reads++;
        return true;
    }

    void readAnswered() {
        reads--;
    }

    PartialFrame partialFrame() {
        return partialFrame;
    }

    /** Records whether the next command is a write that may have to wait; see {@link WireNode#holdAppends}. */
    void setWriteNext(boolean isWrite) {
        isWriteNext = isWrite;
    }

    boolean isWriteNext() {
        return isWriteNext;
    }

    private boolean isHeld() {
        return isWriteNext && node.holdsAppends();
    }

    /** Charges this connection to a principal's quota. */
    void isPartOf(Share ofPrincipal) {
        share = ofPrincipal;
    }

    boolean isPartOfShare() {
        return share != null;
    }

    /**
     * Returns whether the principal's quota allows the next command. If not, the connection is paused until it does.
     *
     * @param type the command type code
     */
    boolean isPermitted(int type, int bytes) {
        Share of = share;
        if (of == null || (permit == null && !of.isLimited())) {
            return true;
        }
        if (permit == null) {
            permit = Guard.isRead(type) ? of.out(() -> {}) : of.in(bytes, () -> {});
        }
        if (awaitsPermit()) {
            return false;
        }
        permit = null;
        return true;
    }

    boolean awaitsPermit() {
        return permit != null && !permit.isGranted();
    }

    /** Records inbound bytes that do not require a permit. */
    void received(int bytes) {
        if (share != null) {
            share.countIn(bytes);
        }
    }

    /** Records outbound bytes. */
    void sent(int bytes) {
        if (share != null) {
            share.countOut(bytes);
        }
    }

    /** Returns whether command execution must pause. */
    boolean isFull() {
        return isHeld()
                || awaitsPermit()
                || requestBytes.isFull()
                || requests >= options.requests()
                || unsent.isFull()
                || node.requestBytes().isFull();
    }

    /** Returns whether usage is well below the limits. This hysteresis avoids pausing and resuming on every reply. */
    private boolean hasRoom() {
        return !isHeld()
                && !awaitsPermit()
                && requestBytes.isBelowLowWaterMark()
                && requests <= options.requests() / 2
                && unsent.isBelowLowWaterMark()
                && !node.requestBytes().isFull();
    }

    /**
     * Returns whether another reply may be encoded. A peer with no backlog is always allowed one, even if the node's
     * budget is full.
     *
     * @param pending the number of unsent bytes for this peer
     */
    boolean mayReply(int pending) {
        return pending == 0
                || (pending < options.unsentBytes() && !node.unsent().isFull());
    }

    /**
     * Pauses or resumes the socket after commands have been executed.
     *
     * @param partialBytes the bytes received for an incomplete frame or append
     * @param isStopped whether parsing stopped at a limit; commands may then still be buffered, even if capacity is
     *     available again
     */
    void parsed(int partialBytes, boolean isStopped) {
        boolean isFull = isStopped || isFull();
        long now = System.nanoTime();
        partialFrame.update(partialBytes, isFull, now);
        boolean isOver = isFull || !partialFrame.mayGrow();
        if (isOver && !isPaused) {
            isPaused = true;
            node.counters().pauses.increment();
            silentSince = now;
            socket.pause();
        } else if (!isOver && isPaused) {
            isPaused = false;
            socket.resume();
        }
        waitForNode();
    }

    /** Must be called after replies have been delivered. */
    void answered() {
        if (isPaused) {
            resumeIfPossible();
        } else if (!isClosed && isFull()) {
            // The peer is not reading its replies.
            parsed(partialFrame.bytes(), true);
        }
    }

    /** Must be called whenever capacity is released. */
    void resumeIfPossible() {
        if (isPaused && !isClosed) {
            if (hasRoom()) {
                parse.run();
            }
            waitForNode();
        }
    }

    private void waitForNode() {
        if (isPaused && !isClosed && !isWaitingForNode && node.requestBytes().isFull()) {
            isWaitingForNode = true;
            node.requestBytes()
                    .reserve(
                            0,
                            () -> context.runOnContext(nothing -> {
                                isWaitingForNode = false;
                                resumeIfPossible();
                            }));
        }
    }

    /**
     * Returns whether the connection must be closed because the peer is stalled while the node is under memory
     * pressure.
     *
     * @param idleNanos the time since the peer last read any data
     */
    boolean isTooSlow(long idleNanos) {
        return TimeUnit.NANOSECONDS.toMillis(idleNanos) > options.limits().stalledMillis()
                && (!node.unsent().isBelowLowWaterMark() || node.requestBytes().isFull());
    }

    /**
     * Returns whether a keep-alive is due. The server sends keep-alives on a paused connection because it cannot
     * respond to the peer's. They also detect dead peers.
     */
    boolean isKeepAliveDue(long now) {
        if (!isPaused || now - silentSince <= TimeUnit.MILLISECONDS.toNanos(KEEP_ALIVE_MILLIS)) {
            return false;
        }
        silentSince = now;
        return true;
    }

    /**
     * Releases the bytes of an append or request whose reply is discarded because the connection has closed.
     * Thread-safe.
     */
    void discarded(int bytes) {
        node.requestBytes().release(bytes);
    }

    /**
     * Releases the connection's own reservations. Appends, requests and replies remain counted for as long as they hold
     * memory.
     */
    void close() {
        isClosed = true;
        if (permit != null) {
            permit.cancel();
        }
        if (share != null) {
            share.disconnected();
        }
        partialFrame.close();
    }
}
