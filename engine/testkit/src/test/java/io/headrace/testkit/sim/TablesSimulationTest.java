/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import org.junit.jupiter.api.Test;

class TablesSimulationTest {

    @Test
    @Seeded
    void keepsCallsLinearizableAndViewsEqualToTable() {
        long[] totals = new long[5];
        Seeds seeds = SimulationRunner.run(1, 7, seed -> {
            TablesSimulation run = new TablesSimulation(seed);
            run.run();
            totals[0] += run.world.size();
            totals[1] += run.world.incompleteCalls;
            totals[2] += run.cluster.partition.recoveries();
            totals[3] += run.watchers.get(0).snapshots - 1;
            totals[4] += run.world.retriesAfterFailover;
        });
        seeds.assertCoverage(() -> assertThat(totals)
                .as("calls, incomplete calls, recoveries, repeated snapshots, retries after a failover")
                .doesNotContain(0));
    }
}
