/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.server.StartedComponents;
import io.headrace.testkit.leak.LeakCheckExtension;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Plants leaks. The class does not register the extension, so it also verifies that the check applies automatically. */
final class LeakCheckTest {
    @Test
    void reportsBufferThatASliceRetains() {
        ByteBuf buffer = PooledByteBufAllocator.DEFAULT.directBuffer(77);
        ByteBuf slice = buffer.retainedSlice(0, 77);
        buffer.release();
        assertReported("buffer with 77 bytes, created during reportsBufferThatASliceRetains");
        slice.release();
    }

    @Test
    void reportsReservationInChildBudget() {
        ByteBudget child = new ByteBudget(100).child(10);
        child.reserve(7);
        assertReported("budget with 7 bytes, created during reportsReservationInChildBudget");
        child.release(7);
    }

    @Test
    void reportsSurplusRelease() {
        ByteBudget budget = new ByteBudget(100);
        budget.release(7);
        assertReported("budget with -7 bytes");
        budget.reserve(7);
    }

    @Test
    void reportsOpenShareOfNodeBudget() {
        NodeBudget.Share share = new NodeBudget(100).newShare();
        share.setUsed(9);
        assertReported("budget with 9 bytes");
        share.close();
    }

    @Test
    void reportsLeakOfComponentThatFailsToStop() {
        StartedComponents started = new StartedComponents();
        ByteBudget budget = started.add("cache", new ByteBudget(100), cache -> {
            throw new IllegalStateException("planted failure");
        });
        budget.reserve(5);
        started.stop();
        assertReported("budget with 5 bytes");
        budget.release(5);
    }

    private static void assertReported(String leak) {
        assertThatThrownBy(() -> LeakCheckExtension.assertNoLeaks(Duration.ZERO))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll(leak, "LeakCheckTest.java");
    }
}
