/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import org.junit.jupiter.api.Test;

class ErrorInBatchTest {
    private static final long MAX_STEPS = 100_000;

    /** Three entries of this size exceed one frame. */
    private static final int ENTRY_BYTES = 400_000;

    private final Simulation simulation = new Simulation(11);
    private boolean outOfMemory;
    private int applied;

    private final SimulatedPartition<JournalCommand, JournalReply> partition = new SimulatedPartition<>(
            simulation,
            "p0",
            new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT),
            new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT),
            () ->
                    new ForwardingMachine<>(new JournalMachine(message -> {
                        throw simulation.violation(message);
                    })) {
                        @Override
                        public void apply(int type, ByteBuf body, long frame, int offset) {
                            if (outOfMemory && ++applied == 3) {
                                throw new OutOfMemoryError("injected failure");
                            }
                            super.apply(type, body, frame, offset);
                        }
                    },
            new PartitionOptions(4, 8L << 20, 2L << 20, 1 << 20, 50));

    @Test
    void neverCommitsPartialBatch() {
        // Slow down ticks to suppress the state machine's background records.
        partition.setTickFactor(1_000);
        var first = partition.start();
        simulation.runUntil(first::isServing, MAX_STEPS, "serving");
        outOfMemory = true;
        first.submit(new JournalCommand.Add(1, 1, 5, ENTRY_BYTES), ReplyTo.none());
        simulation.runUntil(first::isStopped, MAX_STEPS, "first owner fails");
        assertThat(first.cause()).isInstanceOf(OutOfMemoryError.class);

        outOfMemory = false;
        var second = partition.start();
        simulation.runUntil(second::isServing, MAX_STEPS, "serving");
        second.submit(new JournalCommand.Add(1, 1, 5, ENTRY_BYTES), ReplyTo.none());
        simulation.runUntil(() -> second.pendingCommands() == 0, MAX_STEPS, "retried command completes");
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAllCompleted();
    }
}
