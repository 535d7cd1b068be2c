/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.PartitionBudgets;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Runs one partition while storage fails and owners crash, pause, close and are replaced. Once the faults stop, all
 * remaining work must complete.
 */
final class PartitionSimulation<C, R> {
    private static final long MAX_STEPS = 1_000_000;
    private static final long SETTLE_MICROS = 5_000_000;
    private static final long RETRY_MICROS = 1_000;
    private static final String NAME = "p0";

    final Simulation simulation;
    final SimulatedLogStore logs;
    final SimulatedCheckpointStore checkpoints;
    final SimulatedPartition<C, R> partition;

    private final RandomGenerator random;
    private final OwnerFaultInjector faultInjector;
    private final Consumer<Supplier<Faults>> extraStorageFaults;
    private boolean isHealing;

    PartitionSimulation(Simulation simulation, Supplier<? extends StateMachine<C, R>> machines) {
        this(simulation, (loop, self) -> machines.get(), faults -> {});
    }

    /** @param extraStorageFaults applies the supplied faults to any additional storage */
    PartitionSimulation(
            Simulation simulation,
            SimulatedPartition.MachineFactory<C, R> machines,
            Consumer<Supplier<Faults>> extraStorageFaults) {
        this.extraStorageFaults = extraStorageFaults;
        this.simulation = simulation;
        this.random = simulation.random();
        this.logs = new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT);
        this.checkpoints = new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT);
        PartitionOptions options = new PartitionOptions(
                1 + random.nextInt(6),
                8L << 20,
                new PartitionBudgets(
                        new NodeBudget(6L << 20),
                        new NodeBudget(1L << 20),
                        new NodeBudget(8L << 20),
                        NodeBudget.UNLIMITED),
                2L << 20,
                2_000_000,
                1 + random.nextInt(1 + random.nextInt(200)),
                random.nextBoolean() ? 1 << 20 : 1 + random.nextInt(10_000),
                random.nextBoolean() ? 600_000 : 1 + random.nextInt(2_000),
                false);
        this.partition = new SimulatedPartition<>(simulation, NAME, logs, checkpoints, machines, options);
        int maxIntervalMicros = 2_000 + random.nextInt(60_000);
        this.faultInjector = new OwnerFaultInjector(simulation, partition, maxIntervalMicros, this::changeFaults);
    }

    /** Injects owner and storage faults for the given virtual time. */
    void runWithFaults(long micros) {
        changeFaults();
        faultInjector.start();
        long end = simulation.micros() + micros;
        simulation.after(micros, () -> {});
        simulation.runUntil(
                () -> {
                    partition.checkRecoverable();
                    return simulation.micros() >= end;
                },
                MAX_STEPS,
                "fault injection phase ends");
    }

    /** Stops all faults, starts a final owner and waits for {@code done}. The final owner must not fail. */
    void heal(BooleanSupplier done) {
        isHealing = true;
        faultInjector.stop();
        Faults slow = random.nextBoolean() ? Faults.NONE : Faults.slow(random);
        logs.faults(slow);
        checkpoints.faults(slow);
        extraStorageFaults.accept(() -> slow);
        // Let in-progress failovers finish so that they cannot fence the final owner.
        simulation.runFor(SETTLE_MICROS);
        var last = partition.start();
        simulation.runUntil(
                () -> {
                    partition.checkRecoverable();
                    if (last.isStopped()) {
                        throw simulation.violation(last + " failed without an injected fault: " + last.cause());
                    }
                    return last.isServing() && done.getAsBoolean() && last.pendingCommands() == 0;
                },
                MAX_STEPS,
                "all work completes after faults stop");
        last.close();
        simulation.runUntil(last::isStopped, MAX_STEPS, "final owner closes");
        if (!Arrays.equals(last.snapshot(), partition.replayAll())) {
            throw simulation.violation("state of the closed owner differs from a log replay");
        }
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAllCompleted();
    }

    /**
     * Sends a command to the latest serving owner until one replies. Once the faults have stopped, it avoids a replaced owner,
     * whose reads can lack acknowledged appends.
     *
     * @param replyMicros the latency of the reply
     */
    void send(C command, long replyMicros, Consumer<R> onReply) {
        Runnable retry = () -> simulation.after(RETRY_MICROS, () -> send(command, replyMicros, onReply));
        partition.owners().stream()
                .filter(owner -> owner.isServing() && (!isHealing || owner.epoch() == logs.writer(NAME)))
                .max(Comparator.comparingLong(owner -> owner.epoch()))
                .ifPresentOrElse(
                        owner -> owner.submit(command, new ReplyTo<R>() {
                            @Override
                            public void reply(R reply) {
                                simulation.after(replyMicros, () -> onReply.accept(reply));
                            }

                            @Override
                            public void lost(String reason) {
                                retry.run();
                            }
                        }),
                        retry);
    }

    /** Returns whether the faults have stopped. */
    boolean isHealing() {
        return isHealing;
    }

    private void changeFaults() {
        logs.faults(Faults.swarm(random));
        checkpoints.faults(Faults.swarm(random));
        extraStorageFaults.accept(() -> Faults.swarm(random));
    }
}
