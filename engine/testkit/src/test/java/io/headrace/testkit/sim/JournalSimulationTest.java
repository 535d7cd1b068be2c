/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import org.junit.jupiter.api.Test;

class JournalSimulationTest {

    @Test
    @Seeded
    void appliesAcknowledgedOperationsExactlyOnce() {
        long[] totals = new long[3];
        Seeds seeds = SimulationRunner.run(4, 30, seed -> {
            JournalSimulation run = new JournalSimulation(seed);
            run.run();
            totals[0] += run.history.replies;
            totals[1] += run.history.payloads;
            totals[2] += run.cluster.partition.recoveries();
        });
        seeds.assertCoverage(() ->
                assertThat(totals).as("replies, payloads read, recoveries").doesNotContain(0));
    }

    @Test
    void producesIdenticalRunForSameSeed() {
        JournalSimulation first = new JournalSimulation(5);
        first.run();
        JournalSimulation second = new JournalSimulation(5);
        second.run();

        assertThat(second.simulation.steps()).isEqualTo(first.simulation.steps());
        assertThat(second.simulation.micros()).isEqualTo(first.simulation.micros());
        assertThat(second.history.chains).isEqualTo(first.history.chains);
        assertThat(second.cluster.partition.replayAll()).isEqualTo(first.cluster.partition.replayAll());
    }
}
