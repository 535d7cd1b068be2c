/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.member.WorkerRouter;
import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PoolPlacementTest {
    private ClusterView view = ClusterView.EMPTY;
    private long nanos;
    private final PoolPlacement placement = new PoolPlacement("a", () -> view, () -> nanos);

    private static NodeInfo node(String id, String... unreachable) {
        Endpoint endpoint = new Endpoint(id, 1);
        return new NodeInfo(id, endpoint, endpoint, endpoint, endpoint, 1).withUnreachable(Set.of(unreachable));
    }

    private WorkerRouter.Nodes place(NodeInfo... nodes) {
        view = new ClusterView(1, Stream.of(nodes).collect(Collectors.toMap(NodeInfo::id, node -> node)), Map.of());
        return placement.nodes();
    }

    @Test
    void avoidsBothEndsOfLastingBrokenLink() {
        assertThat(place(node("a", "b"), node("b"), node("c")).preferred()).containsExactly("a", "b", "c");
        nanos += PoolPlacement.LINK_DELAY_NANOS;
        assertThat(placement.nodes()).isEqualTo(new WorkerRouter.Nodes(List.of("a", "b", "c"), List.of("c")));
    }

    @Test
    void dropsOnlyNodeThatMajorityCannotReach() {
        place(node("a", "c"), node("b", "c"), node("c"));
        nanos += PoolPlacement.LINK_DELAY_NANOS;
        assertThat(placement.nodes()).isEqualTo(new WorkerRouter.Nodes(List.of("a", "b"), List.of("a", "b")));
    }

    @Test
    void usesDrainedNodeOnlyIfNoOtherRemains() {
        assertThat(place(node("a").withWeight(0), node("b")).preferred()).containsExactly("b");
        assertThat(place(node("b").withWeight(0)).preferred()).containsExactly("b");
        assertThat(place().preferred()).containsExactly("a");
    }
}
