/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.FeatureLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class FormatUpgraderTest {
    private FeatureLevel live = FeatureLevel.LATEST;
    private boolean isConnected = true;
    private Predicate<FeatureLevel> store = level -> true;
    private final List<String> drained = new ArrayList<>();
    private final FormatUpgrader upgrader = new FormatUpgrader(
            FeatureLevel.PREVIOUS, this::view, Duration.ofSeconds(10), new FormatUpgrader.ClusterUpdater() {
                @Override
                public boolean raise(FeatureLevel level) {
                    return store.test(level);
                }

                @Override
                public void drain(String node) {
                    drained.add(node);
                }
            });

    @Test
    void restartsDelayWhenOlderNodeReturns() {
        assertThat(levelAfterChecks(10)).isEqualTo(FeatureLevel.PREVIOUS);
        live = FeatureLevel.PREVIOUS;
        assertThat(levelAfterChecks(20)).isEqualTo(FeatureLevel.PREVIOUS);
        assertThat(drained).isEmpty();
        live = FeatureLevel.LATEST;
        assertThat(levelAfterChecks(10)).isEqualTo(FeatureLevel.PREVIOUS);
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.LATEST);
    }

    @Test
    void enablesLevelOnlyOnceItIsStored() {
        store = level -> false;
        assertThat(levelAfterChecks(20)).isEqualTo(FeatureLevel.PREVIOUS);
        store = level -> {
            throw new IllegalStateException("injected failure");
        };
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.PREVIOUS);
        store = level -> true;
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.LATEST);
    }

    @Test
    void drainsOlderNodeThatRejoinsAfterUpgrade() {
        assertThat(levelAfterChecks(11)).isEqualTo(FeatureLevel.LATEST);
        live = FeatureLevel.PREVIOUS;
        assertThat(upgrader.level()).isEqualTo(FeatureLevel.PREVIOUS);
        levelAfterChecks(10);
        assertThat(drained).containsExactly("other");
    }

    @Test
    void keepsStoredLevelWhileZooKeeperIsUnreachable() {
        isConnected = false;
        assertThat(levelAfterChecks(20)).isEqualTo(FeatureLevel.PREVIOUS);
        isConnected = true;
        levelAfterChecks(11);
        isConnected = false;
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.LATEST);
    }

    private FeatureLevel levelAfterChecks(int checks) {
        for (int i = 0; i < checks; i++) {
            upgrader.check();
        }
        return upgrader.level();
    }

    private ClusterView view() {
        if (!isConnected) {
            return ClusterView.EMPTY;
        }
        return new ClusterView(
                1, Map.of("self", node("self", FeatureLevel.LATEST), "other", node("other", live)), Map.of());
    }

    private NodeInfo node(String id, FeatureLevel level) {
        Endpoint any = new Endpoint("host", 1);
        NodeInfo node = new NodeInfo(id, any, any, any, any, drained.contains(id) ? 0 : 1);
        return NodeInfo.fromJson(node.toJson().put("level", level.number()));
    }
}
