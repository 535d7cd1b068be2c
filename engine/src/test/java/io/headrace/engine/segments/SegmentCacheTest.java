/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests eviction from a cache that is not full. */
class SegmentCacheTest {
    private final SegmentsState state = new SegmentsState(1 << 30);
    private long now = 1_000_000;

    private void createSegments() {
        for (int id = 1; id <= 100; id++) {
            state.repair(new SegmentRecord.Create(id, 0, false, 0, 0, 0, "s" + id));
            find(id);
        }
    }

    private Segment find(int id) {
        return Objects.requireNonNull(state.find("s" + id));
    }

    private void advance(long millis) {
        now += millis;
        state.cache().tick(now);
        state.trim(1_000, 0);
    }

    @Test
    void evictsOnlyUnusedSegmentsWithAge() {
        state.cache().onRecovered(now);
        createSegments();
        Segment used = find(1);
        find(2).pin();
        advance(SegmentCache.IDLE_MILLIS - 1);
        assertThat(state.cachedCount()).isEqualTo(100);

        for (int i = 0; i < 4; i++) {
            advance(SegmentCache.IDLE_MILLIS);
            assertThat(find(1)).isSameAs(used);
        }

        assertThat(state.cachedCount()).isEqualTo(2);
        assertThat(find(50).id).isEqualTo(50);
    }

    @Test
    void evictsReplayedAndScannedSegmentsAtOnce() {
        createSegments();
        state.cache().onRecovered(now);
        advance(1);
        assertThat(state.cachedCount()).isOne();

        for (int id = 1; id <= 100; id++) {
            state.onScanned(find(id));
        }
        advance(1);
        assertThat(state.cachedCount()).isOne();
    }
}
