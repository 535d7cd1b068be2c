/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated log store, in which a partition can have several concurrent owners. It provides only the guarantees of
 * {@link PartitionLog}: responses are delayed and reordered, a failed append may or may not be stored, and appends in
 * flight during fencing survive at random, though never with gaps.
 *
 * <p>Opening takes three steps separated by delays: increment the epoch, fence the previous owner and determine the
 * surviving frames, and admit the new owner if the epoch is unchanged. The previous owner's frames may therefore be
 * acknowledged until the second step.
 */
public final class SimulatedLogStore implements LogStore {
    final Simulation simulation;
    final ByteBufAllocator allocator;
    private final Map<String, LogState> logs = new HashMap<>();

    /** Number of reads started across all logs. */
    int reads;

    /** Whether the logs periodically ask their owners for space, which causes early flushes and checkpoints. */
    boolean reclaimsSpace = true;

    private Faults faults = Faults.NONE;
    private LogContractViolation violation = LogContractViolation.NONE;

    /**
     * Creates an empty store.
     *
     * @param allocator allocates the buffers returned by reads
     */
    public SimulatedLogStore(Simulation simulation, ByteBufAllocator allocator) {
        this.simulation = simulation;
        this.allocator = allocator;
    }

    /** Sets the faults to inject into subsequent operations. */
    public void faults(Faults faults) {
        this.faults = faults;
    }

    Faults faults() {
        return faults;
    }

    /** Sets the contract violation to inject into subsequent operations. */
    public void injectViolation(LogContractViolation violation) {
        this.violation = violation;
    }

    boolean isInjected(LogContractViolation kind) {
        return violation == kind;
    }

    @Override
    public void open(String partition, Loop loop, BooleanSupplier wanted, Callback<PartitionLog> opened) {
        new OpenAttempt(state(partition), loop, wanted, opened).start();
    }

    /** Returns the number of reads started so far. */
    public int reads() {
        return reads;
    }

    /** Corrupts a frame, so that any read that includes it fails. */
    public void corrupt(String partition, long frame) {
        state(partition).corrupt.add(frame);
    }

    /** Makes all corrupted frames readable again. */
    public void repair(String partition) {
        state(partition).corrupt.clear();
    }

    /** Returns the last durable frame, or 0 if there is none. */
    public long durableFrame(String partition) {
        return state(partition).durable;
    }

    /** Returns the oldest readable frame. */
    public long firstFrame(String partition) {
        return state(partition).first;
    }

    /** Returns the epoch of the latest open attempt, whose owner may not have been admitted yet. */
    public long epoch(String partition) {
        return state(partition).epoch;
    }

    /** Returns the epoch that is allowed to append, or 0 during a failover. */
    public long writer(String partition) {
        return state(partition).writer;
    }

    /** Returns the checkpoints that the next owner will recover from, newest first. */
    public List<Checkpoint> checkpoints(String partition) {
        return state(partition).checkpoints;
    }

    /** Returns a stored frame for invariant checks, even if it has been truncated, or null if it does not exist. */
    public byte @Nullable [] stored(String partition, long frame) {
        return state(partition).stored.get(frame);
    }

    private LogState state(String partition) {
        return logs.computeIfAbsent(partition, name -> new LogState());
    }

    static LogException failure(LogException.Kind kind, String message) {
        return new LogException(kind, "simulated: " + message);
    }

    /** A single attempt to open a log. */
    private final class OpenAttempt {
        private final LogState log;
        private final Loop loop;
        private final BooleanSupplier wanted;
        private final Callback<PartitionLog> opened;
        private long epoch;

        OpenAttempt(LogState log, Loop loop, BooleanSupplier wanted, Callback<PartitionLog> opened) {
            this.log = log;
            this.loop = loop;
            this.wanted = wanted;
            this.opened = opened;
        }

        void start() {
            next(() -> loop.execute(() -> {
                if (wanted.getAsBoolean()) {
                    epoch = ++log.epoch;
                    next(this::fence);
                } else {
                    fail(LogException.Kind.UNAVAILABLE, "open was cancelled");
                }
            }));
        }

        private void fence() {
            if (log.epoch != epoch) {
                fail(LogException.Kind.FENCED, "fenced by a newer epoch");
                return;
            }
            log.fence(simulation, faults.survival());
            if (isInjected(LogContractViolation.LOSE_ACKNOWLEDGED) && log.durable >= log.first) {
                log.stored.remove(log.durable--);
            }
            next(this::admit);
        }

        private void admit() {
            if (log.epoch != epoch) {
                fail(LogException.Kind.FENCED, "fenced by a newer epoch");
                return;
            }
            log.writer = epoch;
            SimulatedLog owner = new SimulatedLog(SimulatedLogStore.this, log, epoch, loop);
            next(() -> loop.execute(() -> opened.done(owner)));
        }

        /** Runs the next step after a random delay, or fails without undoing the previous step. */
        private void next(Runnable step) {
            simulation.after(faults.delay(simulation.random()), () -> {
                if (simulation.chance(faults.open() / 4)) {
                    fail(LogException.Kind.UNAVAILABLE, "open failed");
                } else {
                    step.run();
                }
            });
        }

        private void fail(LogException.Kind kind, String message) {
            loop.execute(() -> opened.failed(failure(kind, message)));
        }
    }
}
