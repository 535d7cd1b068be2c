/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.settings.Settings;
import io.headrace.verticles.cluster.ClusterMetadata;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClusterLayoutTest {
    @Test
    void usesClusterDefaultsForMissingAndEmptyCounts() {
        ClusterMetadata layout = layout(Map.of("HEADRACE_STREAMS_PARTITIONS", ""));
        assertThat(layout.segmentsPartitions()).isEqualTo(24);
        assertThat(layout.streamsPartitions()).isEqualTo(3);
    }

    @Test
    void usesConfiguredCount() {
        assertThat(layout(Map.of("HEADRACE_SEGMENTS_PARTITIONS", "4")).segmentsPartitions())
                .isEqualTo(4);
    }

    private static ClusterMetadata layout(Map<String, String> environment) {
        return ClusterMembership.layout("id", Settings.resolve(Map.of(), environment, null));
    }
}
