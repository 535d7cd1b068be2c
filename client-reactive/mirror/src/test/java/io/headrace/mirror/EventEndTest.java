/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class EventEndTest {
    @Test
    void cutsBehindAnEvent() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            ByteBuf all = Unpooled.buffer();
            Set<Long> ends = new HashSet<>();
            while (all.readableBytes() < 200) {
                EventFrames.write(all, new byte[random.nextInt(30)]);
                ends.add((long) all.readableBytes());
            }
            assertThat(ends).contains(cut(all, random, 100));
        }
    }

    @Test
    void cutsOtherBytesAnywhere() {
        ByteBuf all =
                Unpooled.wrappedBuffer(new byte[] {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19});
        assertThat(cut(all, new Random(1), 10)).isBetween(10L, 18L);
    }

    private static long cut(ByteBuf all, Random random, long enough) {
        EventEnd end = new EventEnd();
        long size = all.readableBytes();
        int read = 0;
        while (read < size) {
            int count = (int) Math.min(1 + random.nextInt(8), size - read);
            end.add(all.slice(read, count));
            read += count;
            size = end.cut(all.readableBytes(), enough);
        }
        assertThat((long) read).isEqualTo(size);
        return size;
    }
}
