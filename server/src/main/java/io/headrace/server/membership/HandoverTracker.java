/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.verticles.cluster.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks segments partitions that are moving to another node, because their owner is draining or they have no owner.
 * Lookups for their segments are delayed until a new owner exists. The Pravega client would cache an earlier response
 * for 20 seconds, even after that node has stopped, and backs off for ten seconds after its fourth failed attempt.
 *
 * <p>View updates must not be concurrent. Queries are thread-safe.
 */
public final class HandoverTracker {
    /**
     * Lookups use the current view after this timeout, because a partition that cannot move stays available on its
     * owner.
     */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(3);

    private static final CompletableFuture<Void> COMPLETED = CompletableFuture.completedFuture(null);

    private final List<String> partitions;
    private final Duration timeout;
    private final Map<String, CompletableFuture<Void>> inProgress = new ConcurrentHashMap<>();

    /** @param timeout the maximum time that clients wait, measured from the start of a handover */
    HandoverTracker(List<String> partitions, Duration timeout) {
        this.partitions = partitions;
        this.timeout = timeout;
    }

    void onViewChanged(ClusterView view) {
        boolean hasSuccessor = view.nodes().values().stream().anyMatch(node -> node.weight() > 0);
        for (String partition : partitions) {
            boolean stays =
                    view.ownerOf(partition).filter(node -> node.weight() > 0).isPresent();
            if (hasSuccessor && !stays) {
                inProgress.computeIfAbsent(
                        partition,
                        name -> new CompletableFuture<Void>()
                                .completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS));
            } else {
                CompletableFuture<Void> handover = inProgress.remove(partition);
                if (handover != null) {
                    handover.complete(null);
                }
            }
        }
    }

    /** Returns a stage that completes when lookups for this partition may proceed. It is usually already complete. */
    CompletionStage<Void> whenSettled(String partition) {
        return inProgress.getOrDefault(partition, COMPLETED);
    }

    /** Returns whether all handovers have completed or timed out. */
    boolean allSettled() {
        return inProgress.values().stream().allMatch(CompletableFuture::isDone);
    }
}
