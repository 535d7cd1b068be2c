/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.platform.LogLimiter;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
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
 * <p>Under memory pressure, the peer that has been stalled the longest is disconnected after a few seconds. There is
 * memory pressure while other peers are waiting for capacity, or while usage exceeds the limit. The further usage
 * exceeds the limit, the shorter the timeout.
 *
 * <p>Confined to the event loop of the connections.
 */
public final class UnsentBytesLimiter {
    private static final AttributeKey<UnsentBytesLimiter> LIMITER =
            AttributeKey.valueOf(UnsentBytesLimiter.class, "port");

    /** Maximum time that a peer may stall under memory pressure. Halved when usage is twice the limit. */
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Extra time per unsent byte while usage is within the limit, because partial write progress is not observable. */
    private static final long NANOS_PER_BYTE = 1_000;

    /** Interval between stall checks while a reservation is pending. */
    private static final long CHECK_INTERVAL_MILLIS = 1_000;

    private static final int LOG_LINES_PER_INTERVAL = 5;

    /**
     * The unsent data of one peer.
     *
     * @param sinceNanos the time of the last completed write, or of the first write if none has completed
     */
    private record Backlog(long bytes, long sinceNanos) {}

    private final ByteBudget budget;
    private final LongSupplier nanoClock;

    /** Ordered by stall duration, longest first. */
    private final Map<Channel, Backlog> peers = new LinkedHashMap<>();

    /** Peers with a pending reservation. */
    private final Deque<Channel> waiting = new ArrayDeque<>();

    private boolean checkScheduled;

    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(UnsentBytesLimiter.class), LOG_LINES_PER_INTERVAL);

    public UnsentBytesLimiter(ByteBudget budget) {
        this(budget, System::nanoTime);
    }

    UnsentBytesLimiter(ByteBudget budget, LongSupplier nanoClock) {
        this.budget = budget;
        this.nanoClock = nanoClock;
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
                limiter.budget.reserve(bytes);
                limiter.hold(peer, bytes, writeFuture);
            }
            limiter.evictStalledPeers();
        }
        return writeFuture;
    }

    /**
     * Runs a task that builds and sends a message once capacity is available. Tasks start in submission order.
     *
     * @param peer null if the peer has no connection that could be closed; the task must then time out by itself
     * @param bytes the maximum message size
     * @param task called once the bytes are reserved; returns a future for its completion
     * @return the result of {@code task}
     */
    public Future<Void> send(@Nullable Channel peer, long bytes, Function<Reservation, Future<Void>> task) {
        long reserved = Math.min(bytes, budget.limit());
        Promise<Void> done = Promise.promise();
        if (peer != null) {
            waiting.add(peer);
        }
        budget.reserve(reserved, () -> {
            waiting.remove(peer);
            Reservation reservation = new Reservation(peer, reserved);
            task.apply(reservation).onComplete(result -> {
                reservation.shrinkTo(0);
                done.handle(result);
            });
        });
        if (peer != null) {
            scheduleCheck(peer);
        }
        return done.future();
    }

    /** Capacity reserved for one outbound message. */
    public final class Reservation {
        private final @Nullable Channel peer;
        private long bytes;

        private Reservation(@Nullable Channel peer, long bytes) {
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
            shrinkTo(length);
            if (peer != null && peer.isOpen() && !writeFuture.isComplete()) {
                hold(peer, bytes, writeFuture);
                bytes = 0;
            }
            return writeFuture;
        }

        private void shrinkTo(long length) {
            long before = bytes;
            bytes = Math.min(before, length);
            budget.release(before - bytes);
        }
    }

    /** Holds reserved bytes until the write completes or the peer is evicted. */
    private void hold(Channel peer, long bytes, Future<Void> writeFuture) {
        Backlog before = peers.get(peer);
        // Updating an existing entry preserves its position in the map.
        peers.put(
                peer,
                before == null
                        ? new Backlog(bytes, nanoClock.getAsLong())
                        : new Backlog(before.bytes + bytes, before.sinceNanos));
        writeFuture.onComplete(done -> onWriteCompleted(peer, bytes));
    }

    private void onWriteCompleted(Channel peer, long bytes) {
        Backlog before = peers.remove(peer);
        if (before == null) {
            // The peer was evicted, and its bytes were already released.
            return;
        }
        if (before.bytes > bytes) {
            peers.put(peer, new Backlog(before.bytes - bytes, nanoClock.getAsLong()));
        }
        budget.release(bytes);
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
            long bytes = slowest.getValue().bytes;
            peers.remove(peer);
            log.warn(
                    "Closed connection from {} to free memory: the peer is not reading and has {}" + " unsent bytes",
                    peer.remoteAddress(),
                    bytes);
            // Vert.x would delay peer.close() until the pending writes complete.
            peer.unsafe().close(peer.voidPromise());
            budget.release(bytes);
        }
    }

    /** Returns the slowest peer that must be evicted, or null if no eviction is needed. */
    private Map.@Nullable Entry<Channel, Backlog> findEvictionCandidate() {
        double used = (double) budget.inFlight() / budget.limit();
        if (used <= 1 && waiting.isEmpty()) {
            return null;
        }
        double timeoutNanos = STALL_TIMEOUT_NANOS / Math.max(1, used);
        long now = nanoClock.getAsLong();
        for (Map.Entry<Channel, Backlog> entry : peers.entrySet()) {
            Backlog unsent = entry.getValue();
            long idle = now - unsent.sinceNanos;
            if (idle < timeoutNanos) {
                // All later entries have been stalled for less time.
                return null;
            }
            if (used > 1 || (idle >= timeoutNanos + unsent.bytes * NANOS_PER_BYTE && hasOtherWaiters(entry.getKey()))) {
                return entry;
            }
        }
        return null;
    }

    /** Returns whether any other peer has a pending reservation. */
    private boolean hasOtherWaiters(Channel peer) {
        return waiting.stream().anyMatch(other -> !other.equals(peer));
    }
}
