/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.security.AccessService;
import io.headrace.security.Quota;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Tracks the usage of each owner on one listener, and applies the quotas. Thread-safe. */
public final class QuotaManager {
    /** Recent traffic is that of the current window and the previous one. */
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long MIN_REFILL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Above this many active owners, those without connections or debts are not kept for their statistics. */
    private static final int MAX_ACTIVE_OWNERS = 10_000;

    private static final int MAX_CALLERS_PER_CONNECTION = 64;
    private static final int MAX_TRACKED_REJECTIONS = 100;
    private static final AttributeKey<Map<String, OwnerUsage>> CALLERS =
            AttributeKey.valueOf(QuotaManager.class, "callers");

    /**
     * The decision about a connection. If allowed, it counts until {@link OwnerUsage#removeConnection} is called.
     *
     * @param rejection the message for the client, or an empty string if the connection is allowed
     */
    public record Admission(OwnerUsage usage, String rejection) {
        public boolean isAllowed() {
            return rejection.isEmpty();
        }
    }

    private final AccessService access;
    private final LongSupplier nanoClock;
    private final Map<String, AccountUsage> accounts = new ConcurrentHashMap<>();

    /** Modified only within an atomic update of the owner's entry in {@link #accounts}. */
    private final Map<BudgetOwner, OwnerUsage> owners = new ConcurrentHashMap<>();

    private final Set<OwnerUsage> activeOwners = ConcurrentHashMap.newKeySet();
    private final Set<RateLimiter> busyLimiters = ConcurrentHashMap.newKeySet();
    private final Map<BudgetOwner, String> rejections = new ConcurrentHashMap<>();
    private final AtomicBoolean isRefilling = new AtomicBoolean();
    private volatile long lastRefillNanos;
    private long windowStartNanos;

    public QuotaManager(AccessService access) {
        this(access, System::nanoTime);
    }

    QuotaManager(AccessService access, LongSupplier nanoClock) {
        this.access = access;
        this.nanoClock = nanoClock;
        this.windowStartNanos = nanoClock.getAsLong();
        this.lastRefillNanos = windowStartNanos;
    }

    /**
     * Registers a connection that an account uses with its own credentials.
     *
     * @param account the ID from {@link Principal#id}
     */
    public Admission connect(String account) {
        return connect(BudgetOwner.ofAccount(account), Quota.UNLIMITED);
    }

    Admission connect(BudgetOwner owner, Quota cap) {
        Admission[] result = new Admission[1];
        // Update atomically, so that the entries are not concurrently removed as unused.
        accounts.compute(owner.account(), (id, existing) -> {
            AccountUsage account = existing == null ? new AccountUsage(id, this) : existing;
            OwnerUsage usage = owners.computeIfAbsent(owner, absent -> {
                account.owners++;
                return new OwnerUsage(owner, account, this);
            });
            result[0] = new Admission(usage, usage.tryConnect(cap));
            return account;
        });
        Admission admission = result[0];
        if (!admission.isAllowed()) {
            onDisconnected(admission.usage);
            if (rejections.size() < MAX_TRACKED_REJECTIONS) {
                rejections.put(owner, admission.rejection);
            }
        }
        return admission;
    }

    /**
     * Charges an HTTP request to its owner. It counts as a connection until its response ends, or the WebSocket that it opens.
     * Must be called on the connection's event loop.
     *
     * @param cap see {@link Principal#subjectQuota}
     * @return the rejection reason, or an empty string if the request is admitted
     */
    public String admitRequest(RoutingContext context, BudgetOwner owner, Quota cap) {
        HttpUsageTracker tracker =
                HttpUsageTracker.of(Channels.of(context.request().connection()));
        tracker.release();
        Admission admission = connect(owner, cap);
        if (admission.isAllowed()) {
            tracker.assign(admission.usage, context);
        }
        return admission.rejection;
    }

    /** Like {@link #admitRequest}, for new credentials on a WebSocket. After a rejection, the previous owner remains. */
    public String admitSocket(Channel connection, BudgetOwner owner, Quota cap) {
        HttpUsageTracker tracker = HttpUsageTracker.of(connection);
        OwnerUsage current = tracker.usage();
        if (current != null && current.owner.equals(owner)) {
            current.setRates(cap);
            return "";
        }
        Admission admission = connect(owner, cap);
        if (admission.isAllowed()) {
            tracker.assign(admission.usage);
        }
        return admission.rejection;
    }

    /** Must be called on the connection's event loop when it has become a WebSocket. */
    public static void onUpgraded(Channel connection) {
        HttpUsageTracker.of(connection).onUpgraded();
    }

    /**
     * Like {@link #admitRequest}, for a gRPC call. Calls are multiplexed, so the connection counts once for each account that uses it.
     *
     * @param bytes the size of the request, which is reported but causes no delay
     */
    public String admitCall(Channel connection, String account, int bytes) {
        Map<String, OwnerUsage> callers = callersOf(connection);
        OwnerUsage usage = callers.get(account);
        if (usage == null) {
            Admission admission = connect(account);
            if (!admission.isAllowed()) {
                return admission.rejection;
            }
            usage = admission.usage;
            callers.put(account, usage);
            trimCallers(callers, connection.isOpen() ? MAX_CALLERS_PER_CONNECTION : 0);
        }
        usage.recordInbound(bytes);
        return "";
    }

