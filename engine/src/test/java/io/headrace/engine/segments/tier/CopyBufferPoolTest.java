/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.NodeBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CopyBufferPoolTest {
    private static final int BLOCK = CopyBufferPool.BLOCK_BYTES;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final CopyBufferPool memory = new CopyBufferPool(allocator, NodeBudget.UNLIMITED);

    @AfterEach
    void assertNoLeaks() {
        memory.release();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    @Test
    void allocatesNonOverlappingBuffers() {
        List<ByteBuf> copies = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            ByteBuf copy = memory.buffer(BLOCK / 3);
            assertThat(copy.readableBytes()).isZero();
            assertThat(copy.writableBytes()).isEqualTo(BLOCK / 3);
            copies.add(copy.writeZero(BLOCK / 3).setByte(0, i).setByte(BLOCK / 3 - 1, i));
        }
        for (int i = 0; i < 10; i++) {
            assertThat(copies.get(i).getByte(0)).isEqualTo((byte) i);
            assertThat(copies.get(i).getByte(BLOCK / 3 - 1)).isEqualTo((byte) i);
        }
        assertThat(memory.bytes()).isEqualTo(4L * BLOCK);
        copies.forEach(ByteBuf::release);
    }

    @Test
    void reusesReleasedBlocks() {
        for (int i = 0; i < 100; i++) {
            ByteBuf copy = memory.buffer(BLOCK);
            ByteBuf next = memory.buffer(BLOCK - i);
            copy.release();
            next.release();
        }
        assertThat(memory.bytes()).isEqualTo(2L * BLOCK);
    }

    @Test
    void limitsBlocksPinnedBySmallBuffers() {
        List<ByteBuf> waiting = new ArrayList<>();
        for (int i = 0; i < 3 * CopyBufferPool.MAX_BLOCKS; i++) {
            waiting.add(memory.buffer(1));
            memory.buffer(BLOCK - 1).release();
        }
        assertThat(allocator.metric().usedDirectMemory()).isLessThan((CopyBufferPool.MAX_BLOCKS + 1L) * BLOCK);
        waiting.forEach(ByteBuf::release);
    }

    @Test
    void allocatesNoBlockForSmallCopies() {
        memory.buffer(100).release();
        assertThat(memory.bytes()).isZero();
    }

    @Test
    void bypassesPoolWhileOtherPartitionsHoldTheBudget() {
        NodeBudget budget = new NodeBudget(BLOCK);
        CopyBufferPool first = new CopyBufferPool(allocator, budget);
        CopyBufferPool second = new CopyBufferPool(allocator, budget);
        first.buffer(BLOCK).release();
        second.buffer(BLOCK).release();
        assertThat(second.bytes()).isZero();
        first.release();
        assertThat(budget.used()).isZero();
    }

    @Test
    void bypassesPoolForOversizedBuffer() {
        ByteBuf large = memory.buffer(BLOCK + 1);
        assertThat(large.writableBytes()).isEqualTo(BLOCK + 1);
        assertThat(memory.bytes()).isZero();
        large.release();
    }

    @Test
    void releasesBlocksAfterIdleTimeout() {
        memory.tick(0);
        ByteBuf held = memory.buffer(CopyBufferPool.MIN_FIRST_COPY_BYTES).writeByte(1);
        memory.tick(10_000);
        memory.tick(14_999);
        assertThat(memory.bytes()).isEqualTo(BLOCK);
        memory.tick(15_000);
        assertThat(memory.bytes()).isZero();
        assertThat(held.getByte(0)).isEqualTo((byte) 1);
        held.release();
        memory.buffer(CopyBufferPool.MIN_FIRST_COPY_BYTES).release();
        assertThat(memory.bytes()).isEqualTo(BLOCK);
    }
}
