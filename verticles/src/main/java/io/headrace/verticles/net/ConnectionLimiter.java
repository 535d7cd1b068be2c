/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.platform.LogLimiter;
import io.headrace.security.Principal;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections to one listener, and divides them among their owners. One owner may use the whole limit until another
 * needs a connection. A {@code ByteBudget} cannot do that, because it never takes a reservation back.
 *
 * <p>A new connection is <i>provisional</i> and belongs to its address. It can log in and use public operations, such as health
 * probes. Provisional connections use the free capacity and a {@linkplain #RESERVE reserve}. Beyond that, the address that has
 * the most loses its oldest one. A newcomer is therefore always heard, and cannot displace a user without logging in.
 *
 * <p>For any other request, the listener must {@link #admit} the connection. At the limit, this closes the oldest connection of
 * a larger owner, or fails if there is none. Connections with a node's credentials are always admitted and never closed.
 *
 * <p>Thread-safe. Calls for a channel must be made on its event loop.
 */
public final class ConnectionLimiter {
    /** The number of provisional connections that may exceed the limit. */
    public static final int RESERVE = 128;

    /** However many subjects an account has, it yields to an account that is this many times smaller. */
    private static final int ACCOUNT_FACTOR = 7;

    private static final int LOG_LINES_PER_INTERVAL = 5;
    private static final AttributeKey<Slot> SLOT = AttributeKey.valueOf(ConnectionLimiter.class, "slot");

    private enum State {
        PROVISIONAL,
        ADMITTED,
        INTERNAL,
        REMOVED
    }

    /** Changed under the limiter's monitor; the owner only on the channel's event loop. */
    private static final class Slot {
        final ConnectionLimiter limiter;
        final Channel channel;
        BudgetOwner owner;
        volatile State state = State.REMOVED;

        Slot(ConnectionLimiter limiter, Channel channel) {
            this.limiter = limiter;
            this.channel = channel;
            this.owner = ConnectionOwner.of(channel);
        }

        boolean isAdmitted() {
            return state == State.ADMITTED || state == State.INTERNAL;
        }
    }

    private final String limitMessage;
    private final int limit;
    private final RankedGroups<BudgetOwner, Slot> provisional = new RankedGroups<>();

    // Three indexes of the slots in the state ADMITTED.
    private final RankedGroups<BudgetOwner, Slot> byOwner = new RankedGroups<>();
    private final RankedGroups<String, Slot> byAccount = new RankedGroups<>();
    private final Map<String, RankedGroups<BudgetOwner, Slot>> withinAccount = new HashMap<>();

    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(ConnectionLimiter.class), LOG_LINES_PER_INTERVAL);
    private int internal;

    /**
     * Creates the limiter for one listener.
     *
     * @param listenerName the listener name for messages
     * @param limit the maximum number of admitted connections, at least 1
     */
    public ConnectionLimiter(String listenerName, int limit) {
        this.limitMessage = "the " + listenerName + " listener has reached its limit of " + limit + " connections";
        this.limit = limit;
    }

    /**
     * Counts a connection until it closes, unless it is already counted. Vert.x reports a connection only after its TLS handshake or
     * HTTP/2 preface, so from the first call on, the limiter also observes the listening socket.
     */
    public void register(Channel channel) {
        if (channel.attr(SLOT).get() != null) {
            return;
        }
        Slot slot = new Slot(this, channel);
        channel.attr(SLOT).set(slot);
        close(add(slot));
        channel.closeFuture().addListener(closed -> remove(slot));
        Channels.onSiblingAccepted(channel, this::register);
    }

    /**
     * Charges a connection to the owner of its current request. Cheap if the owner is unchanged. A connection that no limiter counts
     * is always admitted.
     *
     * @return an empty string, or the error with which the caller must reject the request
     */
    public static String admit(Channel channel, BudgetOwner owner) {
        Slot slot = channel.attr(SLOT).get();
        if (slot == null || (slot.isAdmitted() && slot.owner.equals(owner))) {
            return "";
        }
        ConnectionLimiter limiter = slot.limiter;
        limiter.close(limiter.tryAdmit(slot, owner));
        if (slot.isAdmitted() || !channel.isOpen()) {
            return "";
        }
        limiter.log.warn("Rejected connection of {} from {}: {}", owner, channel.remoteAddress(), limiter.limitMessage);
        return limiter.limitMessage + "; close unused connections, or retry in a few seconds";
    }

    /** Makes a proxy's connection provisional again, because it now carries a request of the client at this address. */
    public synchronized void reuse(Channel channel, String address) {
        Slot slot = channel.attr(SLOT).get();
        if (slot != null && slot.state != State.REMOVED) {
            move(slot, State.PROVISIONAL, BudgetOwner.ofAddress(address));
            ConnectionOwner.set(channel, slot.owner);
        }
    }

    /** Returns the number of open connections, including provisional ones. */
    public synchronized long openConnections() {
        return (long) provisional.size() + byOwner.size() + internal;
    }

    private int free() {
        return Math.max(0, limit - byOwner.size() - internal);
    }

    /** Returns the slot that the new one displaces, if any. */
    private synchronized @Nullable Slot add(Slot slot) {
        move(slot, State.PROVISIONAL, slot.owner);
        if (provisional.size() - RESERVE <= free()) {
            return null;
        }
        Slot displaced = provisional.oldestOfLargest();
        remove(displaced);
        return displaced;
    }

    /** Returns the slot that the admitted one displaces, if any. */
    private synchronized @Nullable Slot tryAdmit(Slot slot, BudgetOwner owner) {
        if (slot.state == State.REMOVED) {
            return null;
        }
        boolean isInternal = owner.equals(BudgetOwner.ofAccount(Principal.NODE));
        if (isInternal || slot.isAdmitted() || free() > 0) {
            move(slot, isInternal ? State.INTERNAL : State.ADMITTED, owner);
            return null;
        }
        Slot displaced = byOwner.size() == 0 ? null : findDisplaced(owner);
        if (displaced != null) {
            remove(displaced);
            move(slot, State.ADMITTED, owner);
        }
        return displaced;
    }

    /** Each rule leaves a margin, so that the displaced client cannot take the connection back by reconnecting. */
    private @Nullable Slot findDisplaced(BudgetOwner owner) {
        int ownerSize = byOwner.sizeOf(owner) + 1;
        int accountSize = byAccount.sizeOf(owner.account()) + 1;
        BudgetOwner largest = byOwner.largest();
        if (byOwner.sizeOf(largest) > ownerSize
                && accountSize <= ACCOUNT_FACTOR * byAccount.sizeOf(largest.account())) {
            return byOwner.oldestOfLargest();
        }
        RankedGroups<BudgetOwner, Slot> siblings = withinAccount.get(owner.account());
        if (siblings != null && siblings.sizeOf(siblings.largest()) > ownerSize) {
            return siblings.oldestOfLargest();
        }
        String largestAccount = byAccount.largest();
        return byAccount.sizeOf(largestAccount) > ACCOUNT_FACTOR * accountSize
                ? Objects.requireNonNull(withinAccount.get(largestAccount)).oldestOfLargest()
                : null;
    }

    private void move(Slot slot, State state, BudgetOwner owner) {
        remove(slot);
        slot.owner = owner;
        slot.state = state;
        switch (state) {
            case PROVISIONAL -> provisional.add(owner, slot);
            case ADMITTED -> {
                byOwner.add(owner, slot);
                byAccount.add(owner.account(), slot);
                withinAccount
                        .computeIfAbsent(owner.account(), account -> new RankedGroups<>())
                        .add(owner, slot);
            }
            case INTERNAL -> internal++;
            case REMOVED -> {}
        }
    }

    private synchronized void remove(Slot slot) {
        BudgetOwner owner = slot.owner;
        switch (slot.state) {
            case PROVISIONAL -> provisional.remove(owner, slot);
            case ADMITTED -> {
                byOwner.remove(owner, slot);
                byAccount.remove(owner.account(), slot);
                withinAccount.computeIfPresent(owner.account(), (account, subjects) -> {
                    subjects.remove(owner, slot);
                    return subjects.size() == 0 ? null : subjects;
                });
            }
            case INTERNAL -> internal--;
            case REMOVED -> {}
        }
        slot.state = State.REMOVED;
    }

    private void close(@Nullable Slot displaced) {
        if (displaced == null) {
            return;
        }
        log.warn("Closed a connection of {} to make room for another: {}", displaced.owner, limitMessage);
        try {
            displaced.channel.eventLoop().execute(() -> Channels.abort(displaced.channel));
        } catch (RejectedExecutionException e) {
            // The event loop has stopped, which closes its channels.
        }
    }
}
