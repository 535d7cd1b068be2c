/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ResidentBufferPoolTest {
    private static final int MIB = 1 << 20;

    @Test
    void keepsOneChunkAfterBurst() {
        ResidentBufferPool pool = ResidentBufferPool.of(8 * MIB);
        var burst = Stream.generate(() -> pool.allocator().directBuffer(MIB))
                .limit(23)
                .toList();
        assertThat(pool.bytes()).isEqualTo(24 * MIB);

        burst.forEach(ByteBuf::release);
        assertThat(pool.bytes()).isEqualTo(8 * MIB);
    }
}
