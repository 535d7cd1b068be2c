/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.platform.LogLimiter;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Limits the outbound data that peers have not yet read. Large messages are built only when the budget has capacity
 * ({@link #send}); all other data is counted after it is written ({@link #trackWrite}).
 *
 * <p>Bytes are charged to the {@linkplain ConnectionOwner#set owner of the connection}. Under memory pressure, the peer
 * that has been stalled the longest is disconnected after a few seconds. An owner is under pressure while its share is
 * {@linkplain ByteBudget#isContended contended}, or while usage exceeds the limit and it holds at least the average. The
 * further usage exceeds the limit, the shorter the timeout.
 *
 * <p>Confined to the event loop of the connections.
 */
public final class UnsentBytesLimiter {
    private static final AttributeKey<UnsentBytesLimiter> LIMITER =
            AttributeKey.valueOf(UnsentBytesLimiter.class, "port");

    /** Maximum time that a peer may stall under memory pressure. A quarter of it at twice the limit. */
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Extra time per unsent byte while usage is within the limit, because partial write progress is not observable. */
    private static final long NANOS_PER_BYTE = 1_000;

    /** Interval between stall checks while a reservation is pending. */
    private static final long CHECK_INTERVAL_MILLIS = 1_000;

    /** Limits the rate of searches that visit every stalled peer without finding one to disconnect. */
    private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final int LOG_LINES_PER_INTERVAL = 5;

    /** The unsent data of one peer. */
    private static final class Backlog {
        final ByteBudget share;
        long unsentBytes;

        /** Less than {@link #unsentBytes} if a message exceeds {@link ByteBudget#maxRequest}. */
        long chargedBytes;

        /** The time of the last completed write, or of the first write if none has completed. */
        long sinceNanos;

        Backlog(ByteBudget share, long sinceNanos) {
            this.share = share;
            this.sinceNanos = sinceNanos;
        }
    }

    private final ByteBudget budget;
    private final String resource;
    private final LongSupplier nanoClock;

    /** Ordered by stall duration, longest first. */
    private final Map<Channel, Backlog> peers = new LinkedHashMap<>();

    /** The number of pending reservations of each peer that has any. */
    private final Map<Channel, Integer> waiting = new HashMap<>();

    private boolean checkScheduled;
    private long nextSearchNanos;
    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(UnsentBytesLimiter.class), LOG_LINES_PER_INTERVAL);

    public UnsentBytesLimiter(ByteBudget budget) {
        this(budget, System::nanoTime);
    }

    UnsentBytesLimiter(ByteBudget budget, LongSupplier nanoClock) {
        this.budget = budget;
        this.resource = "the memory for responses (" + (budget.limit() >> 10) + " KiB)";
        this.nanoClock = nanoClock;
        this.nextSearchNanos = nanoClock.getAsLong();
    }

    /** Registers a connection, so that {@link #trackWrite} charges its writes to this limiter. */
    public void register(Channel peer) {
        peer.attr(LIMITER).set(this);
    }

    /**
     * Counts data that was just written to a connection, if the connection is {@linkplain #register registered}.
     *
     * @param bytes the approximate size
     * @param writeFuture completes when the write finishes or the connection closes
     * @return {@code writeFuture}
     */
    public static Future<Void> trackWrite(Channel peer, long bytes, Future<Void> writeFuture) {
        UnsentBytesLimiter limiter = peer.attr(LIMITER).get();
        if (limiter != null) {
            if (peer.isOpen() && !writeFuture.isComplete()) {

                limiter.hold(peer, bytes, bytes, writeFuture);
            }
            limiter.evictStalledPeers();
        }
        return writeFuture;
    }

    /**
     * Runs a task that builds and sends a message once capacity is available. Each owner's tasks start in submission order.
     *
     * @param peer null if the peer has no connection that could be closed; the task must then time out by itself
     * @param bytes the maximum message size
     * @param task called once the bytes are reserved; returns a future for its completion
     * @return the result of {@code task}, or success without running it if the connection closes first
     */
    public Future<Void> send(@Nullable Channel peer, long bytes, Function<Reservation, Future<Void>> task) {
        return send(peer, ConnectionOwner.of(peer), bytes, task);
    }

    /** Like {@link #send(Channel, long, Function)}, for a given owner. */
    Future<Void> send(@Nullable Channel peer, BudgetOwner owner, long bytes, Function<Reservation, Future<Void>> task) {
        ByteBudget share = budget.shareOf(owner);
        long size = Math.min(bytes, budget.maxRequest());
        Future<Boolean> reserved = ConnectionOwner.reserve(peer, share, size, resource);
        if (peer != null && !reserved.isComplete()) {
            waiting.merge(peer, 1, Integer::sum);
            reserved.onComplete(done -> waiting.computeIfPresent(peer, (key, count) -> count == 1 ? null : count - 1));
            scheduleCheck(peer);
        }
        return reserved.compose(isReserved -> {
            if (!isReserved) {
                return Future.succeededFuture();
            }
            Reservation reservation = new Reservation(peer, share, size);
            return Future.succeededFuture(reservation).compose(task).andThen(done -> reservation.release());
        });
    }

    /** Capacity reserved for one outbound message. */
    public final class Reservation {
        private final @Nullable Channel peer;
        private final ByteBudget share;
        private long bytes;

        private Reservation(@Nullable Channel peer, ByteBudget share, long bytes) {
            this.share = share;
            this.peer = peer;
            this.bytes = bytes;
        }

        /**
         * Must be called after the data is written. Releases unused capacity immediately.
         *
         * @param length the approximate size of the data
         * @param writeFuture completes when the write finishes or the connection closes
         * @return {@code writeFuture}
         */
        public Future<Void> trackWrite(long length, Future<Void> writeFuture) {
            if (peer != null && peer.isOpen() && !writeFuture.isComplete()) {
                hold(peer, Math.min(length, budget.maxRequest()), length, writeFuture);
                release();
            } else {
                shrinkTo(length);
            }
            return writeFuture;
        }

        private void release() {
            shrinkTo(0);
        }

        private void shrinkTo(long length) {
            long before = bytes;
            bytes = Math.min(before, length);
            share.resize(before, bytes);
        }
    }

    /** Reserves bytes until the write completes or the peer is evicted. */
    private void hold(Channel peer, long charged, long length, Future<Void> writeFuture) {
        Backlog backlog = peers.computeIfAbsent(
                peer, key -> new Backlog(budget.shareOf(ConnectionOwner.of(peer)), nanoClock.getAsLong()));
        backlog.chargedBytes += charged;
        backlog.unsentBytes += length;
        backlog.share.reserve(charged);
        writeFuture.onComplete(done -> {
            // The bytes of an evicted peer were already released.
            if (peers.remove(peer, backlog)) {
                backlog.chargedBytes -= charged;
                backlog.unsentBytes -= length;
                backlog.sinceNanos = nanoClock.getAsLong();
                if (backlog.unsentBytes > 0) {
                    peers.put(peer, backlog);
                }
                backlog.share.release(charged);
            }
        });
    }

    private void scheduleCheck(Channel peer) {
        if (!checkScheduled && !waiting.isEmpty()) {
            checkScheduled = true;
            var unused = peer.eventLoop()
                    .schedule(
                            () -> {
                                checkScheduled = false;
                                evictStalledPeers();
                                scheduleCheck(peer);
                            },
                            CHECK_INTERVAL_MILLIS,
                            TimeUnit.MILLISECONDS);
        }
    }

    private void evictStalledPeers() {
        for (Map.Entry<Channel, Backlog> slowest = findEvictionCandidate();
                slowest != null;
                slowest = findEvictionCandidate()) {
            Channel peer = slowest.getKey();
            Backlog backlog = slowest.getValue();
            peers.remove(peer);
            log.warn(
                    "Closed connection from {} to free memory: the peer is not reading and has {} unsent bytes",
                    peer.remoteAddress(),
                    backlog.unsentBytes);
            // Vert.x would delay peer.close() until the pending writes complete.
            peer.unsafe().close(peer.voidPromise());
            backlog.share.release(backlog.chargedBytes);
        }
    }

    /** Returns the slowest peer that must be evicted, or null if no eviction is needed. */
    private Map.@Nullable Entry<Channel, Backlog> findEvictionCandidate() {
        double used = (double) budget.inFlight() / budget.limit();
        if (used <= 1 && waiting.isEmpty()) {
            return null;
        }
        long now = nanoClock.getAsLong();
        if (now - nextSearchNanos < 0) {
            return null;
        }
        double timeoutNanos = STALL_TIMEOUT_NANOS / Math.max(1, used * used);
        long average = budget.inFlight() / Math.max(1, budget.owners());
        boolean hasSkipped = false;
        for (Map.Entry<Channel, Backlog> entry : peers.entrySet()) {
            Backlog backlog = entry.getValue();
            long idle = now - backlog.sinceNanos;
            if (idle < timeoutNanos) {
                // All later entries have been stalled for less time.
                break;
            }
            if (used > 1
                    ? backlog.share.inFlight() >= average
                    : idle >= timeoutNanos + backlog.unsentBytes * NANOS_PER_BYTE
                            && blocksOthers(entry.getKey(), backlog)) {
                return entry;
            }
            hasSkipped = true;
        }
        nextSearchNanos = hasSkipped ? now + SEARCH_INTERVAL_NANOS : now;
        return null;
    }

    private boolean blocksOthers(Channel peer, Backlog backlog) {
        return waiting.size() > (waiting.containsKey(peer) ? 1 : 0) && backlog.share.isContended();
    }
}