    private static Map<String, OwnerUsage> callersOf(Channel connection) {
        Map<String, OwnerUsage> existing = connection.attr(CALLERS).get();
        if (existing != null) {
            return existing;
        }
        Map<String, OwnerUsage> callers = new LinkedHashMap<>();
        connection.attr(CALLERS).set(callers);
        connection.closeFuture().addListener(closed -> trimCallers(callers, 0));
        return callers;
    }

    private static void trimCallers(Map<String, OwnerUsage> callers, int maxSize) {
        Iterator<OwnerUsage> oldest = callers.values().iterator();
        while (callers.size() > maxSize) {
            oldest.next().removeConnection();
            oldest.remove();
        }
    }

    /** Returns a future that completes when the owner of an HTTP connection may send more, or its request has ended. */
    public static Future<Void> awaitInbound(Channel connection) {
        return awaitBody(connection, 0);
    }

    /** Like {@link #awaitInbound}, and charges a request body before it is read, so that concurrent ones take turns. */
    public static Future<Void> awaitBody(Channel connection, long bytes) {
        HttpUsageTracker tracker = HttpUsageTracker.find(connection);
        return tracker == null ? Future.succeededFuture() : tracker.await(usage -> usage.in, bytes);
    }

    /** Charges the inbound quota for bytes that a request stores beyond those that it has sent. */
    public static void recordExpanded(Channel connection, long bytes) {
        HttpUsageTracker tracker = HttpUsageTracker.find(connection);
        OwnerUsage usage = tracker == null ? null : tracker.usage();
        if (usage != null) {
            usage.recordInbound(bytes);
        }
    }

    /** Returns a future that completes when the owner of an HTTP connection may receive more, or its request has ended. */
    public static Future<Void> awaitOutbound(Channel connection) {
        HttpUsageTracker tracker = HttpUsageTracker.find(connection);
        return tracker == null ? Future.succeededFuture() : tracker.await(usage -> usage.out, 0);
    }

    /**
     * Charges bytes that the server read for the owner of an HTTP connection but did not send, such as the events that a filter
     * skipped, to the outbound quota.
     */
    public static void recordScanned(Channel connection, long bytes) {
        HttpUsageTracker tracker = HttpUsageTracker.find(connection);
        OwnerUsage usage = tracker == null ? null : tracker.usage();
        if (usage != null) {
            usage.recordScanned(bytes);
        }
    }

    /** Describes the quota for which an HTTP connection is waiting, or returns an empty string. */
    public static String describeDelay(Channel connection) {
        HttpUsageTracker tracker = HttpUsageTracker.find(connection);
        return tracker == null ? "" : tracker.describeDelay();
    }

    /** Refills the token buckets and grants the permits that are due. Should be called several times per second. */
    public void refill() {
        if (!isRefilling.compareAndSet(false, true)) {
            return;
        }
        try {
            long now = nanoClock.getAsLong();
            if (now - lastRefillNanos >= MIN_REFILL_INTERVAL_NANOS) {
                lastRefillNanos = now;
                if (!busyLimiters.isEmpty()) {
                    busyLimiters.forEach(RateLimiter::refill);
                }
            }
            if (now - windowStartNanos >= WINDOW_NANOS) {
                windowStartNanos = now;
                List.copyOf(activeOwners).forEach(this::rollWindow);
            }
        } finally {
            isRefilling.set(false);
        }
    }

    private void rollWindow(OwnerUsage usage) {
        markInactive(usage);
        if (usage.rollWindow()) {
            markActive(usage);
        } else {
            removeIfUnused(usage);
        }
    }

    void markActive(OwnerUsage usage) {
        if (!usage.isActive.get() && usage.isActive.compareAndSet(false, true)) {
            activeOwners.add(usage);
        }
    }

    private void markInactive(OwnerUsage usage) {
        activeOwners.remove(usage);
        usage.isActive.set(false);
    }

    void onDisconnected(OwnerUsage usage) {
        if (!usage.isActive.get() || activeOwners.size() > MAX_ACTIVE_OWNERS) {
            removeIfUnused(usage);
        }
    }

    /** Keeps an owner with debts, which could otherwise cancel them by reconnecting. */
    private void removeIfUnused(OwnerUsage usage) {
        accounts.computeIfPresent(usage.owner.account(), (id, account) -> {
            if (usage.connections() > 0) {
                return account;
            }
            if (!usage.isSettled()) {
                markActive(usage);
            } else if (owners.remove(usage.owner, usage)) {
                markInactive(usage);
                account.owners--;
            }
            return account.owners == 0 ? null : account;
        });
    }

    Quota quotaOf(String account) {
        return access.quotaOf(account);
    }

    long lastRefillNanos() {
        return lastRefillNanos;
    }

    RateLimiter newLimiter(LongSupplier rate) {
        return new RateLimiter(rate, nanoClock, busyLimiters);
    }

    Collection<OwnerUsage> owners() {
        return owners.values();
    }

    Collection<OwnerUsage> activeOwners() {
        return activeOwners;
    }

    /** Reports the owners that are waiting for a rate, or had a connection rejected since the last call, with the reason. */
    void pollThrottled(BiConsumer<BudgetOwner, Supplier<String>> receiver) {
        rejections.forEach((owner, reason) -> receiver.accept(owner, () -> reason));
        rejections.clear();
        for (RateLimiter limiter : busyLimiters) {
            for (BudgetOwner owner : limiter.waitingOwners()) {
                OwnerUsage usage = owners.get(owner);
                if (usage != null) {
                    receiver.accept(owner, usage::describeDelay);
                }
            }
        }
    }
}
