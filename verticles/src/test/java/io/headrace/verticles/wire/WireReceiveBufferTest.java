/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class WireReceiveBufferTest {
    private static final int READ_BYTES = 64 << 10;

    private final WireReceiveBuffer received = new WireReceiveBuffer();
    private final RetainedBuffers retained = new RetainedBuffers();

    @Test
    @Seeded
    void preservesDataUnderRandomFragmentation() {
        Seeds.run(1, 1, seed -> {
            Random random = new Random(seed);
            byte[] all = new byte[1 << 20];
            random.nextBytes(all);
            List<ByteBuf> reads = new ArrayList<>();
            int in = 0;
            int out = 0;
            while (out < all.length) {
                int arriving = Math.min(all.length - in, random.nextInt(random.nextBoolean() ? 10 : 20_000));
                reads.add(Unpooled.buffer(arriving + random.nextInt(10_000)).writeBytes(all, in, arriving));
                received.add(reads.get(reads.size() - 1), random.nextInt(4) > 0);
                in += arriving;
                while (received.readableBytes() >= Integer.BYTES && random.nextInt(4) > 0) {
                    int offset = random.nextInt(received.readableBytes() - Integer.BYTES + 1);
                    assertThat(received.getInt(offset))
                            .isEqualTo(Unpooled.wrappedBuffer(all).getInt(out + offset));
                    if (received.readableBytes() - offset >= Long.BYTES) {
                        assertThat(received.getLong(offset))
                                .isEqualTo(Unpooled.wrappedBuffer(all).getLong(out + offset));
                    }
                    int size = random.nextInt(received.readableBytes() + 1);
                    if (random.nextInt(5) == 0) {
                        received.skip(size);
                    } else {
                        ByteBuf taken = received.take(size, random.nextBoolean() ? retained : null);
                        received.compact();
                        assertThat(ByteBufUtil.getBytes(taken)).isEqualTo(Arrays.copyOfRange(all, out, out + size));
                        retained.release();
                    }
                    out += size;
                }
                received.compact();
                assertThat(received.readableBytes()).isEqualTo(in - out);
                if (in == all.length) {
                    received.skip(received.readableBytes());
                    out = in;
                }
            }
            assertThat(reads).allMatch(read -> read.refCnt() == 0);
        });
    }

    private ByteBuf read(int size, boolean canRetain) {
        ByteBuf read = Unpooled.buffer(READ_BYTES).writeZero(size);
        received.add(read, canRetain);
        return read;
    }

    @Test
    void retainsLargeAppendWithoutCopying() {
        ByteBuf read = read(READ_BYTES, true);
        received.skip(8);
        assertThat(received.take(READ_BYTES / 2, retained).array()).isSameAs(read.array());
        received.clear();
        assertThat(read.refCnt()).isOne();
        retained.release();
        assertThat(read.refCnt()).isZero();
    }

    @Test
    void copiesSmallAppendsAndOtherCommands() {
        ByteBuf read = read(READ_BYTES, true);
        ByteBuf append = received.take(READ_BYTES / 2 - 1, retained);
        ByteBuf other = received.take(READ_BYTES / 2 + 1, null);
        assertThat(read.refCnt()).isZero();
        assertThat(ByteBufUtil.getBytes(append)).containsOnly(0);
        assertThat(ByteBufUtil.getBytes(other)).containsOnly(0);
    }

    @Test
    void releasesBufferIfMostlyEmptyOrOverBudget() {
        assertThat(read(READ_BYTES / 2 - 1, true).refCnt()).isZero();
        assertThat(read(READ_BYTES, false).refCnt()).isZero();
    }

    @Test
    void preservesConsumedBytesWhenMoreArrive() {
        received.add(Unpooled.wrappedBuffer(new byte[] {1, 2, 3}), true);
        received.compact();
        received.add(Unpooled.wrappedBuffer(new byte[] {4, 5}), true);
        ByteBuf taken = received.take(4, null);
        received.add(Unpooled.wrappedBuffer(new byte[] {6, 7}), true);
        assertThat(ByteBufUtil.getBytes(taken)).containsExactly(1, 2, 3, 4);
        assertThat(ByteBufUtil.getBytes(received.take(3, null))).containsExactly(5, 6, 7);
    }

    @Test
    void releasesLargeBufferOnCompaction() {
        ByteBuf read = read(READ_BYTES, true);
        received.skip(READ_BYTES - 10);
        received.compact();
        assertThat(read.refCnt()).isZero();
        assertThat(received.take(10, null).array()).hasSizeLessThan(1024);
    }

    @Test
    void coalescesSingleByteReads() {
        for (int i = 0; i < 100_000; i++) {
            received.add(Unpooled.wrappedBuffer(new byte[] {(byte) i}), true);
        }
        ByteBuf taken = received.take(100_000, null);
        assertThat(taken.nioBufferCount()).isLessThan(40);
        assertThat(taken.getByte(777)).isEqualTo((byte) 777);
    }
}
