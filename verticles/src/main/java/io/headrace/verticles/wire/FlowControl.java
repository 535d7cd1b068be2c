/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.quota.OwnerUsage;
import io.headrace.verticles.quota.Permit;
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
    private final PartialFrameTracker partialFrame;
    private final AppendRateLimiter.Share appendRate;
    private int requests;
    private int reads;

    /** Whether the next command is a write that must wait while the node has paused writes. */
    private boolean isWriteNext;

    /** Whether writes wait for the node's append rate limit. */
    private boolean isRateLimited;

    /** The principal's quota usage; null until the principal is identified. */
    private @Nullable OwnerUsage usage;

    /** The quota permit that the next command is waiting for, if any. */
    private @Nullable Permit permit;

    private boolean isAwaitingFormat;
    private boolean isPaused;
    private boolean isWaitingForNode;
    private boolean isClosed;

    /** The {@link System#nanoTime} at which the socket was paused or the last keep-alive was due. */
    private long idleSinceNanos;

    /** @param parse executes the received commands and then calls {@link #onParsed} */
    FlowControl(WireNode node, Context context, NetSocket socket, Runnable parse) {
        this.node = node;
        this.options = node.options();
        this.context = context;
        this.socket = socket;
        this.parse = parse;
        this.appendRate = node.appendRate().newShare();
        this.requestBytes = node.requestBytes().confinedChild(options.requestBytes());
        this.unsent = node.unsent().child(options.unsentBytes());
        this.partialFrame = new PartialFrameTracker(node, System.nanoTime());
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
    void onRequestSubmitted(int bytes) {
        requests++;
        requestBytes.reserve(bytes);
    }

    void onRequestCompleted(int bytes) {
        requests--;
        requestBytes.release(bytes);
    }

    /** Counts a read, which may wait for data. Returns false if too many reads are pending. */
    boolean tryStartRead() {
        if (reads >= options.waitingReads()) {
            return false;
        }
        reads++;
        return true;
    }

    void onReadCompleted() {
        reads--;
    }

    PartialFrameTracker partialFrame() {
        return partialFrame;
    }

    /** Records whether the next command is a write that may have to wait; see {@link WireNode#setWritesPaused}. */
    void setWriteNext(boolean isWrite) {
        isWriteNext = isWrite;
    }

    /** Suspends command execution for a {@link StreamFormatLookup}. */
    void setAwaitingFormat(boolean isAwaiting) {
        isAwaitingFormat = isAwaiting;
    }

    boolean isWriteNext() {
        return isWriteNext;
    }

    private boolean isWriteBlocked() {
        return isWriteNext && writesPaused();
    }

    boolean writesPaused() {
        return isRateLimited || node.writesPaused();
    }

    /** Counts an append against the node's rate limit, which may delay the next write. */
    void onAppendSubmitted(int bytes) {
        long millis = appendRate.charge(bytes);
        if (millis > 0 && !isRateLimited) {
            isRateLimited = true;
            node.counters().appendDelayMillis.add(millis);
            context.owner().setTimer(millis, id -> {
                isRateLimited = false;
                resumeIfPossible();
            });
        }
    }

    /** Charges this connection to a principal's quota. */
    void attachQuota(OwnerUsage ownerUsage) {
        usage = ownerUsage;
    }

    boolean isQuotaAttached() {
        return usage != null;
    }

    /**
     * Returns whether the principal's quota allows the next command. If not, the connection is paused until it does.
     *
     * @param type the command type code
     */
    boolean tryAcquirePermit(int type, int bytes) {
        OwnerUsage current = usage;
        if (current == null || (permit == null && !current.isLimited())) {
            recordInbound(bytes);
            return true;
        }
        if (permit == null) {
            permit = WireAccessFilter.isRead(type) ? current.acquireOutbound() : current.acquireInbound(bytes);
        }
        if (isAwaitingPermit()) {
            return false;
        }
        permit = null;
        return true;
    }

    boolean isAwaitingPermit() {
        return permit != null && !permit.isGranted();
    }

    /** Records inbound bytes that do not require a permit. */
    void recordInbound(int bytes) {
        if (usage != null) {
            usage.recordInbound(bytes);
        }
    }

    /** Records outbound bytes. */
    void recordOutbound(int bytes) {
        if (usage != null) {
            usage.recordOutbound(bytes);
        }
    }

    /** Returns whether command execution must pause. */
    boolean isFull() {
        return isWriteBlocked()
                || isAwaitingFormat
                || isAwaitingPermit()
                || requestBytes.isFull()
                || requests >= options.requests()
                || unsent.isFull()
                || node.requestBytes().isFull();
    }

    /** Returns whether usage is well below the limits. This hysteresis avoids pausing and resuming on every reply. */
    private boolean hasCapacity() {
        return !isWriteBlocked()
                && !isAwaitingFormat
                && !isAwaitingPermit()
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
    boolean canReply(int pending) {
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
    void onParsed(int partialBytes, boolean isStopped) {
        boolean isFull = isStopped || isFull();
        long now = System.nanoTime();
        partialFrame.update(partialBytes, isFull, now);
        boolean shouldPause = isFull || !partialFrame.canGrow();
        if (shouldPause && !isPaused) {
            isPaused = true;
            node.counters().pauses.increment();
            idleSinceNanos = now;
            socket.pause();
        } else if (!shouldPause && isPaused) {
            isPaused = false;
            socket.resume();
        }
        waitForNode();
    }

    /** Must be called after replies have been delivered. */
    void onRepliesDelivered() {
        if (isPaused) {
            resumeIfPossible();
        } else if (!isClosed && isFull()) {
            // The peer is not reading its replies.
            onParsed(partialFrame.bytes(), true);
        }
    }

    /** Must be called whenever capacity is released. */
    void resumeIfPossible() {
        if (isPaused && !isClosed) {
            if (hasCapacity()) {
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
                            () -> context.runOnContext(v -> {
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
    boolean shouldEvict(long idleNanos) {
        return TimeUnit.NANOSECONDS.toMillis(idleNanos) > options.limits().stalledMillis()
                && (!node.unsent().isBelowLowWaterMark() || node.requestBytes().isFull());
    }

    /**
     * Returns whether a keep-alive is due. The server sends keep-alives on a paused connection because it cannot
     * respond to the peer's. They also detect dead peers.
     */
    boolean isKeepAliveDue(long now) {
        if (!isPaused || now - idleSinceNanos <= TimeUnit.MILLISECONDS.toNanos(KEEP_ALIVE_MILLIS)) {
            return false;
        }
        idleSinceNanos = now;
        return true;
    }

    /**
     * Releases the bytes of an append or request whose reply is discarded because the connection has closed.
     * Thread-safe.
     */
    void onRequestDiscarded(int bytes) {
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
        if (usage != null) {
            usage.removeConnection();
        }
        partialFrame.close();
    }
}
