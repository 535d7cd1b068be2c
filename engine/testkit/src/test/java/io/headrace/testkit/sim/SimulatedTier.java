/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.Loop;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentLoadListener;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.segments.tier.InlineLimits;
import io.headrace.engine.segments.tier.TierBudgets;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.StorageTraits;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Long-term storage for simulated state machines, with very small limits so that all code paths run frequently. */
public final class SimulatedTier {
    /** Small enough that segments are constantly evicted to rows and reloaded. */
    static final SegmentMemoryLimits MEMORY = SegmentMemoryLimits.ofIdle(2);

    public final SimulatedChunkStorage storage;
    private final TierOptions options;
    private final InlineLimits inlineLimits;
    private final TierBudgets blocks = TierBudgets.ofBlockCache(0);
    private SegmentsMachine newest = untiered();
    private TierStatus status = TierStatus.NEW;

    public SimulatedTier(Simulation simulation) {
        RandomGenerator random = simulation.random();
        boolean merges = random.nextInt(4) != 0;
        boolean readableBeforeSeal = random.nextInt(3) != 0;
        // Without this draw, the fixed seeds would select other scenarios.
        boolean unused = merges && random.nextBoolean();
        StorageTraits traits = new StorageTraits(readableBeforeSeal, 4, 1, merges, random.nextBoolean(), false);
        this.storage = new SimulatedChunkStorage(simulation, traits);
        this.options = new TierOptions(
                1 + random.nextInt(4_000),
                random.nextInt(100),
                1 + random.nextInt(100_000),
                new TierLimits(
                        1 + random.nextInt(8_000),
                        1 + random.nextInt(16_000),
                        1 + random.nextInt(40_000),
                        1 + random.nextInt(4),
                        1 + random.nextInt(3),
                        random.nextInt(1_000),
                        2 + random.nextInt(3)));
        // A separate generator, for the same reason.
        RandomGenerator sizes = new SplittableRandom(options.pressureBytes());
        this.inlineLimits = new InlineLimits(
                1 + sizes.nextInt(16_000),
                1 + sizes.nextInt(30_000),
                sizes.nextInt(3) == 0 ? 0 : sizes.nextInt(60_000));
    }

    SimulatedTier(Simulation simulation, TierOptions options, StorageTraits traits) {
        this.storage = new SimulatedChunkStorage(simulation, traits);
        this.options = options;
        this.inlineLimits = InlineLimits.of(0);
    }

    /** Returns the last status reported by an owner. */
    TierStatus status() {
        return status;
    }

    /** Creates a state machine whose data stays in the log. */
    static SegmentsMachine untiered() {
        return new SegmentsMachine(
                PooledByteBufAllocator.DEFAULT,
                LoadOptions.DEFAULT,
                SegmentLoadListener.NONE,
                TierContext.offline(),
                MEMORY);
    }

    SegmentsMachine machine(Loop loop, Consumer<SegmentCommand> self) {
        newest = new SegmentsMachine(
                PooledByteBufAllocator.DEFAULT,
                LoadOptions.DEFAULT,
                SegmentLoadListener.NONE,
                context("p0", loop, self),
                MEMORY);
        return newest;
    }

    /** Connects an owner to the storage, which serves only one partition. */
    public TierContext context(String partition, Loop loop, Consumer<SegmentCommand> self) {
        return new TierContext(
                partition,
                storage,
                loop::execute,
                self,
                options,
                blocks,
                inlineLimits,
                () -> true,
                latest -> status = latest);
    }

    /** Returns the number of segments that the newest owner holds in memory. */
    int hotSegments() {
        return newest.cachedSegmentCount();
    }

    /** Returns whether all data is in chunks or saved rows, and the storage contains no orphaned chunks. */
    public boolean hasSettled() {
        return status.state() == TierStatus.State.RUNNING
                && status.logBytes() == 0
                && status.chunks() == storage.names().size();
    }
}
