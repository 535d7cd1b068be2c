/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.security.AccessService;
import io.headrace.security.Principal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Ends long-lived requests that have lost their permission. A request is tested at its first tick, and then only after
 * a change or its expiry. Confined to the event loop of one gateway instance.
 */
final class PermissionWatcher {
    static final int TICK_MILLIS = 1_000;

    /** Detects one kind of event that ends credentials. */
    interface Monitor {
        /** Ends the principal's credentials on such an event and runs {@code onEnded}. Returns the callbacks that cancel this. */
        List<Runnable> watch(Principal principal, Runnable onEnded);

        void tick();
    }

    private final AccessService access;
    private final List<Monitor> monitors = new ArrayList<>();

    /** Most requests end before the next tick, and never reach the monitors. */
    private final Set<Watch> added = new LinkedHashSet<>();

    /** A timer per watch would not follow the access service's clock. */
    private final NavigableSet<Watch> byExpiry = new TreeSet<>(
            Comparator.<Watch>comparingLong(watch -> watch.expiresMillis).thenComparingLong(watch -> watch.number));

    private long nextNumber;
    private long accessVersion;

    PermissionWatcher(AccessService access) {
        this.access = access;
    }

    void addMonitor(Monitor monitor) {
        monitors.add(monitor);
    }

    /** See {@link HttpAuthHandler#watch}. */
    Runnable watch(Principal principal, BooleanSupplier isAllowed, Runnable onRevoked) {
        Watch watch = new Watch(principal, isAllowed, onRevoked);
        added.add(watch);
        return watch::cancel;
    }

    void tick() {
        long version = access.version();
        long now = access.clock().millis();
        List<Watch> due = new ArrayList<>(added);
        for (Watch watch : byExpiry) {
            if (version == accessVersion && watch.expiresMillis > now) {
                break;
            }
            due.add(watch);
        }
        added.forEach(Watch::start);
        added.clear();
        monitors.forEach(Monitor::tick);
        due.forEach(Watch::test);
        accessVersion = version;
    }

    private final class Watch {
        private final long number = nextNumber++;
        private final long expiresMillis;
        private final Principal principal;
        private final BooleanSupplier isAllowed;
        private final Runnable onRevoked;
        private final List<Runnable> cancellations = new ArrayList<>();
        private boolean isCancelled;

        Watch(Principal principal, BooleanSupplier isAllowed, Runnable onRevoked) {
            this.expiresMillis = principal.expiresMillis();
            this.principal = principal;
            this.isAllowed = isAllowed;
            this.onRevoked = onRevoked;
        }

        void start() {
            byExpiry.add(this);
            monitors.forEach(monitor -> cancellations.addAll(monitor.watch(principal, this::test)));
        }

        void test() {
            if (!isCancelled && !isAllowed.getAsBoolean()) {
                cancel();
                onRevoked.run();
            }
        }

        void cancel() {
            isCancelled = true;
            if (!added.remove(this) && byExpiry.remove(this)) {
                cancellations.forEach(Runnable::run);
            }
        }
    }
}
