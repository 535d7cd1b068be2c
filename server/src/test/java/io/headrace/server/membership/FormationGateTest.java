/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FormationGateTest implements ClusterRegistry.Listener {
    private final List<ClusterView> passed = new ArrayList<>();
    private final FormationGate gate = new FormationGate(3, List.of(this));

    @Override
    public void onViewChanged(ClusterView view) {
        passed.add(view);
    }

    @Override
    public void onSessionLost() {}

    private static ClusterView viewOf(String... nodes) {
        Endpoint any = new Endpoint("host.test", 1);
        return new ClusterView(
                1,
                Stream.of(nodes).collect(Collectors.toMap(id -> id, id -> new NodeInfo(id, any, any, any, any, 1))),
                Map.of());
    }

    @Test
    void withholdsViewsUntilAllNodesHaveRegistered() {
        gate.onViewChanged(viewOf("a", "b"));
        gate.onViewChanged(viewOf("a", "b", "c"));
        gate.onViewChanged(viewOf("a"));
        assertThat(passed).containsExactly(viewOf("a", "b", "c"), viewOf("a"));
    }

    @Test
    void passesLatestViewAfterTimeout() {
        gate.onViewChanged(viewOf("a"));
        gate.onViewChanged(viewOf("a", "b"));
        gate.open();
        assertThat(passed).containsExactly(viewOf("a", "b"));
    }

    @Test
    void dropsViewOfLostSession() {
        gate.onViewChanged(viewOf("a"));
        gate.onSessionLost();
        gate.open();
        assertThat(passed).isEmpty();
    }
}
