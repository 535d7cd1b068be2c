/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/** Hosts local partitions and distributes them across event loops. Thread-safe. */
public final class PartitionHost {
    /** Number of ticks over which the maximum event loop lag is measured. */
    private static final int LAG_WINDOW_TICKS = 100;

    private final Vertx vertx;
    private final HostOptions options;
    private final BiConsumer<String, Throwable> onFenced;
    private final List<OwnedLoop> loops = new CopyOnWriteArrayList<>();
    private final Map<String, Assignment> hosted = new ConcurrentHashMap<>();
    private volatile String deployment = "";

    private PartitionHost(Vertx vertx, HostOptions options, BiConsumer<String, Throwable> onFenced) {
        this.vertx = vertx;
        this.options = options;
        this.onFenced = onFenced;
    }

    /**
     * Starts a host with no partitions.
     *
     * @param loops the number of event loops to use; should not exceed the event loop count of {@code vertx}
     * @param onFenced called on the partition's event loop when another process fences a partition
     */
    public static Future<PartitionHost> start(
            Vertx vertx, int loops, HostOptions options, BiConsumer<String, Throwable> onFenced) {
        PartitionHost host = new PartitionHost(vertx, options, onFenced);
        return vertx.deployVerticle(() -> host.new LoopVerticle(), new DeploymentOptions().setInstances(loops))
                .map(id -> {
                    host.deployment = id;
                    return host;
                });
    }

    /**
     * Starts opening a partition and keeps it open until {@link #close(String)}. Commands may be submitted immediately.
     *
     * @param sizeEstimator estimates the memory that a queued command holds, in bytes
     */
    public <C, R> HostedPartition<C, R> open(
            String name, PartitionFactory<C, R> factory, ToLongFunction<? super C> sizeEstimator) {
        OwnedLoop owned = emptiestLoop();
        HostedPartition<C, R> partition = new HostedPartition<>(
                name, owned.loop, factory, sizeEstimator, options, onFenced, owned.recoveries::advance);
        if (hosted.putIfAbsent(name, new Assignment(owned, partition)) != null) {
            throw new IllegalStateException("partition " + name + " is already open");
        }
        owned.loop.execute(() -> owned.open(partition));
        return partition;
    }

    private OwnedLoop emptiestLoop() {
        Map<OwnedLoop, Integer> counts = new HashMap<>();
        hosted.values().forEach(assignment -> counts.merge(assignment.loop, 1, Integer::sum));
        return Collections.min(loops, Comparator.comparingInt(owned -> counts.getOrDefault(owned, 0)));
    }

    /**
     * Prepares a partition for {@link #close(String)} while it keeps serving, so that closing and reopening are fast.
     * The future always succeeds; its result is false if the next owner would be unable to open the partition.
     *
     * @param mayStayOpen whether the partition is closed only if the result is {@code true}
     */
    public Future<Boolean> drain(String name, boolean mayStayOpen) {
        Assignment assignment = hosted.get(name);
        if (assignment == null) {
            return Future.succeededFuture(true);
        }
        Promise<Boolean> drained = Promise.promise();
        assignment.loop.loop.execute(() -> assignment.partition.drain(mayStayOpen, drained::tryComplete));
        return drained.future();
    }

    /**
     * Closes a partition after its in-flight writes complete, taking a checkpoint if worthwhile. Also succeeds if the
     * partition is not open.
     */
    public Future<Void> close(String name) {
        Assignment assignment = hosted.remove(name);
        if (assignment == null) {
            return Future.succeededFuture();
        }
        Promise<Void> closed = Promise.promise();
        OwnedLoop owned = assignment.loop;
        owned.loop.execute(() -> owned.close(assignment.partition, () -> closed.tryComplete()));
        return closed.future();
    }

    /** Drops a partition immediately, as in a crash. Also succeeds if the partition is not open. */
    public Future<Void> abandon(String name, String reason) {
        Assignment assignment = hosted.remove(name);
        if (assignment == null) {
            return Future.succeededFuture();
        }
        Promise<Void> abandoned = Promise.promise();
        OwnedLoop owned = assignment.loop;
        owned.loop.execute(() -> {
            owned.partitions.remove(assignment.partition);
            assignment.partition.abandon(reason);
            abandoned.complete();
        });
        return abandoned.future();
    }

