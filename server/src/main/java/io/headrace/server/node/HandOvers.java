/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.Role;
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
final class HandOvers {
    /**
     * Lookups use the current view after this timeout, because a partition that cannot move stays available on its
     * owner.
     */
    static final Duration LIMIT = Duration.ofSeconds(3);

    private static final CompletableFuture<Void> NONE = CompletableFuture.completedFuture(null);

    private final List<String> partitions;
    private final Duration limit;
    private final Map<String, CompletableFuture<Void>> begun = new ConcurrentHashMap<>();

    /** @param limit the maximum time that clients wait, measured from the start of a handover */
    HandOvers(List<String> partitions, Duration limit) {
        this.partitions = partitions;
        this.limit = limit;
    }

    void changed(ClusterView view) {
        boolean hasSuccessor = view.nodesThatAre(Role.STORE).stream().anyMatch(node -> node.weight() > 0);
        for (String partition : partitions) {
            boolean stays =
                    view.ownerOf(partition).filter(node -> node.weight() > 0).isPresent();
            if (hasSuccessor && !stays) {
                begun.computeIfAbsent(partition, name -> new CompletableFuture<Void>()
                        .completeOnTimeout(null, limit.toMillis(), TimeUnit.MILLISECONDS));
            } else {
                CompletableFuture<Void> ended = begun.remove(partition);
                if (ended != null) {
                    ended.complete(null);
                }
            }
        }
    }

    /** Returns a stage that completes when lookups for this partition may proceed. It is usually already complete. */
    CompletionStage<Void> endOf(String partition) {
        return begun.getOrDefault(partition, NONE);
    }

    /** Returns whether all handovers have completed or timed out. */
    boolean haveEnded() {
        return begun.values().stream().allMatch(CompletableFuture::isDone);
    }
}
