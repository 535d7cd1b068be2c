/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.sim.SimulationRunner;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class StreamsSimulationTest {

    @Test
    @Seeded
    void preservesStreamInvariantsUnderFaults() {
        long[] totals = new long[9];
        Set<String> storageOperations = new TreeSet<>();
        Seeds seeds = SimulationRunner.run(1, 37, seed -> {
            StreamsSimulation run = new StreamsSimulation(seed);
            run.run();
            totals[0] += run.world.streamsHistory.replies;
            totals[1] += run.world.history.appends;
            totals[2] += run.world.history.readBytes;
            totals[3] += run.world.history.merges;
            totals[4] += run.world.streamsHistory.timestamps;
            totals[5] += run.world.streamsHistory.watermarked;
            totals[6] += run.world.streamsHistory.retained;
            totals[7] += run.world.streamsHistory.decisions;
            totals[8] += run.world.streamsHistory.repeatedCheckpoints;
            run.world.tiers.forEach(tier -> storageOperations.addAll(tier.storage.operationCounts.keySet()));
        });
        seeds.assertCoverage(() -> assertThat(totals)
                .as("replies, appends, bytes read, merges, writer timestamps, streams with watermarks and"
                        + " retention, decisions, repeated checkpoints")
                .doesNotContain(0));
        seeds.assertCoverage(() -> assertThat(storageOperations).contains("write", "put", "read", "delete"));
    }

    @Test
    @Tag("long")
    void repeatsAuditIfRetentionDeletesSegmentsMeanwhile() {
        SimulationRunner.runWithLeakCheck(() -> new StreamsSimulation(94843219600462L).run());
    }

    /** Uses several seeds to verify that a run does not depend on earlier runs in the same process. */
    @Test
    @Seeded
    @Tag("long")
    void producesIdenticalRunForSameSeed() {
        Seeds.runFixed(
                4,
                seed -> SimulationRunner.runWithLeakCheck(() -> {
                    StreamsSimulation first = new StreamsSimulation(seed);
                    first.run();
                    StreamsSimulation second = new StreamsSimulation(seed);
                    second.run();

                    assertThat(second.simulation.steps()).isEqualTo(first.simulation.steps());
                    assertThat(second.simulation.micros()).isEqualTo(first.simulation.micros());
                    for (int i = 0; i < first.world.streams.size(); i++) {
                        assertThat(second.world.streams.get(i).replayAll())
                                .isEqualTo(first.world.streams.get(i).replayAll());
                    }
                }));
    }
}
