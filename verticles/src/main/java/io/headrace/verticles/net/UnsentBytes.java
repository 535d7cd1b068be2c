/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.codecs.flow.ByteBudget;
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
 * ({@link #send}); all other data is counted after it is written ({@link #count}).
 *
 * <p>Under memory pressure, the peer that has been stalled the longest is disconnected after a few seconds. There is
 * memory pressure while other peers are waiting for capacity, or while usage exceeds the limit. The further usage
 * exceeds the limit, the shorter the timeout.
 *
 * <p>Confined to the event loop of the connections.
 */
public final class UnsentBytes {
    private static final AttributeKey<UnsentBytes> PORT = AttributeKey.valueOf(UnsentBytes.class, "port");

    /** Maximum time that a peer may stall under memory pressure. Halved when usage is twice the limit. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Extra time per unsent byte while usage is within the limit, because partial write progress is not observable. */
    private static final long NANOS_PER_BYTE = 1_000;

    /** Interval between stall checks while a reservation is pending. */
    private static final long CHECK_MILLIS = 1_000;

    private static final int LOG_LINES_PER_INTERVAL = 5;

    /**
     * The unsent data of one peer.
     *
     * @param sinceNanos the time of the last completed write, or of the first write if none has completed
     */
    private record Unsent(long bytes, long sinceNanos) {}

    private final ByteBudget budget;
    private final LongSupplier nanoClock;

    /** Ordered by stall duration, longest first. */
    private final Map<Channel, Unsent> peers = new LinkedHashMap<>();

    /** Peers with a pending reservation. */
    private final Deque<Channel> waiting = new ArrayDeque<>();

    private boolean willCheck;

    private final LogLimiter log = new LogLimiter(LoggerFactory.getLogger(UnsentBytes.class), LOG_LINES_PER_INTERVAL);

    public UnsentBytes(ByteBudget budget) {
        this(budget, System::nanoTime);
    }

    UnsentBytes(ByteBudget budget, LongSupplier nanoClock) {
        this.budget = budget;
        this.nanoClock = nanoClock;
    }

    /** Registers a connection, so that {@link #count} charges its writes to this limiter. */
    public void watch(Channel peer) {
        peer.attr(PORT).set(this);
    }

    /**
     * Counts data that was just written to a connection, if the connection is {@linkplain #watch registered}.
     *
     * @param bytes the approximate size
     * @param taken completes when the write finishes or the connection closes
     * @return {@code taken}
     */
    public static Future<Void> count(Channel peer, long bytes, Future<Void> taken) {
        UnsentBytes port = peer.attr(PORT).get();
        if (port != null) {
            if (peer.isOpen() && !taken.isComplete()) {
                port.budget.reserve(bytes);
                port.hold(peer, bytes, taken);
            }
            port.closeSlowest();
        }
        return taken;
    }

    /**
     * Runs a task that builds and sends a message once capacity is available. Tasks start in submission order.
     *
     * @param bytes the maximum message size
     * @param task called once the bytes are reserved; returns a future for its completion
     * @return the result of {@code task}
     */
    public Future<Void> send(Channel peer, long bytes, Function<Reservation, Future<Void>> task) {
        long reserved = Math.min(bytes, budget.limit());
        Promise<Void> done = Promise.promise();
        waiting.add(peer);
        budget.reserve(reserved, () -> {
            waiting.remove(peer);
            Reservation reservation = new Reservation(peer, reserved);
            task.apply(reservation).onComplete(result -> {
                reservation.reduce(0);
                done.handle(result);
            });
        });
        checkLater(peer);
        return done.future();
    }

    /** Capacity reserved for one outbound message. */
    public final class Reservation {
        private final Channel peer;
        private long bytes;

        private Reservation(Channel peer, long bytes) {
            this.peer = peer;
            this.bytes = bytes;
        }

        /**
         * Must be called after the data is written. Releases unused capacity immediately.
         *
         * @param length the approximate size of the data
         * @param taken completes when the write finishes or the connection closes
         * @return {@code taken}
         */
        public Future<Void> sent(long length, Future<Void> taken) {
            reduce(length);
            if (peer.isOpen() && !taken.isComplete()) {
                hold(peer, bytes, taken);
                bytes = 0;
            }
            return taken;
        }

        private void reduce(long length) {
            long before = bytes;
            bytes = Math.min(before, length);
            budget.release(before - bytes);
        }
    }

    /** Holds reserved bytes until the write completes or the peer is evicted. */
    private void hold(Channel peer, long bytes, Future<Void> taken) {
        Unsent before = peers.get(peer);
        // Updating an existing entry preserves its position in the map.
        peers.put(
                peer,
                before == null
                        ? new Unsent(bytes, nanoClock.getAsLong())
                        : new Unsent(before.bytes + bytes, before.sinceNanos));
        taken.onComplete(done -> taken(peer, bytes));
    }

    private void taken(Channel peer, long bytes) {
        Unsent before = peers.remove(peer);
        if (before == null) {
            // The peer was evicted, and its bytes were already released.
            return;
        }
        if (before.bytes > bytes) {
            peers.put(peer, new Unsent(before.bytes - bytes, nanoClock.getAsLong()));
        }
        budget.release(bytes);
    }

    private void checkLater(Channel peer) {
        if (!willCheck && !waiting.isEmpty()) {
            willCheck = true;
            var unused = peer.eventLoop()
                    .schedule(
                            () -> {
                                willCheck = false;
                                closeSlowest();
                                checkLater(peer);
                            },
                            CHECK_MILLIS,
                            TimeUnit.MILLISECONDS);
        }
    }

    private void closeSlowest() {
        for (Map.Entry<Channel, Unsent> slowest = slowest(); slowest != null; slowest = slowest()) {
            Channel peer = slowest.getKey();
            long bytes = slowest.getValue().bytes;
            peers.remove(peer);
            log.warn(
                    "Closed connection from {} to free memory: the peer is not reading and has {}" + " unsent bytes",
                    peer.remoteAddress(),
                    bytes);
            Channels.abort(peer);
            budget.release(bytes);
        }
    }

    /** Returns the slowest peer that must be evicted, or null if no eviction is needed. */
    private Map.@Nullable Entry<Channel, Unsent> slowest() {
        double used = (double) budget.inFlight() / budget.limit();
        if (used <= 1 && waiting.isEmpty()) {
            return null;
        }
        double patience = PATIENCE_NANOS / Math.max(1, used);
        long now = nanoClock.getAsLong();
        for (Map.Entry<Channel, Unsent> entry : peers.entrySet()) {
            Unsent unsent = entry.getValue();
            long idle = now - unsent.sinceNanos;
            if (idle < patience) {
                // All later entries have been stalled for less time.
                return null;
            }
            if (used > 1 || (idle >= patience + unsent.bytes * NANOS_PER_BYTE && isAwaitedByOthers(entry.getKey()))) {
                return entry;
            }
        }
        return null;
    }

    /** Returns whether any other peer has a pending reservation. */
    private boolean isAwaitedByOthers(Channel peer) {
        return waiting.stream().anyMatch(other -> !other.equals(peer));
    }
}
