/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.headrace.testkit.log.LogStoreContract;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Verifies that the simulated log satisfies the same contract as the real implementations. */
class SimulatedLogStoreTest extends LogStoreContract {
    private static final long MAX_STEPS = 1_000_000;

    private final Simulation simulation = new Simulation(1);
    private final SimulatedLoop loop = simulation.loop("test");
    private final SimulatedLogStore store = new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT);

    @Override
    protected LogStore store() {
        return store;
    }

    @Override
    protected LogStore store(long bytes) {
        return store;
    }

    @Override
    protected Loop loop() {
        return loop;
    }

    /** Completes in-flight appends so that their buffers are released. */
    @Override
    protected void stop() {
        simulation.runUntilIdle(MAX_STEPS);
    }

    @Override
    protected <T> T await(CompletableFuture<T> result) {
        simulation.runUntil(result::isDone, MAX_STEPS, "callback completes");
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw e;
        }
    }

    @Test
    @Override
    protected void rejectsInvalidCalls() {
        Simulation isolated = new Simulation(1);
        CompletableFuture<PartitionLog> opened = new CompletableFuture<>();
        SimulatedLogStore store = new SimulatedLogStore(isolated, PooledByteBufAllocator.DEFAULT);
        store.open("p", isolated.loop("p"), Callback.of(opened::complete, opened::completeExceptionally));
        isolated.runUntilIdle(MAX_STEPS);
        assertThatThrownBy(() -> opened.join().append(2, Unpooled.EMPTY_BUFFER, Callback.of(done -> {}, cause -> {})))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("expected frame 1");
    }
}
