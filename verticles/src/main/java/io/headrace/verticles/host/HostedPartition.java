/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.ReplyTo;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one partition open in this process, replacing the {@link Partition} instance when it fails. Commands may be
 * submitted from any thread; all other work runs on the partition's event loop.
 */
public final class HostedPartition<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(HostedPartition.class);

    /** The lifecycle state of a hosted partition. */
    public enum State {
        /** Recovering or waiting to retry. Commands are queued. */
        OPENING,
        SERVING,
        /** Fenced by another process. This state is terminal. */
        FENCED,
        /** Closed by this process. */
        CLOSED
    }

    /**
     * Partition metrics, sampled several times per second.
     *
     * @param committedFrame the latest frame whose effects may be visible
     * @param heldOutputs the number of replies and other outputs waiting for the log
     * @param cacheBytes the memory held by the frame caches
     * @param readBackBytes see {@link Partition#readBackBytes}
     * @param heapUsage the used fraction of the heap allowed for the partition's state; 0 if not measured
     * @param attempts the number of attempts to open the partition
     * @param recoveryNanos the duration of the last recovery; 0 before the first one completes
     * @param checkpointProblem a human-readable reason why checkpoints are failing; empty unless the last attempt
     *     failed
     */
    public record Sample(
            long committedFrame,
            int heldOutputs,
            long cacheBytes,
            long readBackBytes,
            double heapUsage,
            int attempts,
            long recoveryNanos,
            String checkpointProblem) {
        static final Sample NONE = new Sample(0, 0, 0, 0, 0, 0, 0, "");
    }

    /**
     * The work of a partition since this process opened it.
     *
     * @param loopNanos the time spent on the event loop
     * @param commandBytes the total size of the executed commands, including appended data
     */
    public record Usage(long loopNanos, long commandBytes) {}

    private final String name;
    private final VertxLoop loop;
    private final MeteredLoop metered;
    private final ToLongFunction<? super C> sizeEstimator;
    private final Runnable advanceRecoveries;
    private final PartitionFactory<C, R> factory;
    private final BiConsumer<String, Throwable> onFenced;
    private final PendingCommandQueue<C, R> waiting;

    private volatile State state = State.OPENING;
    private volatile Sample sample = Sample.NONE;
    private volatile @Nullable Throwable failure;
    private volatile boolean mayOpenElsewhere;
    private volatile boolean isSuspended;

    /** False from a suspension until the resumption begins. Reopening the partition could then fence its new owner. */
    private boolean isClaimed = true;

    private volatile long openedNanos = System.nanoTime();
    private volatile long unavailableSinceNanos = System.nanoTime();
    private volatile Usage usage = new Usage(0, 0);
    private long commandBytes;
    private long recoveryNanos;
    private int attempts;
    private @Nullable Partition<C, R> partition;
    private final Backoff backoff;

    /** Minimum time that a partition must serve after recovery before the backoff is reset. */
    private final long stableNanos;

    HostedPartition(
            String name,
            VertxLoop loop,
            PartitionFactory<C, R> factory,
            ToLongFunction<? super C> sizeEstimator,
            HostOptions options,
            BiConsumer<String, Throwable> onFenced,
            Runnable advanceRecoveries) {
        this.name = name;
        this.metered = new MeteredLoop(loop);
        this.sizeEstimator = sizeEstimator;
        this.advanceRecoveries = advanceRecoveries;
        this.loop = loop;
        this.factory = factory;
        this.backoff = new Backoff(options.initialBackoffMillis(), options.maxBackoffMillis());
        this.stableNanos = TimeUnit.MILLISECONDS.toNanos(options.maxBackoffMillis());
        this.onFenced = onFenced;
        this.waiting = new PendingCommandQueue<>(options.maxQueuedCommands(), options.maxQueuedBytes(), sizeEstimator);
    }

    public String name() {
        return name;
    }

    /** Returns the current state, which may change at any time. Thread-safe. */
    public State state() {
        return state;
    }

    /** Returns the latest metrics sample. Thread-safe. */
    public Sample sample() {
        return sample;
    }

    /** Returns the usage as of the latest tick. Thread-safe. */
    public Usage usage() {
        return usage;
    }

    /**
     * Returns whether the last attempt to open the partition failed in a way that another node may avoid: because
     * of the local disk, or of a corrupt checkpoint of which that node may have a copy. Thread-safe.
     */
    public boolean mayOpenElsewhere() {
        return mayOpenElsewhere && state == State.OPENING;
    }

    /** Returns the duration of the current attempt to open the partition, or zero if it is not opening. Thread-safe. */
    public Duration openingTime() {
        return state == State.OPENING ? Duration.ofNanos(System.nanoTime() - openedNanos) : Duration.ZERO;
    }

    /** Returns the time since the partition last served or was assigned to this process, or zero if it is not opening. Thread-safe. */
    public Duration unavailableTime() {
        return state == State.OPENING ? Duration.ofNanos(System.nanoTime() - unavailableSinceNanos) : Duration.ZERO;
    }

    /**
     * Returns the error that prevents the partition from serving, or empty if it is serving or has not failed.
     * Thread-safe.
     */
    public Optional<Throwable> failure() {
        return state == State.OPENING ? Optional.ofNullable(failure) : Optional.empty();
    }

    /** Returns whether this process executes commands for the partition, immediately or after recovery. Thread-safe. */
    public boolean isActive() {
        State current = state;
        return current == State.OPENING || (current == State.SERVING && !isSuspended);
    }

    /** Returns whether the partition has its state, but must not serve clients until its ownership is confirmed. Thread-safe. */
    public boolean isSuspended() {
        return isSuspended && state == State.SERVING;
    }

    /**
     * Submits a command. May be called from any thread; on the partition's event loop, the command runs synchronously.
     */
    public void submit(C command, ReplyTo<? super R> replyTo) {
        if (loop.inLoop()) {
            metered.run(() -> accept(command, replyTo));
        } else {
            metered.execute(() -> accept(command, replyTo));
        }
    }

    /**
     * Submits commands in order. May be called from any thread; on the partition's event loop, the commands run
     * synchronously. The caller must not reuse the batch.
     */
    public void submit(CommandBatch<C, R> batch) {
        if (loop.inLoop()) {
            metered.run(() -> batch.forEach(this::accept));
        } else {
            metered.execute(() -> batch.forEach(this::accept));
        }
    }

    VertxLoop loop() {
        return loop;
    }

    boolean hasQueuedCommands() {
        return !waiting.isEmpty();
    }

    /** Creates and starts a new partition instance. */
    void open() {
        if (state != State.OPENING) {
            return;
        }
        openedNanos = System.nanoTime();
        attempts++;
        Attempt attempt = new Attempt();
        try {
            Partition<C, R> created = factory.create(name, metered, attempt);
            attempt.partition = created;
            partition = created;
            created.start();
        } catch (RuntimeException e) {
            LOG.error("Failed to start partition {}", name, e);
            failure = e;
            partition = null;
            scheduleReopen();
        }
    }

    void tick() {
        Partition<C, R> current = partition;
        if (current != null) {
            current.tick();
        }
        usage = new Usage(metered.busyNanos(), commandBytes);
        sample = current == null
                ? new Sample(0, 0, 0, 0, 0, attempts, recoveryNanos, "")
                : new Sample(
                        current.committedFrame(),
                        current.heldOutputs(),
                        current.cacheBytes(),
                        current.readBackBytes(),
                        current.heapUsage(),
                        attempts,
                        recoveryNanos,
                        current.checkpointProblem());
    }

    /** See {@link Partition#flush}. */
    boolean flush() {
        return partition == null || partition.flush();
    }

    /** See {@link Partition#drain}. */
    void drain(boolean mayStayOpen, Consumer<Boolean> drained) {
        Partition<C, R> current = partition;
        if (current == null) {
            drained.accept(true);
        } else {
            current.drain(mayStayOpen, drained);
        }
    }

    void suspend() {
        isSuspended = true;
        isClaimed = false;
        if (state == State.OPENING) {
            String reason = "partition " + name + " lost its claim while it was opening";
            abandon(reason);
            onFenced.accept(name, new LogException(LogException.Kind.FENCED, reason));
        }
    }

    void resume() {
        isClaimed = true;
        if (partition != null) {
            partition.confirmOwnership(() -> isSuspended = !isClaimed);
        }
    }

    void close(Runnable onClosed) {
        Partition<C, R> current = partition;
        if (state != State.FENCED) {
            state = State.CLOSED;
        }
        waiting.drain((command, replyTo) -> replyTo.notExecuted("partition " + name + " is closed"));
        if (current == null) {
            onClosed.run();
        } else {
            current.close(() -> {
                partition = null;
                onClosed.run();
            });
        }
    }

    /** Drops the partition as in a crash, and does not reopen it. */
    void abandon(String reason) {
        Partition<C, R> current = partition;
        partition = null;
        if (state != State.FENCED) {
            state = State.CLOSED;
        }
        waiting.drain((command, replyTo) -> replyTo.notExecuted(reason));
        if (current != null) {
            current.abort(reason);
        }
    }

    private void accept(C command, ReplyTo<? super R> replyTo) {
        Partition<C, R> current = partition;
        if (state == State.SERVING && current != null) {
            commandBytes += sizeEstimator.applyAsLong(command);
            current.submit(command, replyTo);
        } else if (state != State.OPENING) {
            replyTo.notExecuted("partition " + name + " is not hosted on this node");
        } else {
            enqueue(command, replyTo);
        }
    }

    private void enqueue(C command, ReplyTo<? super R> replyTo) {
        if (attempts == 0 && waiting.isEmpty()) {
            loop.execute(advanceRecoveries);
        }
        if (!waiting.offer(command, replyTo)) {
            replyTo.notExecuted("partition " + name + " is recovering, and its queue has reached the limit of "
                    + waiting.describeLimits() + "; retry in a second");
        }
    }

    /**
     * Executes a queued command unless its client has disconnected. A full queue may have dropped the disconnect
     * notification, so no new state may be bound to that connection.
     */
    private void acceptQueued(C command, ReplyTo<? super R> replyTo) {
        if (replyTo.isAbandoned()) {
            replyTo.notExecuted("client disconnected");
        } else {
            accept(command, replyTo);
        }
    }

    /** Ends the backoff after a failure, because its cause may be gone. */
    void reopenIfFailed() {
        if (state == State.OPENING && attempts > 0) {
            backoff.reset();
            if (partition == null) {
                open();
            }
        }
    }

    private void scheduleReopen() {
        long delayMillis = backoff.nextWithJitter().toMillis();
        LOG.debug("Reopening partition {} in {} ms", name, delayMillis);
        int failedAttempt = attempts;
        loop.schedule(delayMillis, () -> {
            if (attempts == failedAttempt) {
                open();
            }
        });
    }

    /** Logs a lasting cause only once, although every attempt to open the partition fails with it. */
    private void logFailure(Throwable cause) {
        if (state == State.SERVING || !cause.toString().equals(String.valueOf(failure))) {
            LOG.warn("Partition {} failed: {}", name, cause.toString());
        }
    }

    /** Listens to one {@link Partition} instance. Events are ignored once that instance has been replaced. */
    private final class Attempt implements PartitionListener {
        @Nullable
        Partition<C, R> partition;

        @Override
        public void serving() {
            if (isCurrent() && state == State.OPENING) {
                state = State.SERVING;
                recoveryNanos = System.nanoTime() - openedNanos;

                waiting.drain(HostedPartition.this::acceptQueued);
                loop.execute(advanceRecoveries);
            }
        }

        @Override
        public void onFailure(Throwable cause) {
            if (!isCurrent()) {
                return;
            }
            HostedPartition.this.partition = null;
            logFailure(cause);
            if (state == State.CLOSED) {
                return;
            }
            if (!isClaimed || (cause instanceof LogException failure && failure.kind() == LogException.Kind.FENCED)) {
                state = State.FENCED;
                waiting.drain((command, replyTo) ->
                        replyTo.notExecuted("partition " + name + " was fenced by another owner"));
                onFenced.accept(name, cause);
            } else {
                failure = cause;
                isSuspended = false;
                if (state == State.SERVING && System.nanoTime() - openedNanos - recoveryNanos >= stableNanos) {
                    backoff.reset();
                }
                if (state == State.SERVING) {
                    unavailableSinceNanos = System.nanoTime();
                }
                mayOpenElsewhere = state == State.OPENING
                        && cause instanceof LogException failure
                        && (failure.kind() == LogException.Kind.LOCAL || failure.kind() == LogException.Kind.CORRUPT);
                state = State.OPENING;
                scheduleReopen();
            }
        }

        private boolean isCurrent() {
            return partition != null && partition == HostedPartition.this.partition;
        }
    }
}
