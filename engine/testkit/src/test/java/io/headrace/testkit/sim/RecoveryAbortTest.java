/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.netty.buffer.PooledByteBufAllocator;
import org.junit.jupiter.api.Test;

class RecoveryAbortTest {
    private static final long MAX_STEPS = 100_000;

    /** Enough entries to require more than one log read. */
    private static final int ENTRIES = 25;

    private static final int ENTRY_BYTES = 200_000;

    private final Simulation simulation = new Simulation(8);
    private final SimulatedLogStore logs = new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT);

    /** @param checkpointBytes the number of logged bytes that triggers a checkpoint */
    private SimulatedPartition<JournalCommand, JournalReply> partition(long checkpointBytes) {
        return new SimulatedPartition<>(
                simulation,
                "p0",
                logs,
                new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT),
                () -> new JournalMachine(message -> {
                    throw simulation.violation(message);
                }),
                new PartitionOptions(4, 8L << 20, 2L << 20, checkpointBytes, 50_000));
    }

    @Test
    void failsWhenLogEndsBeforeCheckpoint() {
        var partition = partition(1);
        var first = partition.start();
        simulation.runUntil(first::isServing, MAX_STEPS, "serving");
        first.submit(new JournalCommand.Add(1, 1, 1, 100), ReplyTo.none());
        first.close();
        simulation.runUntil(first::isStopped, MAX_STEPS, "closed");
        long end = logs.durableFrame("p0");
        assertThat(logs.checkpoints("p0").get(0).frame()).isEqualTo(end);

        logs.injectViolation(LogContractViolation.LOSE_ACKNOWLEDGED);
        var second = partition.start();
        simulation.runUntil(second::isStopped, MAX_STEPS, "recovery fails");
        assertThat(second.cause()).hasMessageContaining("replay must start at frame " + (end + 1));
    }

    @Test
    void stopsReadingWhenAbortedDuringRecovery() {
        var partition = partition(1 << 30);
        var first = partition.start();
        simulation.runUntil(first::isServing, MAX_STEPS, "serving");
        for (int operation = 1; operation <= ENTRIES; operation++) {
            first.submit(new JournalCommand.Add(1, operation, 1, ENTRY_BYTES), ReplyTo.none());
        }
        simulation.runUntil(
                () -> logs.durableFrame("p0") > 1 && first.pendingCommands() == 0,
                MAX_STEPS,
                "all entries are committed");
        first.crash();

        var second = partition.start();
        int before = logs.reads();
        simulation.runUntil(() -> logs.reads() > before, MAX_STEPS, "recovery starts reading");
        second.crash();
        int read = logs.reads();
        simulation.runUntilIdle(MAX_STEPS);
        assertThat(logs.reads()).isEqualTo(read);

        var third = partition.start();
        simulation.runUntil(third::isServing, MAX_STEPS, "serving");
        assertThat(logs.reads()).as("reads after a full recovery").isGreaterThan(read + 1);
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAllCompleted();
    }
}
