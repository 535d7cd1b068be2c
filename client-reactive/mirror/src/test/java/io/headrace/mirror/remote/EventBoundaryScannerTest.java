/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.EventFrames;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class EventBoundaryScannerTest {
    @Test
    @Seeded
    void splitsAtEventBoundary() {
        Seeds.run(50, 500, seed -> {
            Random random = new Random(seed);
            ByteBuf data = Unpooled.buffer();
            Set<Long> ends = new HashSet<>();
            while (data.readableBytes() < 200) {
                EventFrames.write(data, new byte[random.nextInt(30)]);
                ends.add((long) data.readableBytes());
            }
            assertThat(ends).contains(split(data, random, 100));
        });
    }

    @Test
    void splitsUnframedDataAnywhere() {
        ByteBuf data =
                Unpooled.wrappedBuffer(new byte[] {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19});
        assertThat(split(data, new Random(1), 10)).isBetween(10L, 18L);
    }

    private static long split(ByteBuf data, Random random, long minBytes) {
        EventBoundaryScanner scanner = new EventBoundaryScanner();
        long size = data.readableBytes();
        int read = 0;
        while (read < size) {
            int count = (int) Math.min(1 + random.nextInt(8), size - read);
            scanner.scan(data.slice(read, count));
            read += count;
            size = scanner.splitOffset(data.readableBytes(), minBytes);
        }
        assertThat((long) read).isEqualTo(size);
        return size;
    }
}
