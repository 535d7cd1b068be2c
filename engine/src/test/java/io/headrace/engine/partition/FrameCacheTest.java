/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FrameCacheTest {
    private final FrameCache cache = new FrameCache(
            UnpooledByteBufAllocator.DEFAULT,
            NodeBudget.UNLIMITED.newShare(2L * FrameCache.SLAB_BYTES),
            NodeBudget.UNLIMITED.newShare(0));

    @AfterEach
    void release() {
        cache.release();
    }

    @Test
    void reusesEvictedSlab() {
        ByteBuf first = fillSlab(1);
        fillSlab(2);
        ByteBuf third = fillSlab(3);
        assertThat(third).isSameAs(first);
        assertThat(cache.get(1)).isNull();
        assertThat(frame(2).getLong(0)).isEqualTo(2);
        assertThat(frame(3).getLong(0)).isEqualTo(3);
    }

    @Test
    void doesNotReuseReferencedSlab() {
        fillSlab(1);
        ByteBuf reply = frame(1).retainedSlice(0, Long.BYTES);
        fillSlab(2);
        fillSlab(3);
        fillSlab(4);
        assertThat(reply.getLong(0)).isEqualTo(1);
        assertThat(reply.release()).isTrue();
    }

    @Test
    void retainsUncommittedFrames() {
        fillSlab(1);
        fillSlab(2);
        cache.addSlab(3, FrameCache.SLAB_BYTES, 0);
        assertThat(frame(1).getLong(0)).isEqualTo(1);
        assertThat(cache.bytes()).isEqualTo(3L * FrameCache.SLAB_BYTES);
    }

    @Test
    void startsSmallAndDoublesSlabs() {
        assertThat(IntStream.rangeClosed(1, 10)
                        .map(frame -> fillSlab(cache, frame, 1).capacity() >> 10))
                .containsExactly(16, 32, 64, 128, 256, 512, 1024, 2048, 4096, 4096);
    }

    @Test
    void releasesIdleMemoryExceptForOpenAndUncommittedFrames() {
        fillSlab(2);
        fillSlab(3);
        cache.addRead(1, UnpooledByteBufAllocator.DEFAULT.buffer().writeLong(1));
        for (int i = 0; i < FrameCache.IDLE_TICKS; i++) {
            cache.tick(1, false);
        }
        assertThat(cache.bytes()).isEqualTo(2L * FrameCache.SLAB_BYTES);
        cache.tick(3, true);
        assertThat(cache.bytes()).isEqualTo(FrameCache.SLAB_BYTES);
        cache.tick(3, false);
        assertThat(cache.bytes()).isZero();
        assertThat(fillSlab(cache, 4, 1).capacity()).isEqualTo(FrameCache.MIN_SLAB_BYTES);
    }

    @Test
    void keepsManyBusyPartitionsWithinTheBudget() {
        NodeBudget budget = new NodeBudget(8L * FrameCache.SLAB_BYTES);
        List<FrameCache> caches = new ArrayList<>();
        for (int i = 0; i < 64; i++) {
            FrameCache next = new FrameCache(UnpooledByteBufAllocator.DEFAULT, budget.newShare(), budget.newShare());
            caches.add(next);
            for (int frame = 1; frame <= 20; frame++) {
                fillSlab(next, frame, 1);
            }
            assertThat(next.bytes()).isGreaterThan(budget.capacity() / caches.size() / 2);
            caches.forEach(each -> each.tick(20, false));
            assertThat(caches.stream().mapToLong(FrameCache::bytes).sum()).isLessThanOrEqualTo(budget.capacity());
        }
        caches.forEach(FrameCache::release);
        assertThat(budget.used()).isZero();
    }

    private ByteBuf frame(long number) {
        return Objects.requireNonNull(cache.get(number));
    }

    /** Adds a slab with one frame that contains its own number. All earlier frames are treated as committed. */
    private ByteBuf fillSlab(long frame) {
        return fillSlab(cache, frame, FrameCache.SLAB_BYTES);
    }

    private static ByteBuf fillSlab(FrameCache cache, long frame, int minBytes) {
        cache.addSlab(frame, minBytes, frame - 1);
        ByteBuf slab = cache.slab();
        slab.writeLong(frame);
        cache.add(frame, slab.slice(0, Long.BYTES));
        return slab;
    }
}
