/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.ForwardingTurn;
import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.StreamsMachine;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.testkit.sim.ForwardingMachine;
import io.headrace.testkit.sim.SimulatedCheckpointStore;
import io.headrace.testkit.sim.SimulatedLogStore;
import io.headrace.testkit.sim.SimulatedPartition;
import io.headrace.testkit.sim.Simulation;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Injects failures while callers wait for a workflow. The simulation verifies that each command completes exactly once.
 */
class ErrorInWorkflowTest {
    private static final long MAX_STEPS = 100_000;
    private static final StreamCommand CREATE =
            new StreamCommand.CreateTable("s", "t", new TableConfiguration(1, 4, 0, 0));
    private static final StreamCommand DELETE = new StreamCommand.DeleteTable("s", "t");

    private final Simulation simulation = new Simulation(13);

    /** If set to n, a turn fails instead of logging its n-th record; 0 disables the failure. */
    private int failingRecord;

    private boolean failsAtEnd;

    /** Segment calls awaiting a reply. */
    private final List<ReplyTo<SegmentReply>> calls = new ArrayList<>();

    private final SimulatedPartition<StreamCommand, StreamReply> partition = new SimulatedPartition<>(
            simulation,
            "streams-0",
            new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT),
            new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT),
            (Loop loop, Consumer<StreamCommand> self) -> machine(self),
            new PartitionOptions(4, 8L << 20, 2L << 20, 1 << 20, 50));

    private final SimulatedPartition<StreamCommand, StreamReply>.Owner owner = start();

    private StateMachine<StreamCommand, StreamReply> machine(Consumer<StreamCommand> self) {
        StreamsMachine machine = new StreamsMachine(
                StreamsOptions.of(0, 1), (command, replyTo) -> calls.add(replyTo), (command, replyTo) -> {}, self);
        return new ForwardingMachine<>(machine) {
            @Override
            public void execute(
                    StreamCommand command,
                    ReplyTo<? super StreamReply> replyTo,
                    Turn<StreamCommand, StreamReply> turn) {
                super.execute(command, replyTo, new FailingTurn(turn));
                if (failsAtEnd) {
                    throw new IllegalStateException("injected failure");
                }
            }
        };
    }

    private final class FailingTurn extends ForwardingTurn<StreamCommand, StreamReply> {
        private int records;

        FailingTurn(Turn<StreamCommand, StreamReply> turn) {
            super(turn);
        }

        @Override
        public void log(LogRecord record) {
            if (++records == failingRecord) {
                throw new IllegalStateException("injected failure");
            }
            super.log(record);
        }
    }

    private SimulatedPartition<StreamCommand, StreamReply>.Owner start() {
        // Slow down ticks to suppress the state machine's background work.
        partition.setTickFactor(1_000);
        var started = partition.start();
        simulation.runUntil(started::isServing, MAX_STEPS, "serving");
        return started;
    }

    private void send(StreamCommand command) {
        owner.submit(command, ReplyTo.none());
        simulation.runFor(100_000);
    }

    @AfterEach
    void tearDown() {
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAllCompleted();
    }

    @Test
    void failsPartitionWhenWorkflowCannotStart() {
        send(new StreamCommand.CreateScope("s"));
        failingRecord = 2;
        send(CREATE);
        assertThat(owner.isStopped()).isTrue();
    }

    /** Otherwise the workflow would never resume. */
    @Test
    void failsPartitionWhenReplyHandlingThrows() {
        send(new StreamCommand.CreateScope("s"));
        send(CREATE);
        failingRecord = 1;
        calls.get(0).reply(SegmentReply.Ok.INSTANCE);
        simulation.runFor(100_000);
        assertThat(owner.isStopped()).isTrue();
        assertThat(owner.pendingCommands()).isZero();
    }

    @Test
    void keepsCallerPendingWhenTurnThrowsAfterJoiningWorkflow() {
        send(new StreamCommand.CreateScope("s"));
        send(CREATE);
        failsAtEnd = true;
        send(CREATE);
        assertThat(owner.isStopped()).isFalse();
        assertThat(owner.pendingCommands()).isEqualTo(2);
    }

    @Test
    void notifiesCallersWhenQueuedCommandThrows() {
        send(new StreamCommand.CreateScope("s"));
        send(CREATE);
        send(DELETE);
        assertThat(owner.pendingCommands()).isEqualTo(2);
        // The first two records complete the creation; the third would start the deletion.
        failingRecord = 3;
        calls.get(0).reply(SegmentReply.Ok.INSTANCE);
        simulation.runFor(100_000);
        assertThat(owner.isStopped()).isTrue();
        assertThat(owner.pendingCommands()).isZero();
    }
}
