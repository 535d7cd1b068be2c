/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.leak;

import io.headrace.codecs.flow.LeakHooks;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Records the buffers and budgets that are created while one test class runs. Thread-safe. */
final class ResourceTracker implements LeakHooks.Listener {
    private final boolean tracksBudgets;
    private final Set<TrackedResource> resources = ConcurrentHashMap.newKeySet();
    private volatile String test = "class setup";
    private volatile @Nullable Exception abandonedCleanup;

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
    public void onCleanupAbandoned(Exception cause) {
        abandonedCleanup = cause;
    }

    /** Returns why a server stopped without finishing its cleanup, or null if none did. */
    @Nullable
    Exception abandonedCleanup() {
        return abandonedCleanup;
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

    /** Returns the resources that are still in use. */
    List<TrackedResource> leaks() {
        return resources.stream().filter(TrackedResource::isLeaked).toList();
    }
}
