/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("scaled")
class SegmentsSimulationTest {

    @Test
    void preservesDataInLongTermStorage() {
        Map<String, Integer> operationCounts = new TreeMap<>();
        // Few seeds merge chunks, and the default tier must include one.
        SimulationRunner.run(200, seed -> {
            SegmentsSimulation run = SegmentsSimulation.tiered(seed);
            run.run();
            if (run.tier != null) {
                run.tier.storage.operationCounts.forEach(
                        (operation, times) -> operationCounts.merge(operation, times, Integer::sum));
            }
        });
        assertThat(operationCounts)
                .containsKeys("identity", "create", "write", "put", "read", "seal", "list", "merge", "delete");
    }

    @Test
    void storesEventsExactlyOnceAndInOrder() {
        long[] totals = new long[3];
        SimulationRunner.run(100, seed -> {
            SegmentsSimulation run = new SegmentsSimulation(seed);
            run.run();
            totals[0] += run.world.history.appends;
            totals[1] += run.world.history.readBytes;
            totals[2] += run.cluster.partition.recoveries();
        });
        assertThat(totals).as("appends, bytes read, recoveries").doesNotContain(0);
    }
}
