/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SegmentsSimulationTest {

    @Test
    @Seeded
    void preservesDataInLongTermStorage() {
        Map<String, Integer> operationCounts = new TreeMap<>();
        Seeds seeds = SimulationRunner.run(1, 30, seed -> {
            SegmentsSimulation run = SegmentsSimulation.tiered(seed);
            run.run();
            if (run.tier != null) {
                run.tier.storage.operationCounts.forEach(
                        (operation, times) -> operationCounts.merge(operation, times, Integer::sum));
            }
        });
        seeds.assertCoverage(() -> assertThat(operationCounts)
                .containsKeys("identity", "create", "write", "put", "read", "seal", "list", "merge", "delete"));
    }

    @Test
    @Tag("long")
    void completesTransactionsAfterLostReplyToSeal() {
        SimulationRunner.runWithLeakCheck(
                () -> SegmentsSimulation.tiered(278467214556368L).run());
    }

    @Test
    @Seeded
    void storesEventsExactlyOnceAndInOrder() {
        long[] totals = new long[3];
        Seeds seeds = SimulationRunner.run(1, 15, seed -> {
            SegmentsSimulation run = new SegmentsSimulation(seed);
            run.run();
            totals[0] += run.world.history.appends;
            totals[1] += run.world.history.readBytes;
            totals[2] += run.cluster.partition.recoveries();
        });
        seeds.assertCoverage(
                () -> assertThat(totals).as("appends, bytes read, recoveries").doesNotContain(0));
    }
}
