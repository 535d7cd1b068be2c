/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.leak;

import io.headrace.codecs.flow.LeakHooks;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Records the buffers and budgets that are created while one test class runs. Thread-safe. */
final class ResourceTracker implements LeakHooks.Listener {
    private static final int STOP_TIMEOUT_FACTOR = 15;

    private final boolean tracksBudgets;
    private final Set<TrackedResource> resources = ConcurrentHashMap.newKeySet();
    private volatile String test = "class setup";

    private volatile @Nullable Exception stopFailure;

    ResourceTracker(boolean tracksBudgets) {
        this.tracksBudgets = tracksBudgets;
    }

    @Override
    public void onBudgetCreated(LongSupplier usage) {
        if (tracksBudgets) {
            add("budget", usage);
        }
    }

    @Override
    public void onCompletionDropped() {
        resources.forEach(TrackedResource::onCompletionDropped);
    }

    @Override
    public void onStopFailed(Exception cause) {
        stopFailure = cause;
    }

    @Override
    public Duration stopTimeout(Duration standard) {
        return standard.multipliedBy(STOP_TIMEOUT_FACTOR);
    }

    /** Returns why a component failed to stop, or null if none did. */
    @Nullable
    Exception stopFailure() {
        return stopFailure;
    }

    /** Attributes the resources that are created from now on to a test. */
    void setTest(String name) {
        test = name;
    }

    TrackedResource add(String kind, LongSupplier bytesInUse) {
        TrackedResource resource = new TrackedResource(kind, test, bytesInUse);
        resources.add(resource);
        return resource;
    }

    boolean remove(TrackedResource resource) {
        return resources.remove(resource);
    }

    /** Returns the resources that are still in use, except for those that a successful shutdown may have abandoned. */
    List<TrackedResource> leaks() {
        return resources.stream()
                .filter(TrackedResource::isLeaked)
                .filter(resource -> stopFailure != null || !resource.mayAwaitDroppedCompletion())
                .toList();
    }
}
