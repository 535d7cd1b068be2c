/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.NotFoundException;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SourceBacklogTrackerTest {

    private static final SegmentSplit SPLIT = new SegmentSplit("s/a/0.#epoch.0", 0, 0, Long.MAX_VALUE, false);

    private Single<Long> response = Single.never();
    private final SourceBacklogTracker tracker = new SourceBacklogTracker(split -> response);
    private long nowNanos = System.nanoTime();

    private long poll(Single<Long> next) {
        response = next;
        nowNanos += TimeUnit.MINUTES.toNanos(1);
        tracker.update(List.of(SPLIT), nowNanos);
        return tracker.bytes();
    }

    /** Zero would let an autoscaler shrink a job that has a backlog. */
    @Test
    void keepsLastBacklogDuringOutage() {
        assertThat(poll(Single.just(100L))).isEqualTo(100);
        assertThat(poll(Single.error(new IOException("unreachable")))).isEqualTo(100);
        assertThat(poll(Single.just(20L))).isEqualTo(20);
    }

    @Test
    void countsNoBacklogForDeletedSegment() {
        assertThat(poll(Single.just(100L))).isEqualTo(100);
        assertThat(poll(Single.error(new NotFoundException("expired")))).isZero();
    }
}
