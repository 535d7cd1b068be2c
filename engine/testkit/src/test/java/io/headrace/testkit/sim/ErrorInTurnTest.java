/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.ForwardingTurn;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.RowRead;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Injects failures at different points in a turn. The simulation verifies that each command completes exactly once. */
class ErrorInTurnTest {
    private static final long MAX_STEPS = 100_000;
    private static final JournalCommand WRITE = new JournalCommand.Add(1, 1, 1, 100);
    private static final JournalCommand READ = new JournalCommand.Observe(1);

    private final Simulation simulation = new Simulation(12);
    private @Nullable RuntimeException beforeReply;
    private @Nullable RuntimeException afterReply;
    private @Nullable RuntimeException duringCleanup;
    private boolean mustSucceed;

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
                        public void execute(
                                JournalCommand command,
                                ReplyTo<? super JournalReply> replyTo,
                                Turn<JournalCommand, JournalReply> turn) {
                            if (mustSucceed) {
                                turn.mustSucceed();
                            }
                            super.execute(command, replyTo, new FailingTurn(turn));
                        }

                        @Override
                        public void lost(String reason) {
                            super.lost(reason);
                            if (duringCleanup != null) {
                                throw duringCleanup;
                            }
                        }
                    },
            new PartitionOptions(4, 8L << 20, 2L << 20, 1 << 20, 50));

    private final class FailingTurn extends ForwardingTurn<JournalCommand, JournalReply> {
        FailingTurn(Turn<JournalCommand, JournalReply> turn) {
            super(turn);
        }

        @Override
        public void reply(ReplyTo<? super JournalReply> replyTo, JournalReply reply) {
            if (beforeReply != null) {
                throw beforeReply;
            }
            super.reply(replyTo, reply);
            if (afterReply != null) {
                throw afterReply;
            }
        }
    }

    @Test
    void failsPartitionWhenWriteThrowsAfterReply() {
        afterReply = new IllegalStateException("injected failure");
        assertThat(isLostAfter(WRITE)).isTrue();
    }

    @Test
    void keepsServingWhenReadThrowsAfterReply() {
        afterReply = new IllegalStateException("injected failure");
        assertThat(isLostAfter(READ)).isFalse();
    }

    @Test
    void failsPartitionWhenMustSucceedReadThrows() {
        mustSucceed = true;
        beforeReply = new IllegalStateException("injected failure");
        assertThat(isLostAfter(READ)).isTrue();
    }

    @Test
    void failsPartitionOnCacheMissInMustSucceedRead() {
        mustSucceed = true;
        beforeReply = new NotInMemory(List.of(new RowRead.Key(1, new byte[1], 1)));
        assertThat(isLostAfter(READ)).isTrue();
    }

    @Test
    void failsPartitionWhenWriteThrowsBeforeReply() {
        beforeReply = new IllegalStateException("injected failure");
        assertThat(isLostAfter(WRITE)).isTrue();
    }

    @Test
    void failsPartitionOnCacheMissAfterLogging() {
        beforeReply = new NotInMemory(List.of(new RowRead.Key(1, new byte[1], 1)));
        assertThat(isLostAfter(WRITE)).isTrue();
    }

    /** A callback held by the state machine may throw when it is notified of the failure. */
    @Test
    void reportsFailureEvenIfCleanupThrows() {
        beforeReply = new IllegalStateException("injected failure");
        duringCleanup = new IllegalStateException("injected cleanup failure");
        assertThat(isLostAfter(WRITE)).isTrue();
    }

    private boolean isLostAfter(JournalCommand command) {
        // Slow down ticks to suppress the state machine's background records.
        partition.setTickFactor(1_000);
        var owner = partition.start();
        simulation.runUntil(owner::isServing, MAX_STEPS, "serving");
        owner.submit(command, ReplyTo.none());
        simulation.runFor(1_000_000);
        boolean lost = owner.isStopped();
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAllCompleted();
        return lost;
    }
}