    /** Stops routing commands to a partition. If it is not serving, or fails before {@link #resume}, it is reported as fenced. */
    public void suspend(String name) {
        runOn(name, HostedPartition::suspend);
    }

    /** Routes commands to a suspended partition again, once its log has confirmed its ownership. */
    public void resume(String name) {
        runOn(name, HostedPartition::resume);
    }

    /** Reopens the partitions that are waiting after a failure, and resets their backoff. */
    public void reopenFailed() {
        hosted.keySet().forEach(name -> runOn(name, HostedPartition::reopenIfFailed));
    }

    private void runOn(String name, Consumer<HostedPartition<?, ?>> action) {
        Assignment assignment = hosted.get(name);
        if (assignment != null) {
            assignment.loop.loop.execute(() -> action.accept(assignment.partition));
        }
    }

    /** Polls {@link io.headrace.engine.partition.Partition#flush} on all partitions. The result is true if all are done. */
    public Future<Boolean> flush() {
        List<Future<Boolean>> results = new ArrayList<>();
        for (Assignment assignment : hosted.values()) {
            Promise<Boolean> result = Promise.promise();
            assignment.loop.loop.execute(() -> result.complete(assignment.partition.flush()));
            results.add(result.future());
        }
        return Future.all(results).map(all -> results.stream().allMatch(Future::result));
    }

    /** Closes all partitions and releases the event loops. */
    public Future<Void> close() {
        List<Future<Void>> closing = new ArrayList<>();
        hosted.keySet().forEach(name -> closing.add(close(name)));
        return Future.join(closing).eventually(() -> vertx.undeploy(deployment)).mapEmpty();
    }

    /**
     * Returns the maximum recent tick delay of each event loop, in milliseconds. Other tasks on the loop were delayed
     * equally. Thread-safe.
     */
    public List<Long> lagMillis() {
        return loops.stream().map(owned -> owned.maxLag).toList();
    }

    /** Returns the thread IDs of the event loops. */
    public List<Long> threadIds() {
        return loops.stream().map(owned -> owned.threadId).toList();
    }

    /** Returns all hosted partitions, regardless of state. */
    public Collection<HostedPartition<?, ?>> partitions() {
        return hosted.values().stream()
                .<HostedPartition<?, ?>>map(Assignment::partition)
                .toList();
    }

    /** An event loop and its partitions. Created on and confined to that loop. */
    private static final class OwnedLoop {
        final VertxLoop loop;
        final long threadId = Thread.currentThread().getId();
        final RecoveryQueue recoveries;
        private final List<HostedPartition<?, ?>> partitions = new ArrayList<>();
        private volatile long maxLag;
        private long lastTickNanos;
        private long lag;
        private int ticks;

        OwnedLoop(VertxLoop loop, long reconnectMillis) {
            this.recoveries = new RecoveryQueue(reconnectMillis);
            this.loop = loop;
        }

        void open(HostedPartition<?, ?> partition) {
            partitions.add(partition);
            recoveries.add(partition);
        }

        void tick(long expectedMillis) {
            measureLag(expectedMillis);
            recoveries.advance();
            // Iterate by index, because a tick may close a partition.
            for (int i = 0; i < partitions.size(); i++) {
                partitions.get(i).tick();
            }
        }

        private void measureLag(long expectedMillis) {
            long now = System.nanoTime();
            if (lastTickNanos != 0) {
                lag = Math.max(lag, TimeUnit.NANOSECONDS.toMillis(now - lastTickNanos) - expectedMillis);
                maxLag = Math.max(maxLag, lag);
            }
            lastTickNanos = now;
            if (++ticks % LAG_WINDOW_TICKS == 0) {
                maxLag = lag;
                lag = 0;
            }
        }

        void close(HostedPartition<?, ?> partition, Runnable onClosed) {
            partitions.remove(partition);
            partition.close(onClosed);
        }
    }

    private record Assignment(OwnedLoop loop, HostedPartition<?, ?> partition) {}

    /** Acquires one event loop for the host. */
    private final class LoopVerticle extends VerticleBase {
        @Override
        public Future<?> start() {
            OwnedLoop owned = new OwnedLoop(new VertxLoop(context), options.reconnectMillis());
            owned.loop.schedulePeriodic(options.tickMillis(), () -> owned.tick(options.tickMillis()));
            loops.add(owned);
            return Future.succeededFuture();
        }
    }
}
