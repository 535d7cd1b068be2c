/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.partition.PendingFrames.Output;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FrameSenderTest {
    private static final int MAX_IN_FLIGHT = 3;

    private final FrameCache cache = new FrameCache(
            UnpooledByteBufAllocator.DEFAULT,
            NodeBudget.UNLIMITED.newShare(2L * FrameCache.SLAB_BYTES),
            NodeBudget.UNLIMITED.newShare(0));
    private final Environment log = new Environment();
    private final FrameSender sender = new FrameSender(log, cache, log, MAX_IN_FLIGHT, log);

    @AfterEach
    void tearDown() {
        cache.release();
    }

    @Test
    void combinesSmallRecordsWhileFrameIsInFlight() {
        log.minPipelinedBytes = 1_000;
        append(10, 10, 10);
        assertThat(log.appends).hasSize(1);

        log.appends.get(0).done(Done.DONE);
        assertThat(log.appends).hasSize(2);
        assertThat(sender.isEmpty()).isTrue();
    }

    @Test
    void pipelinesLargeFramesUpToLimit() {
        log.minPipelinedBytes = 1_000;
        append(10, 600, 600);
        assertThat(log.appends).hasSize(2);

        append(1_000, 1_000);
        assertThat(log.appends).hasSize(MAX_IN_FLIGHT);
    }

    @Test
    void pipelinesSmallFramesIfLogHasNoMinimum() {
        append(10, 10);
        assertThat(log.appends).hasSize(2);
    }

    private void append(int... sizes) {
        for (int size : sizes) {
            sender.append(LogRecord.of(1, Unpooled.wrappedBuffer(new byte[size])), false);
            sender.endBatch();
            sender.scheduleFlush();
        }
    }

    /** Runs tasks immediately and leaves appends for the test to complete. */
    private static final class Environment extends StubPartitionLog implements Loop, FrameSender.Listener {
        final List<Callback<Done>> appends = new ArrayList<>();
        int minPipelinedBytes;

        @Override
        public int minPipelinedBytes() {
            return minPipelinedBytes;
        }

        @Override
        public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
            bytes.release();
            appends.add(appended);
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public void sent(int bytes, boolean hasChanges) {}

        @Override
        public void committed(List<Output> outputs) {}

        @Override
        public void onFailure(Throwable cause) {
            throw new AssertionError(cause);
        }
    }
}
