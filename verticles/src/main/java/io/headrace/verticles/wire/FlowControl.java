/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.wire.FrameHeader;
import io.headrace.verticles.net.LoopWorkLimiter;
import io.headrace.verticles.quota.OwnerUsage;
import io.headrace.verticles.quota.Permit;
import io.headrace.verticles.vertx.Channels;
import io.headrace.verticles.vertx.Sockets;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.net.NetSocket;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies back-pressure to one connection by pausing its socket while the connection or its owner has too much data in
 * flight. Confined to the socket's event loop, except for the thread-safe {@link #unsent} budget.
 */
final class FlowControl {
    /** Keep-alive interval for paused connections. Clients disconnect from a server that sends nothing. */
    static final long KEEP_ALIVE_MILLIS = 3_000;

    /** Charged for each request. It exceeds the memory used, to limit the work that one owner can queue in partitions. */
    static final int REQUEST_OVERHEAD = 4 << 10;

    /** Appends are reported to the owner's share in steps of this size, because all event loops contend for it. */
    private static final int SETTLE_BYTES = 64 << 10;

    /** Leaves room for an append that consists of two frames of the maximum size. */
    private static final long MAX_OVERDRAFT_BYTES = 2L * FrameHeader.MAX_FRAME;

    private static final int OVERDRAFT_TIMEOUT_DIVISOR = 10;

    private final WireNode node;
    private final WireOptions options;
    private final Context context;
    private final NetSocket socket;
    private final LoopWorkLimiter work;
    private final Runnable parse;
    private final IntSupplier backlog;
    private final Consumer<String> fail;

    private final PartialFrameTracker partialFrame;
    private final AppendRateLimiter.Share appendRate;

    // These change once, before the first read is submitted, and so before any other thread uses them.
    private BudgetOwner owner;
    private ByteBudget requestShare;
    private ByteBudget unsentShare;
    private ByteBudget unsent;
    private BindingTracker bindings;
    private boolean isIdentified;

    /** Appends and requests count from submission until their reply is encoded. */
    private long requestBytes;

    /** The value of {@link #requestBytes} that {@link #requestShare} reflects. */
    private long settledBytes;

    /** Whether the next command is a write that must wait while the node has paused writes. */
    private boolean isWriteNext;

    /** Whether writes wait for the node's append rate limit. */
    private boolean isRateLimited;

    /** The principal's quota usage; null until the principal is identified. */
    private @Nullable OwnerUsage usage;

    /** The quota permit that the next command is waiting for, if any. */
    private @Nullable Permit permit;

    private boolean isAwaitingFormat;
    private boolean isAwaitingTurn;
    private boolean isPaused;
    private boolean isPauseCounted;
    private boolean isWaitingForShare;
    private boolean isClosed;

    /** The {@link System#nanoTime} at which the socket was paused or the last keep-alive was due. */
    private long idleSinceNanos;

    /**
     * @param parse executes the received commands and then calls {@link #onParsed}
     * @param backlog returns the bytes that are encoded but not yet written
     * @param fail closes the connection with the given reason
     */
    FlowControl(
            WireNode node,
            Context context,
            NetSocket socket,
            LoopWorkLimiter work,
            Runnable parse,
            IntSupplier backlog,
            Consumer<String> fail) {
        this.node = node;
        this.options = node.options();
        this.context = context;
        this.socket = socket;
        this.work = work;
        this.parse = parse;
        this.backlog = backlog;
        this.fail = fail;
        this.appendRate = node.appendRate().newShare();
        this.owner = BudgetOwner.ofAddress(String.valueOf(socket.remoteAddress().hostAddress()));
        this.partialFrame = new PartialFrameTracker(node, owner, System.nanoTime());
        selectShares();
    }

    private void selectShares() {
        requestShare = node.requestBytes().shareOf(owner);
        unsentShare = node.unsent().shareOf(owner);
        unsent = unsentShare.child(options.unsentBytes());
        bindings = new BindingTracker(node, owner, reason -> context.runOnContext(v -> fail.accept(reason)));
    }

    /** Moves the connection's reservations from its address to its final owner. Must be called at most once. */
    void identify(BudgetOwner newOwner) {
        long unsentBytes = unsent.inFlight();
        unsent.release(unsentBytes);
        requestShare.release(settledBytes);
        isIdentified = true;
        owner = newOwner;
        ConnectionOwner.set(Channels.of(socket), owner);
        selectShares();
        unsent.reserve(unsentBytes);
        requestShare.reserve(settledBytes);
        partialFrame.setOwner(owner);
    }

    boolean isIdentified() {
        return isIdentified;
    }

    BudgetOwner owner() {
        return owner;
    }

    BindingTracker bindings() {
        return bindings;
    }

    /**
     * Returns whether pausing has failed to contain an owner. Each connection can exceed a share by one socket read or one
     * reply, which adds up over thousands of them.
     */
    static boolean isOverdrawn(ByteBudget share) {
        return share.isFull() && share.available() < -MAX_OVERDRAFT_BYTES;
    }

    boolean areRequestsOverdrawn() {
        return isOverdrawn(requestShare);
    }

    /** Returns whether a request would leave half of the capacity of the connection and of its owner free. */
    boolean hasAmpleCapacity(int bytes) {
        return requestBytes + bytes < options.requestBytes() / 2
                && requestShare.inFlight() + bytes < requestShare.available() - bytes;
    }

