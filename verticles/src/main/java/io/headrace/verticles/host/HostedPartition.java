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
 * Keeps one partition open in this process: when its {@link Partition} fails, a fresh one replaces it. Commands may be
 * submitted from any thread; everything else happens on the partition's event loop.
 */
public final class HostedPartition<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(HostedPartition.class);

    /** The life cycle of a hosted partition. */
    public enum State {
        /** Recovering, or waiting to try again: commands wait too. */
        OPENING,
        SERVING,
        /** Another process owns the partition: this one has let go for good. */
        FENCED,
        /** Closed by this process. */
        CLOSED
    }

    /**
     * Metrics of a partition, taken several times a second.
     *
     * @param committedFrame the newest frame whose effects may be seen
     * @param heldOutputs replies and other outputs that wait for the log
     * @param cacheBytes memory held by the frame caches
     * @param heapTaken how much of the heap allowed for its state is used, as a fraction; 0 if it is not measured
     * @param attempts how often it has been opened
     * @param recoveryNanos how long the last recovery took; 0 before
     * @param checkpointProblem why no checkpoint can be taken, for people; empty if the last attempt has not failed
     */
    public record Sample(
            long committedFrame,
            int heldOutputs,
            long cacheBytes,
            double heapTaken,
            int attempts,
            long recoveryNanos,
            String checkpointProblem) {
        static final Sample NONE = new Sample(0, 0, 0, 0, 0, 0, "");
    }

    private final String name;
    private final VertxLoop loop;
    private final PartitionFactory<C, R> factory;
    private final BiConsumer<String, Throwable> fenced;
    private final WaitingCommands<C, R> waiting;

    private volatile State state = State.OPENING;
    private volatile Sample sample = Sample.NONE;
    private volatile @Nullable Throwable failure;
    private volatile boolean diskFailed;
    private volatile long openedNanos = System.nanoTime();
    private long recoveryNanos;
    private int attempts;
    private @Nullable Partition<C, R> partition;
    private final Backoff backoff;

    /** A partition that fails sooner than this after its recovery does not reset the back-off. */
    private final long stableNanos;

    HostedPartition(
            String name,
            VertxLoop loop,
            PartitionFactory<C, R> factory,
            ToLongFunction<? super C> bytesOf,
            HostOptions options,
            BiConsumer<String, Throwable> fenced) {
        this.name = name;
        this.loop = loop;
        this.factory = factory;
        this.backoff = new Backoff(options.firstBackOffMillis(), options.maxBackOffMillis());
        this.stableNanos = TimeUnit.MILLISECONDS.toNanos(options.maxBackOffMillis());
        this.fenced = fenced;
        this.waiting = new WaitingCommands<>(options.waitingCommands(), options.waitingBytes(), bytesOf);
    }

    public String name() {
        return name;
    }

    /** May be asked from any thread; the answer may be old when it arrives. */
    public State state() {
        return state;
    }

    /** May be asked from any thread. */
    public Sample sample() {
        return sample;
    }

    /**
     * Whether the last attempt to open it failed because of this machine's own disk, so that another node may succeed.
     * May be asked from any thread.
     */
    public boolean isDiskInTheWay() {
        return diskFailed && state == State.OPENING;
    }

    /** The duration of the current attempt to open the partition; zero if it is not opening. Thread-safe. */
    public Duration openingTime() {
        return state == State.OPENING ? Duration.ofNanos(System.nanoTime() - openedNanos) : Duration.ZERO;
    }

    /** The error that keeps the partition from serving; empty if it serves or has not failed. Thread-safe. */
    public Optional<Throwable> failure() {
        return state == State.OPENING ? Optional.ofNullable(failure) : Optional.empty();
    }

    /** Whether commands are executed here, at once or after recovery. May be asked from any thread. */
    public boolean isHere() {
        State now = state;
        return now == State.OPENING || now == State.SERVING;
    }

    /**
     * Executes one command. May be called from any thread; on the partition's own event loop the command is executed at
     * once.
     */
    public void submit(C command, ReplyTo<? super R> replyTo) {
        if (loop.inLoop()) {
            accept(command, replyTo);
        } else {
            loop.execute(() -> accept(command, replyTo));
        }
    }

    /**
     * Executes commands in order. May be called from any thread; on the partition's own event loop they are executed at
     * once. The batch must not be used afterwards.
     */
    public void submit(CommandBatch<C, R> batch) {
        if (loop.inLoop()) {
            batch.forEach(this::accept);
        } else {
            loop.execute(() -> batch.forEach(this::accept));
        }
    }

    VertxLoop loop() {
        return loop;
    }

    /** Makes and starts a partition. */
    void open() {
        if (state != State.OPENING) {
            return;
        }
        openedNanos = System.nanoTime();
        attempts++;
        Attempt attempt = new Attempt();
        try {
            Partition<C, R> fresh = factory.create(name, loop, attempt);
            attempt.partition = fresh;
            partition = fresh;
            fresh.start();
        } catch (RuntimeException e) {
            LOG.error("{} could not be started", name, e);
            failure = e;
            partition = null;
            retryLater();
        }
    }

    void tick() {
        Partition<C, R> current = partition;
        if (current != null) {
            current.tick();
        }
        sample = current == null
                ? new Sample(0, 0, 0, 0, attempts, recoveryNanos, "")
                : new Sample(
                        current.committedFrame(),
                        current.heldOutputs(),
                        current.cacheBytes(),
                        current.heapTaken(),
                        attempts,
                        recoveryNanos,
                        current.checkpointProblem());
    }

    /** As {@link Partition#drain}. */
    void drain(boolean mayStay, Consumer<Boolean> drained) {
        Partition<C, R> current = partition;
        if (current == null) {
            drained.accept(true);
        } else {
            current.drain(mayStay, drained);
        }
    }

    void close(Runnable whenClosed) {
        Partition<C, R> current = partition;
        if (state != State.FENCED) {
            state = State.CLOSED;
        }
        waiting.drain((command, replyTo) -> replyTo.notExecuted(name + " is closed"));
        if (current == null) {
            whenClosed.run();
        } else {
            current.close(() -> {
                partition = null;
                whenClosed.run();
            });
        }
    }

    /** Drops the partition as a crash would, and does not open it again. */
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
            current.submit(command, replyTo);
        } else if (state != State.OPENING) {
            replyTo.notExecuted(name + " is not here");
        } else if (!waiting.offer(command, replyTo)) {
            replyTo.notExecuted(name + " is recovering and too many commands wait for it already");
        }
    }

    /**
     * Executes a command that has waited for the partition, unless its client has gone. The queue may have been too full for
     * the notice that the connection has ended, so nothing may be tied to that connection any more.
     */
    private void acceptLate(C command, ReplyTo<? super R> replyTo) {
        if (replyTo.isAbandoned()) {
            replyTo.notExecuted("the client has gone");
        } else {
            accept(command, replyTo);
        }
    }

    private void retryLater() {
        long wait = backoff.nextWithJitter().toMillis();
        LOG.info("{} is opened again in {} ms", name, wait);
        loop.executeLater(wait, this::open);
    }

    /** Listens to one {@link Partition}. Events of one that has been replaced are ignored. */
    private final class Attempt implements PartitionListener {
        @Nullable
        Partition<C, R> partition;

        @Override
        public void serving() {
            if (isCurrent() && state == State.OPENING) {
                state = State.SERVING;
                recoveryNanos = System.nanoTime() - openedNanos;

                waiting.drain(HostedPartition.this::acceptLate);
            }
        }

        @Override
        public void lost(Throwable cause) {
            if (!isCurrent()) {
                return;
            }
            HostedPartition.this.partition = null;
            if (state == State.CLOSED) {
                return;
            }
            if (cause instanceof LogException failure && failure.kind() == LogException.Kind.FENCED) {
                state = State.FENCED;
                waiting.drain((command, replyTo) -> replyTo.notExecuted(name + " has another owner"));
                fenced.accept(name, cause);
            } else {
                failure = cause;
                if (state == State.SERVING && System.nanoTime() - openedNanos - recoveryNanos >= stableNanos) {
                    backoff.succeeded();
                }
                diskFailed = state == State.OPENING
                        && cause instanceof LogException failure
                        && failure.kind() == LogException.Kind.LOCAL;
                state = State.OPENING;
                retryLater();
            }
        }

        private boolean isCurrent() {
            return partition != null && partition == HostedPartition.this.partition;
        }
    }
}
