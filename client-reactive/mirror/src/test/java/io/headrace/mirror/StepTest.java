/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ConflictException;
import io.headrace.client.StreamSegment;
import io.headrace.client.Successor;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
import io.headrace.codecs.name.SegmentName;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests step selection while the source stream is scaling. */
final class StepTest {
    private static final StreamSegment LEFT = new StreamSegment(0, 0, 0.5);
    private static final StreamSegment RIGHT = new StreamSegment(1, 0.5, 1);
    private static final StreamSegment JOINED = new StreamSegment(SegmentName.id(1, 2), 0, 1);
    private static final Epoch FIRST = new Epoch(0, 7, List.of(LEFT, RIGHT));
    private static final Map<Long, List<Successor>> MERGING = Map.of(
            0L, List.of(new Successor(JOINED, List.of(0L, 1L))), 1L, List.of(new Successor(JOINED, List.of(0L, 1L))));

    private static Mirrored target(long left, long right) {
        return new Mirrored(FIRST, Map.of(0L, left, 1L, right));
    }

    @Test
    void waitsForTheLastSegmentThatIsReplaced() {
        Seen halfSealed =
                new Seen(Map.of(0L, new SegmentBounds(0, 10, true), 1L, new SegmentBounds(0, 20, false)), MERGING);
        assertThat(Step.next(target(10, 20), halfSealed)).isEqualTo(new Step.Rest(false));
        assertThat(Step.next(target(10, 5), halfSealed))
                .isEqualTo(new Step.Copy(List.of(new Stretch(1, 5, 20)), false));
        Seen sealed = new Seen(Map.of(0L, new SegmentBounds(0, 10, true), 1L, new SegmentBounds(0, 20, true)), MERGING);
        assertThat(Step.next(target(10, 20), sealed)).isEqualTo(new Step.Advance(new Epoch(1, 7, List.of(JOINED))));
    }

    @Test
    void doesNotWaitForWhatIsDeleted() {
        assertThat(Step.next(target(3, 5), new Seen(Map.of(), MERGING))).isInstanceOf(Step.Advance.class);
    }

    @Test
    void leavesOutWhatTheSourceHasDeleted() {
        Seen truncated =
                new Seen(Map.of(0L, new SegmentBounds(8, 10, false), 1L, new SegmentBounds(0, 20, false)), Map.of());
        assertThat(Step.next(target(3, 20), truncated)).isEqualTo(new Step.Skip(0, 8));
        assertThat(Step.next(target(8, 20), truncated)).isEqualTo(new Step.Copy(List.of(new Stretch(0, 8, 10)), true));
    }

    @Test
    void refusesASourceThatHasLess() {
        Seen less = new Seen(Map.of(0L, new SegmentBounds(0, 2, false), 1L, new SegmentBounds(0, 20, false)), Map.of());
        assertThatThrownBy(() -> Step.next(target(3, 20), less))
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining("the target was copied from a different source");
    }
}
