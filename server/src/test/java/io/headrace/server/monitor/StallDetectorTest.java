/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class StallDetectorTest {
    private static final StreamName STREAM = new StreamName("s", "a");

    /** Segments 0 and 1 are readable, and segment 2 waits for a predecessor. */
    private static final Map<String, StreamCut> POSITIONS =
            Map.of("s/a", new StreamCut(STREAM, Map.of(0L, 0L, 1L, 0L)));

    private final StallDetector detector = new StallDetector();

    private static SegmentRange unread(long segment, long from, long to) {
        return new SegmentRange(STREAM, segment, from, to);
    }

    private long stalledMinutes(int minute, boolean hasReaders, SegmentRange... unread) {
        return detector.observe(hasReaders, List.of(unread), POSITIONS, TimeUnit.MINUTES.toNanos(minute))
                .toMinutes();
    }

    @Test
    void reportsOneStalledSegmentWhileOthersAdvance() {
        assertThat(stalledMinutes(0, true, unread(0, 0, 10), unread(1, 0, 10))).isZero();
        assertThat(stalledMinutes(6, true, unread(0, 0, 20), unread(1, 10, 20))).isEqualTo(6);
        assertThat(stalledMinutes(7, true, unread(0, 5, 20), unread(1, 15, 20))).isZero();
    }

    @Test
    void ignoresTimeWithoutReadersOrUnreadData() {
        assertThat(stalledMinutes(0, false, unread(0, 0, 10))).isZero();
        assertThat(stalledMinutes(10, false, unread(0, 0, 10))).isZero();
        assertThat(stalledMinutes(20, true, unread(0, 0, 10), unread(1, 5, 5))).isZero();
        assertThat(stalledMinutes(30, true, unread(0, 10, 10), unread(1, 5, 9))).isZero();
    }

    @Test
    void reportsSuccessorOnlyAfterPredecessorsAreRead() {
        assertThat(stalledMinutes(0, true, unread(0, 0, 90), unread(2, 0, 10))).isZero();
        assertThat(stalledMinutes(10, true, unread(0, 50, 90), unread(2, 0, 10)))
                .isZero();
        // The reader has finished the predecessor but does not release it.
        assertThat(stalledMinutes(20, true, unread(0, 90, 90), unread(2, 0, 10)))
                .isEqualTo(10);
    }
}
