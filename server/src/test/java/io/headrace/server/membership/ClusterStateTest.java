/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.partition.NodePartitions;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.PartitionRouter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class ClusterStateTest {
    private static final String SEGMENT = "scope/stream/0.#epoch.0";
    private static final Endpoint STORE = new Endpoint("here", 1);
    private static final Endpoint OTHER = new Endpoint("here", 2);

    @Test
    void returnsNoStoreAddressWithoutSession() {
        ClusterState state = new ClusterState(
                "a", PartitionRouter.ofSegments(PartitionRouter.evenTable(1)), List.of(NodePartitions.segmentsName(0)));
        assertThat(state.storeOf(SEGMENT)).isCompletedWithValue(Optional.empty());
        state.onViewChanged(view(1));
        assertThat(state.storeOf(SEGMENT)).isCompletedWithValue(Optional.of(STORE));
        state.onSessionLost();
        assertThat(state.storeOf(SEGMENT)).isCompletedWithValue(Optional.empty());
        assertThat(state.ownerOf(NodePartitions.segmentsName(0))).isEqualTo("a");
        state.onViewChanged(view(2));
        assertThat(state.storeOf(SEGMENT)).isCompletedWithValue(Optional.of(STORE));
    }

    /** The Pravega client would keep retrying that address after the node has stopped. */
    @Test
    void delaysLookupWhileOwnerIsDraining() {
        ClusterState state = stateWithLongTimeout();
        state.onViewChanged(drainingView("a"));
        CompletionStage<Optional<Endpoint>> store = state.storeOf(SEGMENT);
        assertThat(state.isHandingOver()).isTrue();
        state.onViewChanged(drainingView("b"));
        assertThat(store).isCompletedWithValue(Optional.of(OTHER));
        assertThat(state.isHandingOver()).isFalse();
    }

    @Test
    void namesRemoteOwnerOnlyAfterItResponds() {
        ClusterState state = stateWithLongTimeout();
        CompletableFuture<Void> response = new CompletableFuture<>();
        state.setLivenessCheck(node -> response);
        state.onViewChanged(drainingView("b"));

        CompletionStage<Optional<Endpoint>> store = state.storeOf(SEGMENT);
        assertThat(store).isNotDone();
        response.complete(null);
        assertThat(store).isCompletedWithValue(Optional.of(OTHER));
    }

    @Test
    void namesSuccessorOfOwnerThatNeverResponds() {
        ClusterState state = stateWithLongTimeout();
        CompletableFuture<Void> departure = new CompletableFuture<>();
        state.setLivenessCheck(node -> departure);
        state.onViewChanged(drainingView("b"));
        CompletionStage<Optional<Endpoint>> store = state.storeOf(SEGMENT);

        state.onViewChanged(new ClusterView(1, view(1).nodes(), Map.of()));
        departure.complete(null);
        assertThat(store).isNotDone();
        state.onViewChanged(view(1));
        assertThat(store).isCompletedWithValue(Optional.of(STORE));
    }

    @Test
    void completesPendingLookupsEmptyOnSessionLoss() {
        ClusterState state = stateWithLongTimeout();
        state.onViewChanged(drainingView("a"));
        CompletionStage<Optional<Endpoint>> store = state.storeOf(SEGMENT);
        state.onSessionLost();
        assertThat(store).isCompletedWithValue(Optional.empty());
    }

    @Test
    void reportsPartitionAsRemoteOnlyWhileAnotherNodeOwnsIt() {
        ClusterState state = stateWithLongTimeout();
        state.onViewChanged(drainingView("a"));
        assertThat(state.isRemote(0)).isFalse();
        state.onViewChanged(new ClusterView(1, drainingView("a").nodes(), Map.of()));
        assertThat(state.isRemote(0)).isFalse();
        state.onViewChanged(drainingView("b"));
        assertThat(state.isRemote(0)).isTrue();
        state.onSessionLost();
        assertThat(state.isRemote(0)).isFalse();
    }

    /** Replies cannot be routed to an unregistered node. */
    @Test
    void returnsNoOwnerUntilLocalNodeIsRegistered() {
        String partition = NodePartitions.segmentsName(0);
        ClusterState state =
                new ClusterState("b", PartitionRouter.ofSegments(PartitionRouter.evenTable(1)), List.of(partition));
        ClusterView before = view(1);
        state.onViewChanged(before);
        assertThat(state.ownerOf(partition)).isNull();
        Map<String, NodeInfo> nodes = new HashMap<>(before.nodes());
        nodes.put("b", new NodeInfo("b", OTHER, OTHER, OTHER, OTHER, 0));
        state.onViewChanged(new ClusterView(1, nodes, before.owners()));
        assertThat(state.ownerOf(partition)).isEqualTo("a");
    }

    private static ClusterState stateWithLongTimeout() {
        return new ClusterState(
                "a",
                PartitionRouter.ofSegments(PartitionRouter.evenTable(1)),
                List.of(NodePartitions.segmentsName(0)),
                Duration.ofDays(1));
    }

    /** Returns a view in which node a is draining and node b is active. */
    private static ClusterView drainingView(String owner) {
        NodeInfo a = new NodeInfo("a", STORE, OTHER, OTHER, OTHER, 0);
        NodeInfo b = new NodeInfo("b", OTHER, OTHER, OTHER, OTHER, 1);
        return new ClusterView(1, Map.of("a", a, "b", b), Map.of(NodePartitions.segmentsName(0), owner));
    }

    private static ClusterView view(long session) {
        NodeInfo node = new NodeInfo("a", STORE, OTHER, OTHER, OTHER, 1);
        return new ClusterView(session, Map.of("a", node), Map.of(NodePartitions.segmentsName(0), "a"));
    }
}
