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
 * The partitions of segments that are on their way to another node: their owner gives all away, or they have none. A client that asks for
 * such a segment gets its answer when there is a new owner. The published client would keep an earlier answer for 20 seconds, even
 * if that node has ended, and after its fourth attempt in vain it waits for ten.
 *
 * <p>Told of views by one thread at a time; may be asked from any.
 */
final class HandOvers {
    /** After this time clients are told what is known: a partition that cannot move goes on serving where it is. */
    static final Duration LIMIT = Duration.ofSeconds(3);

    private static final CompletableFuture<Void> NONE = CompletableFuture.completedFuture(null);

    private final List<String> partitions;
    private final Duration limit;
    private final Map<String, CompletableFuture<Void>> begun = new ConcurrentHashMap<>();

    /** @param limit how long clients wait for one hand-over, from its beginning */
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

    /** Completes when clients need not wait for this partition, which usually is at once. */
    CompletionStage<Void> endOf(String partition) {
        return begun.getOrDefault(partition, NONE);
    }

    /** Whether clients need not wait for any partition. */
    boolean haveEnded() {
        return begun.values().stream().allMatch(CompletableFuture::isDone);
    }
}
