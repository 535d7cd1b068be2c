/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Collects the reports of Netty's leak detector in this process. */
public final class NettyLeakRecorder {
    private static final int ROUNDS = 3;
    private static final Queue<String> LEAKS = new ConcurrentLinkedQueue<>();

    private NettyLeakRecorder() {}

    public static void install() {
        ByteBufUtil.setLeakListener((type, records) -> LEAKS.add(type + records));
    }

    /** Fails if any buffer was garbage collected without being released. */
    public static void assertNoLeaks() {
        for (int round = 0; round < ROUNDS; round++) {
            System.gc();
            // The detector reports leaks only when it tracks a new buffer.
            ByteBuf probe = PooledByteBufAllocator.DEFAULT.directBuffer(16);
            probe.release();
        }
        assertThat(LEAKS).isEmpty();
    }
}
