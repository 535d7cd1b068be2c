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

/** Whatever goes wrong in a turn, and whenever: who sent the command is answered once. The simulation checks that. */
class ErrorInTurnTest {
    private static final long MAX_STEPS = 100_000;
    private static final JournalCommand CHANGE = new JournalCommand.Add(1, 1, 1, 100);
    private static final JournalCommand LOOK = new JournalCommand.Observe(1);

    private final Simulation simulation = new Simulation(12);
    private @Nullable RuntimeException beforeReply;
    private @Nullable RuntimeException afterReply;
    private @Nullable RuntimeException atTheEnd;
    private boolean mustSucceed;

    private final SimulatedPartition<JournalCommand, JournalReply> partition = new SimulatedPartition<>(
            simulation,
            "p0",
            new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT),
            new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT),
            () ->
                    new ForwardingMachine<>(new JournalMachine(what -> {
                        throw simulation.violation(what);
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
                            if (atTheEnd != null) {
                                throw atTheEnd;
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
    void aChangeThatFailsAfterItsReply() {
        afterReply = new IllegalStateException("as the test wants it");
        assertThat(isLostAfter(CHANGE)).isTrue();
    }

    @Test
    void aLookThatFailsAfterItsReply() {
        afterReply = new IllegalStateException("as the test wants it");
        assertThat(isLostAfter(LOOK)).isFalse();
    }

    @Test
    void aLookThatMustNotFail() {
        mustSucceed = true;
        beforeReply = new IllegalStateException("as the test wants it");
        assertThat(isLostAfter(LOOK)).isTrue();
    }

    @Test
    void aLookThatMustNotMissRows() {
        mustSucceed = true;
        beforeReply = new NotInMemory(List.of(new RowRead.Key(1, new byte[1], 1)));
        assertThat(isLostAfter(LOOK)).isTrue();
    }

    @Test
    void aChangeThatFailsBeforeItsReply() {
        beforeReply = new IllegalStateException("as the test wants it");
        assertThat(isLostAfter(CHANGE)).isTrue();
    }

    @Test
    void aChangeThatMissesRowsAfterItsRecord() {
        beforeReply = new NotInMemory(List.of(new RowRead.Key(1, new byte[1], 1)));
        assertThat(isLostAfter(CHANGE)).isTrue();
    }

    /** One of those who wait in the machine may fail when it is told. */
    @Test
    void aChangeAfterWhichTheEndFails() {
        beforeReply = new IllegalStateException("as the test wants it");
        atTheEnd = new IllegalStateException("as the test wants it, too");
        assertThat(isLostAfter(CHANGE)).isTrue();
    }

    private boolean isLostAfter(JournalCommand command) {
        // The machine logs something now and then, as time passes: not in this test.
        partition.tickSlowly(1_000);
        var owner = partition.start();
        simulation.runUntil(owner::isServing, MAX_STEPS, "serving");
        owner.submit(command, ReplyTo.none());
        simulation.runFor(1_000_000);
        boolean lost = owner.isGone();
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAnswered();
        return lost;
    }
}
