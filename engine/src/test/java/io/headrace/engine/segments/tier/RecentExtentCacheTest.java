/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

class RecentExtentCacheTest {

    /** Creates a stub turn that reports only which frames are in memory. */
    @SuppressWarnings("unchecked")
    private static Turn<SegmentCommand, SegmentReply> turn(LongPredicate isInMemory) {
        return (Turn<SegmentCommand, SegmentReply>) Proxy.newProxyInstance(
                Turn.class.getClassLoader(), new Class<?>[] {Turn.class}, (self, method, arguments) -> {
                    assertThat(method.getName()).isEqualTo("frame");
                    return isInMemory.test((long) arguments[0]) ? Unpooled.EMPTY_BUFFER : null;
                });
    }

    @Test
    void dropsEvictedExtentsWhileFirstFrameStaysInMemory() {
        Segment segment = new Segment(1, "s/t/0.#epoch.0", false, 0, 0);
        RecentExtentCache recent = new RecentExtentCache(() -> 10);
        int inMemory = 100;
        for (int frame = 1; frame <= 10_000; frame++) {
            ExtentList flushed = new ExtentList();
            flushed.add(frame, frame, 0);
            long newest = frame;
            recent.add(
                    segment,
                    flushed,
                    frame,
                    frame + 1,
                    turn(requested -> requested == 1 || requested > newest - inMemory));
            assertThat(Objects.requireNonNull(segment.recent).extents.count()).isLessThanOrEqualTo(2 * inMemory + 1);
        }
    }
}
