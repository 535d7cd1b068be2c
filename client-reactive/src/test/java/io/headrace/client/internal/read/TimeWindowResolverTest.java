/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.KeyRange;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.read.TimeWindowResolver.Side;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class TimeWindowResolverTest {
    private static final StreamSegment WHOLE = new StreamSegment(0, 0, 1);
    private static final StreamSegment LEFT = new StreamSegment(5, 0, 0.5);
    private static final StreamSegment RIGHT = new StreamSegment(6, 0.5, 1);

    private static SegmentPosition position(long offset, double low, double high) {
        return new SegmentPosition(offset, Optional.of(new KeyRange(low, high)));
    }

    @Test
    void comparesOffsetsWithinSegment() {
        assertThat(TimeWindowResolver.compare(Map.of(0L, position(9, 0, 1)), Map.of(WHOLE, 10L)))
                .isEqualTo(Side.BEFORE);
        assertThat(TimeWindowResolver.compare(Map.of(0L, position(10, 0, 1)), Map.of(WHOLE, 10L)))
                .isEqualTo(Side.AFTER);
        assertThat(TimeWindowResolver.compare(Map.of(0L, position(11, 0, 1)), Map.of(WHOLE, 10L)))
                .isEqualTo(Side.AFTER);
    }

    @Test
    void ordersSegmentEndAfterAllOffsets() {
        assertThat(TimeWindowResolver.compare(Map.of(0L, position(SegmentPosition.FINISHED, 0, 1)), Map.of(WHOLE, 10L)))
                .isEqualTo(Side.AFTER);
        assertThat(TimeWindowResolver.compare(Map.of(0L, position(10, 0, 1)), Map.of(WHOLE, -1L)))
                .isEqualTo(Side.BEFORE);
    }

    @Test
    void ordersSuccessorsAfterPredecessors() {
        assertThat(TimeWindowResolver.compare(Map.of(0L, position(99, 0, 1)), Map.of(LEFT, 0L, RIGHT, 0L)))
                .isEqualTo(Side.BEFORE);
        assertThat(TimeWindowResolver.compare(
                        Map.of(5L, position(0, 0, 0.5), 6L, position(0, 0.5, 1)), Map.of(WHOLE, 99L)))
                .isEqualTo(Side.AFTER);
    }

    @Test
    void comparesOnlyOverlappingKeyRanges() {
        assertThat(TimeWindowResolver.compare(Map.of(5L, position(10, 0, 0.5)), Map.of(LEFT, 10L, RIGHT, 99L)))
                .isEqualTo(Side.AFTER);
    }

    @Test
    void matchesSegmentByIdWhenRangeIsUnknown() {
        Map<Long, SegmentPosition> positions =
                Map.of(5L, new SegmentPosition(10, Optional.empty()), 6L, new SegmentPosition(99, Optional.empty()));
        assertThat(TimeWindowResolver.compare(positions, Map.of(LEFT, 10L, RIGHT, 99L)))
                .isEqualTo(Side.AFTER);
        assertThat(TimeWindowResolver.compare(positions, Map.of(LEFT, 11L, RIGHT, 100L)))
                .isEqualTo(Side.BEFORE);
        assertThat(TimeWindowResolver.compare(
                        Map.of(4L, new SegmentPosition(10, Optional.empty())), Map.of(LEFT, 10L, RIGHT, 99L)))
                .isEqualTo(Side.BEFORE);
    }

    @Test
    void returnsUndecidedWhenSegmentsDisagree() {
        assertThat(TimeWindowResolver.compare(
                        Map.of(5L, position(20, 0, 0.5), 6L, position(5, 0.5, 1)), Map.of(LEFT, 10L, RIGHT, 10L)))
                .isEqualTo(Side.UNDECIDED);
    }
}
