/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Frame;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One owner's view of a simulated log. The owner may have been fenced without detecting it. */
final class SimulatedLog implements PartitionLog {
    /** Interval at which {@link #reclaimBelow} switches to its next mode. */
    private static final long RECLAIM_MODE_INTERVAL_MICROS = 200_000;

    private final SimulatedLogStore store;
    private final Simulation simulation;
    private final LogState log;
    private final long epoch;
    private final Loop loop;

    private long firstFrame;
    private long nextFrame;
    private List<Checkpoint> checkpoints;

    /** The last frame up to which all appends have been acknowledged to the owner. */
    private long durable;

    private final TreeSet<Long> completedAhead = new TreeSet<>();
    private final List<ByteBuf> held = new ArrayList<>();
    private @Nullable LogException failure;
    private boolean closed;

    SimulatedLog(SimulatedLogStore store, LogState log, long epoch, Loop loop) {
        this.store = store;
        this.simulation = store.simulation;
        this.log = log;
        this.epoch = epoch;
        this.loop = loop;
        this.firstFrame = log.first;
        this.durable = log.durable;
        this.nextFrame = log.durable + 1;
        this.checkpoints = log.checkpoints;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public long firstFrame() {
        return firstFrame;
    }

    @Override
    public long nextFrame() {
        return nextFrame;
    }

    @Override
    public List<Checkpoint> checkpoints() {
        return checkpoints;
    }

    /** Alternates between the behavior of the journal and of BookKeeper. */
    @Override
    public int minPipelinedBytes() {
        return epoch % 2 == 0 ? 1_024 : 0;
    }

    /**
     * Cycles through reclaiming nothing, the older half, and everything.
     */
    @Override
    public long reclaimBelow() {
        if (!store.reclaimsSpace) {
            return 0;
        }
        return switch ((int) (simulation.micros() / RECLAIM_MODE_INTERVAL_MICROS % 4)) {
            case 0, 1 -> 0;
            case 2 -> (firstFrame + durable) / 2 + 1;
            default -> durable + 1;
        };
    }

    @Override
    public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
        require(frame == nextFrame, "appended frame " + frame + ", expected frame " + nextFrame);
        require(
                bytes.readableBytes() <= Frame.MAX_BYTES,
                "appended frame is too large: " + bytes.readableBytes() + " bytes");
        nextFrame++;
        byte[] copy = ByteBufUtil.getBytes(bytes);
        int start = bytes.readerIndex();
        held.add(bytes);
        if (log.writer == epoch) {
            log.inFlight.put(frame, copy);
        }
        if (store.isInjected(LogContractViolation.ACKNOWLEDGE_EARLY)) {
            respond(() -> complete(frame, appended));
        }
        schedule(() -> {
            if (!closed) {
                require(
                        Arrays.equals(copy, ByteBufUtil.getBytes(bytes, start, copy.length)),
                        "frame " + frame + " was modified after it was passed to the log");
                held.remove(bytes);
                bytes.release();
            }
            onAppendArrived(frame, copy, appended);
        });
    }

    /** Handles an append that has reached the storage nodes or failed in transit. */
    private void onAppendArrived(long frame, byte[] bytes, Callback<Done> appended) {
        if (log.writer != epoch) {
            if (store.isInjected(LogContractViolation.ACKNOWLEDGE_FENCED)) {
                respond(() -> complete(frame, appended));
            } else {
                respond(() -> fail(LogException.Kind.FENCED, appended));
            }
        } else if (failure != null) {
            respond(() -> fail(LogException.Kind.UNAVAILABLE, appended));
        } else if (simulation.chance(store.faults().append())) {
            if (simulation.random().nextBoolean()) {
                log.store(frame, bytes);
            }
            respond(() -> fail(LogException.Kind.UNAVAILABLE, appended));
        } else {
            log.store(frame, bytes);
            if (!store.isInjected(LogContractViolation.ACKNOWLEDGE_EARLY)) {
                respond(() -> complete(frame, appended));
            }
        }
    }

    private void complete(long frame, Callback<Done> appended) {
        completedAhead.add(frame);
        while (completedAhead.remove(durable + 1)) {
            durable++;
        }
        appended.done(Done.DONE);
    }

    private void fail(LogException.Kind kind, Callback<Done> appended) {
        LogException cause = SimulatedLogStore.failure(kind, "append failed");
        failure = cause;
        appended.failed(cause);
    }

