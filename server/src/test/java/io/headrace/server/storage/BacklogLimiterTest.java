/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class BacklogLimiterTest {
    private static final long GIB = 1L << 30;

    private final BacklogLimiter limiter = new BacklogLimiter(4 * GIB);

    @Test
    void pausesWritersAtLimit() {
        assertThat(shouldPause(0)).isFalse();
        assertThat(shouldPause(4 * GIB - 1)).isFalse();
        assertThat(shouldPause(4 * GIB)).isTrue();
    }

    @Test
    void resumesWritersAfterSmallBacklogDecrease() {
        shouldPause(4 * GIB);
        assertThat(shouldPause(4 * GIB - (1 << 20))).as("just below the limit").isTrue();
        assertThat(shouldPause(4 * GIB - (5 << 20))).isFalse();
        assertThat(shouldPause(4 * GIB - (1 << 20)))
                .as("before the limit is reached again")
                .isFalse();
        assertThat(shouldPause(5 * GIB)).isTrue();
    }

    @Test
    void reportsThrottlingContinuouslyBetweenPauses() {
        shouldPause(4 * GIB);
        assertThat(shouldPause(4 * GIB - (100 << 20))).isFalse();
        assertThat(limiter.isThrottling()).isTrue();
        shouldPause(3 * GIB);
        assertThat(limiter.isThrottling()).isFalse();
    }

    @Test
    void neverPausesWithoutLongTermStorage() {
        BacklogLimiter unlimited = new BacklogLimiter(Long.MAX_VALUE);
        assertThat(unlimited.shouldPause(1L << 50, () -> "")).isFalse();
    }

    private boolean shouldPause(long backlogBytes) {
        return limiter.shouldPause(backlogBytes, () -> "");
    }
}
