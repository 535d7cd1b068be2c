/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class HandoverTrackerTest {
    private static final String PARTITION = "segments-0";
    private static final Map<String, String> NO_OWNER = Map.of();

    private final HandoverTracker tracker = new HandoverTracker(List.of(PARTITION), Duration.ofDays(1));

    @Test
    void delaysLookupsFromDrainUntilNewOwner() {
        tracker.onViewChanged(view(1, 1, ownedBy("a")));
        assertThat(tracker.whenSettled(PARTITION)).isCompleted();

        tracker.onViewChanged(view(0, 1, ownedBy("a")));
        CompletionStage<Void> settled = tracker.whenSettled(PARTITION);
        tracker.onViewChanged(view(0, 1, NO_OWNER));
        assertThat(settled).isNotDone();
        assertThat(tracker.allSettled()).isFalse();

        tracker.onViewChanged(view(0, 1, ownedBy("b")));
        assertThat(settled).isCompleted();
        assertThat(tracker.allSettled()).isTrue();
    }

    /** This happens when all nodes are stopped at the same time. */
    @Test
    void doesNotDelayLookupsWithoutSuccessor() {
        tracker.onViewChanged(view(0, 1, ownedBy("a")));
        CompletionStage<Void> settled = tracker.whenSettled(PARTITION);
        tracker.onViewChanged(view(0, 0, ownedBy("a")));
        assertThat(settled).isCompleted();
        assertThat(tracker.allSettled()).isTrue();
    }

    @Test
    void delaysLookupsOnlyOnceForStuckPartition() throws Exception {
        HandoverTracker shortTimeout = new HandoverTracker(List.of(PARTITION), Duration.ofMillis(1));
        shortTimeout.onViewChanged(view(0, 1, ownedBy("a")));
        shortTimeout.whenSettled(PARTITION).toCompletableFuture().get();
        shortTimeout.onViewChanged(view(0, 2, ownedBy("a")));
        assertThat(shortTimeout.whenSettled(PARTITION)).isCompleted();
        assertThat(shortTimeout.allSettled()).isTrue();
    }

    private static Map<String, String> ownedBy(String node) {
        return Map.of(PARTITION, node);
    }

    private static ClusterView view(int weightOfA, int weightOfB, Map<String, String> owners) {
        return new ClusterView(1, Map.of("a", node("a", weightOfA), "b", node("b", weightOfB)), owners);
    }

    private static NodeInfo node(String id, int weight) {
        Endpoint address = new Endpoint(id, 1);
        return new NodeInfo(id, address, address, address, address, weight);
    }
}
