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
 * Bounds the data that peers were sent and have not taken yet, with a budget. What is large is made only when there is room
 * for it ({@link #send}); everything else is counted when it has been sent ({@link #count}).
 *
 * <p>When others need the memory, the slowest peer loses its connection: the one that has taken nothing for the longest
 * time, once that is some seconds. Others need it while they wait for it, or while more is in flight than the limit. The
 * further above the limit, the sooner a connection is closed.
 *
 * <p>Confined to the event loop of the connections.
 */
public final class UnsentBytes {
    private static final AttributeKey<UnsentBytes> PORT = AttributeKey.valueOf(UnsentBytes.class, "port");

    /** How long a peer may take nothing while others need the memory; half as long at twice the limit. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Added for each byte while others wait within the limit: nothing shows that a peer has taken part of a write. */
    private static final long NANOS_PER_BYTE = 1_000;

    /** Interval of the checks while somebody waits. */
    private static final long CHECK_MILLIS = 1_000;

    private static final int LOG_LINES_PER_INTERVAL = 5;

    /**
     * What one peer has not taken yet.
     *
     * @param sinceNanos when it last took something, or was first sent something
     */
    private record Unsent(long bytes, long sinceNanos) {}

    private final ByteBudget budget;
    private final LongSupplier nanoClock;

    /** Ordered by how long the peers have taken nothing, the longest time first. */
    private final Map<Channel, Unsent> peers = new LinkedHashMap<>();

    /** Peers for which something waits for room. */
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

    /** Makes {@link #count} count data on this connection here. */
    public void watch(Channel peer) {
        peer.attr(PORT).set(this);
    }

    /**
     * Counts data that has just been written to a connection, if it is {@linkplain #watch watched}.
     *
     * @param bytes roughly
     * @param taken completes when the peer has taken the data, or its connection has ended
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
     * Makes and sends something when there is room for it, after all for which this was called before.
     *
     * @param bytes the most that it takes
     * @param task called when the bytes are reserved; completes when it is over
     * @return the outcome of {@code task}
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

    /** Bytes that are reserved for something that is sent to a peer. */
    public final class Reservation {
        private final Channel peer;
        private long bytes;

        private Reservation(Channel peer, long bytes) {
            this.peer = peer;
            this.bytes = bytes;
        }

        /**
         * Must be called when the data has been written. Bytes that it does not need are released at once.
         *
         * @param length of the data, roughly
         * @param taken completes when the peer has taken the data, or its connection has ended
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

    /** Keeps bytes that are reserved until the peer has taken them or loses its connection here. */
    private void hold(Channel peer, long bytes, Future<Void> taken) {
        Unsent before = peers.get(peer);
        // A peer that is in the map already keeps its place there.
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
            // It has lost its connection, and does not count any more.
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
                    "closed the connection from {}: it does not take the {} bytes that it was sent, and others need the memory",
                    peer.remoteAddress(),
                    bytes);
            Channels.abort(peer);
            budget.release(bytes);
        }
    }

    /** The slowest peer that has to make room; null if there is none. */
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
                // And so are all behind it.
                return null;
            }
            if (used > 1 || (idle >= patience + unsent.bytes * NANOS_PER_BYTE && isAwaitedByOthers(entry.getKey()))) {
                return entry;
            }
        }
        return null;
    }

    /** Whether something waits for another peer than this one. */
    private boolean isAwaitedByOthers(Channel peer) {
        return waiting.stream().anyMatch(other -> !other.equals(peer));
    }
}