    @Override
    public @Nullable LogException failure() {
        return failure;
    }

    @Override
    public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
        require(frame >= firstFrame, "attempted to read truncated frame " + frame);
        require(frame <= durable, "attempted to read frame " + frame + " before it was durable");
        store.reads++;
        long last = durable;
        schedule(() -> {
            Faults faults = store.faults();
            if (frame < log.first || simulation.chance(faults.read())) {
                respondWithError(LogException.Kind.UNAVAILABLE, "read failed", read);
            } else if (simulation.chance(faults.corruption()) || isCorrupt(frame, last, maxBytes)) {
                respondWithError(LogException.Kind.CORRUPT, "entry is corrupt", read);
            } else {
                respond(() -> read.done(buffers(frame, last, maxBytes)));
            }
        });
    }

    private boolean isCorrupt(long frame, long last, int maxBytes) {
        Long corrupt = log.corrupt.ceiling(frame);
        return corrupt != null
                && corrupt <= last
                && (corrupt == frame
                        || log.stored.subMap(frame, corrupt + 1).values().stream()
                                        .mapToLong(bytes -> bytes.length)
                                        .sum()
                                <= maxBytes);
    }

    private List<ByteBuf> buffers(long frame, long last, int maxBytes) {
        List<ByteBuf> frames = new ArrayList<>();
        long total = 0;
        for (long number = frame; number <= last; number++) {
            long source =
                    store.isInjected(LogContractViolation.READ_WRONG_FRAME) ? Math.max(frame, number - 1) : number;
            byte[] bytes = log.stored.get(source);
            if (bytes == null || (!frames.isEmpty() && total + bytes.length > maxBytes)) {
                break;
            }
            total += bytes.length;
            frames.add(store.allocator.buffer(bytes.length).writeBytes(bytes));
        }
        return frames;
    }

    @Override
    public void publish(List<Checkpoint> newest, Callback<Done> published) {
        require(
                newest.stream().allMatch(c -> c.frame() <= durable),
                "published " + newest + " before the frames were durable");
        updateMetadata(
                () -> log.checkpoints = newest,
                () -> {
                    checkpoints = newest;
                    published.done(Done.DONE);
                },
                published);
    }

    @Override
    public void truncate(long frame, Callback<Done> truncated) {
        require(frame <= durable + 1, "truncated at frame " + frame + ", which is not durable");
        // By the time of the response, the next owner may have truncated further, which this one cannot know.
        long[] first = new long[1];
        updateMetadata(
                () -> {
                    log.truncate(frame, simulation);
                    first[0] = log.first;
                },
                () -> {
                    firstFrame = first[0];
                    truncated.done(Done.DONE);
                },
                truncated);
    }

    /** Simulates a compare-and-set on the descriptor, which may fail before or after taking effect. */
    private void updateMetadata(Runnable effect, Runnable success, Callback<Done> callback) {
        schedule(() -> {
            if (log.epoch != epoch && !store.isInjected(LogContractViolation.ADMIT_FENCED_METADATA)) {
                respond(() -> {
                    LogException cause = SimulatedLogStore.failure(LogException.Kind.FENCED, "fenced by a newer epoch");
                    failure = cause;
                    callback.failed(cause);
                });
            } else if (simulation.chance(store.faults().metadata())) {
                if (simulation.random().nextBoolean()) {
                    effect.run();
                }
                respondWithError(
                        LogException.Kind.UNAVAILABLE, "metadata update failed with unknown outcome", callback);
            } else {
                effect.run();
                respond(success);
            }
        });
    }

    @Override
    public void close() {
        closed = true;
        held.forEach(ByteBuf::release);
        held.clear();
    }

    private void schedule(Runnable step) {
        simulation.after(store.faults().delay(simulation.random()), step);
    }

    private void respondWithError(LogException.Kind kind, String message, Callback<?> callback) {
        respond(() -> callback.failed(SimulatedLogStore.failure(kind, message)));
    }

    /** Responds on the owner's event loop after a random delay, unless the log has been closed. */
    private void respond(Runnable response) {
        schedule(() -> loop.execute(() -> {
            if (!closed) {
                response.run();
            }
        }));
    }

    private void require(boolean condition, String violation) {
        if (!loop.inLoop() && simulation.running != null) {
            throw simulation.violation("log called outside its owner's event loop");
        }
        if (closed || !condition) {
            throw simulation.violation(closed ? "log used after close" : violation);
        }
    }
}