    /** Returns the budget for replies, which count from creation until their socket write completes. Thread-safe. */
    ByteBudget unsent() {
        return unsent;
    }

    /** Counts an append or a request. Reads count only while they are deferred. */
    void onRequestSubmitted(int bytes) {
        requestBytes += bytes;
        if (isClosed || requestBytes - settledBytes >= SETTLE_BYTES) {
            settle();
        }
    }

    void onRequestCompleted(int bytes) {
        requestBytes -= bytes;
    }

    /** Updates the owner's share. Must be called after each batch of commands or replies. */
    void settle() {
        requestShare.resize(settledBytes, requestBytes);
        settledBytes = requestBytes;
    }

    PartialFrameTracker partialFrame() {
        return partialFrame;
    }

    /** Records whether the next command is a write that may have to wait; see {@link WireNode#setWritesPaused}. */
    void setWriteNext(boolean isWrite) {
        isWriteNext = isWrite;
    }

    /** Counts an executed request that others follow. These wait if the owner has had its turn on the event loop. */
    void onPipelinedRequest() {
        Channel channel = Channels.of(socket);
        if (work.charge(channel, 0)) {
            isAwaitingTurn = true;
            work.awaitTurn(channel).onComplete(done -> {
                isAwaitingTurn = false;
                if (channel.isOpen()) {
                    parse.run();
                }
            });
        }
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
                || isAwaitingTurn
                || isAwaitingPermit()
                || requestBytes >= options.requestBytes()
                || unsent.isFull()
                || isOwnerFull();
    }

    /** A new connection is heard even if others from its address have filled their share, so that it can log in. */
    private boolean isOwnerFull() {
        return ((isIdentified || requestBytes > 0) && requestShare.isFull())
                || (unsentShare.isFull() && backlog.getAsInt() > 0);
    }

    /** Returns whether usage is well below the limits. This hysteresis avoids pausing and resuming on every reply. */
    private boolean hasCapacity() {
        return !isWriteBlocked()
                && !isAwaitingFormat
                && !isAwaitingTurn
                && !isAwaitingPermit()
                && requestBytes <= options.requestBytes() / 2
                && unsent.isBelowLowWaterMark()
                && !isOwnerFull();
    }

    /**
     * Returns whether another reply may be encoded. A peer with no backlog is always allowed a small one, even if its
     * owner's share is full.
     */
    boolean canReply(int replyBytes) {
        int pending = backlog.getAsInt();
        return (pending == 0 && replyBytes <= REQUEST_OVERHEAD)
                || (pending < options.unsentBytes() && !unsentShare.isFull());
    }

    /**
     * Pauses or resumes the socket after commands have been executed.
     *
     * @param partialBytes the bytes received for an incomplete frame or append
     * @param isStopped whether parsing stopped at a limit; commands may then still be buffered, even if capacity is
     *     available again
     */
    void onParsed(int partialBytes, boolean isStopped) {
        settle();
        boolean isFull = isStopped || isFull();
        long now = System.nanoTime();
        partialFrame.update(partialBytes, isFull, now);
        boolean shouldPause = isFull || !partialFrame.canGrow();
        // Taking turns is routine, and does not count as backpressure.
        if (shouldPause && !isAwaitingTurn && !isPauseCounted) {
            node.counters().pauses.increment();
        }
        isPauseCounted = shouldPause && (isPauseCounted || !isAwaitingTurn);
        if (shouldPause && !isPaused) {
            idleSinceNanos = now;
        }
        // Reading a little more detects a disconnect at once.
        Sockets.setReading(socket, !shouldPause || partialBytes < PartialFrameTracker.SMALL_BYTES);
        isPaused = shouldPause;
        waitForShare();
    }

    /** Must be called after replies have been delivered. */
    void onRepliesDelivered() {
        settle();
        if (isPaused) {
            resumeIfPossible();
        } else if (!isClosed && isFull()) {
            // The peer is not reading its replies.
            onParsed(partialFrame.bytes(), true);
        }
    }

    /** Must be called whenever capacity is released. */
    void resumeIfPossible() {
        settle();
        if (isPaused && !isClosed) {
            if (hasCapacity()) {
                parse.run();
            }
            waitForShare();
        }
    }

    private void waitForShare() {
        if (isPaused && !isClosed && !isWaitingForShare && requestShare.isFull()) {
            isWaitingForShare = true;
            requestShare.reserve(
                    0,
                    () -> context.runOnContext(v -> {
                        isWaitingForShare = false;
                        resumeIfPossible();
                    }));
        }
    }

    /**
     * Returns whether the connection must be closed because the peer is stalled while its owner is under memory
     * pressure.
     *
     * @param idleNanos the time since the peer last read any data
     */
    boolean shouldEvict(long idleNanos) {
        long idleMillis = TimeUnit.NANOSECONDS.toMillis(idleNanos);
        long timeoutMillis = options.limits().stalledMillis();
        return idleMillis > timeoutMillis
                ? !unsentShare.isBelowLowWaterMark() || requestShare.isFull()
                : idleMillis > timeoutMillis / OVERDRAFT_TIMEOUT_DIVISOR && isOverdrawn(unsentShare);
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
        requestShare.release(bytes);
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
        bindings.close();
    }
}
