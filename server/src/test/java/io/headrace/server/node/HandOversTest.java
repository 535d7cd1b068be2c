/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.net.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class HandOversTest {
    private static final String PARTITION = "segments-0";
    private static final Map<String, String> NO_OWNER = Map.of();

    private final HandOvers handOvers = new HandOvers(List.of(PARTITION), Duration.ofDays(1));

    @Test
    void clientsWaitFromWhenTheOwnerLeavesUntilThereIsANewOne() {
        handOvers.changed(view(1, 1, ownedBy("a")));
        assertThat(handOvers.endOf(PARTITION)).isCompleted();

        handOvers.changed(view(0, 1, ownedBy("a")));
        CompletionStage<Void> end = handOvers.endOf(PARTITION);
        handOvers.changed(view(0, 1, NO_OWNER));
        assertThat(end).isNotDone();
        assertThat(handOvers.haveEnded()).isFalse();

        handOvers.changed(view(0, 1, ownedBy("b")));
        assertThat(end).isCompleted();
        assertThat(handOvers.haveEnded()).isTrue();
    }

    /** This happens when all nodes are stopped at the same time. */
    @Test
    void nobodyWaitsIfNoNodeCanTakeThePartition() {
        handOvers.changed(view(0, 1, ownedBy("a")));
        CompletionStage<Void> end = handOvers.endOf(PARTITION);
        handOvers.changed(view(0, 0, ownedBy("a")));
        assertThat(end).isCompleted();
        assertThat(handOvers.haveEnded()).isTrue();
    }

    @Test
    @Timeout(60)
    void aPartitionThatCannotMoveKeepsClientsWaitingOnlyOnce() throws Exception {
        HandOvers brief = new HandOvers(List.of(PARTITION), Duration.ofMillis(1));
        brief.changed(view(0, 1, ownedBy("a")));
        brief.endOf(PARTITION).toCompletableFuture().get();
        brief.changed(view(0, 2, ownedBy("a")));
        assertThat(brief.endOf(PARTITION)).isCompleted();
        assertThat(brief.haveEnded()).isTrue();
    }

    private static Map<String, String> ownedBy(String node) {
        return Map.of(PARTITION, node);
    }

    private static ClusterView view(int weightOfA, int weightOfB, Map<String, String> owners) {
        return new ClusterView(1, Map.of("a", node("a", weightOfA), "b", node("b", weightOfB)), owners);
    }

    private static NodeInfo node(String id, int weight) {
        Endpoint address = new Endpoint(id, 1);
        return new NodeInfo(id, address, address, address, address, Set.of(Role.STORE), weight);
    }
}
