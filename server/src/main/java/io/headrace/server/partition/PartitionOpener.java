/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.partition;

import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.server.StartException;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import io.vertx.core.Future;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens partitions of either kind with a shared log store, checkpoint store and options. */
public final class PartitionOpener {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionOpener.class);
    private static final int POLL_MILLIS = 10;

    /** Interval between progress messages during a slow startup. */
    private static final long PROGRESS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final PartitionHost host;
    private final LogStore logs;
    private final CheckpointStore checkpoints;
    private final PartitionOptions options;
    private final InstantSource clock;
    private final SecureRandom seeds = new SecureRandom();

    public PartitionOpener(
            PartitionHost host,
            LogStore logs,
            CheckpointStore checkpoints,
            PartitionOptions options,
            InstantSource clock) {
        this.host = host;
        this.logs = logs;
        this.checkpoints = checkpoints;
        this.options = options;
        this.clock = clock;
    }

    /** Creates state machines. */
    @FunctionalInterface
    interface StateMachineFactory<C, R> {
        /**
         * Creates a new state machine. Called once per attempt to open a partition.
         *
         * @param loop the partition's event loop
         * @param self submits a command to this partition instance in a separate turn and discards the reply;
         *     thread-safe
         */
        StateMachine<C, R> create(Loop loop, Consumer<C> self);
    }

    /**
     * Starts opening a partition.
     *
     * @param bytesOf returns the memory held by a queued command, in bytes
     */
    <C, R> HostedPartition<C, R> open(
            String name, StateMachineFactory<C, R> factory, ToLongFunction<? super C> bytesOf) {
        return host.open(name, (ignored, loop, listener) -> create(name, loop, factory, listener), bytesOf);
    }

    /**
     * Prepares a partition for handover while it keeps serving. The future never fails; it yields false if the next
     * owner would be unable to open the partition.
     */
    Future<Boolean> drain(String name, boolean mayStay) {
        return host.drain(name, mayStay);
    }

    /** Closes a partition. Succeeds even if the partition is not open. */
    Future<Void> close(String name) {
        return host.close(name);
    }

    /** Drops a partition as if the process had crashed. Succeeds even if the partition is not open. */
    Future<Void> abandon(String name, String reason) {
        return host.abandon(name, reason);
    }

    private <C, R> Partition<C, R> create(
            String name, Loop loop, StateMachineFactory<C, R> factory, PartitionListener listener) {
        SelfSubmitter<C, R> self = new SelfSubmitter<>(loop);
        Partition<C, R> partition = new Partition<>(
                name,
                factory.create(loop, self),
                logs,
                checkpoints,
                loop,
                new SteadyClock(clock),
                new SplittableRandom(seeds.nextLong()),
                options,
                listener);
        self.partition = partition;
        return partition;
    }

    /**
     * Submits a state machine's internal commands to its partition instance, never to a later instance with the same
     * name.
     */
    private static final class SelfSubmitter<C, R> implements Consumer<C>, ReplyTo<R> {
        private final Loop loop;
        // Set before the partition starts; accessed only on its event loop.
        private @Nullable Partition<C, R> partition;

        SelfSubmitter(Loop loop) {
            this.loop = loop;
        }

        @Override
        public void accept(C command) {
            loop.execute(() -> Objects.requireNonNull(partition).submit(command, this));
        }

        @Override
        public void reply(R reply) {
            // Internal commands have no caller to reply to.
        }

        @Override
        public void lost(String reason) {
            // Recovery resumes unfinished work from the partition's state.
        }
    }

    /** Waits until all partitions are serving. */
    public void awaitServing(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        long nextLogNanos = System.nanoTime() + PROGRESS_INTERVAL_NANOS;
        for (List<String> missing = notServing(); !missing.isEmpty(); missing = notServing()) {
            if (System.nanoTime() > nextLogNanos) {
                LOG.info("Waiting for {} to recover", String.join(", ", missing));
                nextLogNanos += PROGRESS_INTERVAL_NANOS;
            }
            if (System.nanoTime() > deadline) {
                throw new StartException(
                        "failed to open " + String.join(", ", missing) + " within " + timeout.toSeconds()
                                + " s: see the log for the cause; no data was deleted, and it is safe to restart");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private List<String> notServing() {
        return host.partitions().stream()
                .filter(partition -> partition.state() != HostedPartition.State.SERVING)
                .<String>map(HostedPartition::name)
                .sorted()
                .toList();
    }
}
