/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class AppendRateLimiterTest {
    private static final int MIB = 1 << 20;

    private long millis;
    private final AppendRateLimiter limiter = new AppendRateLimiter(() -> TimeUnit.MILLISECONDS.toNanos(millis));
    private final AppendRateLimiter.Share large = limiter.newShare();

    @Test
    void delaysOnlyLargeWriter() {
        AppendRateLimiter.Share small = limiter.newShare();
        limiter.setLimit(50L * MIB);
        for (int i = 0; i < 500; i++) {
            long delay = large.charge(MIB - 10_000);
            assertThat(small.charge(10_000)).isZero();
            millis += delay;
        }
        assertThat(millis).isBetween(9_990L, 10_000L);
    }

    @Test
    void boundsDelayAndEndsItWithLimit() {
        limiter.setLimit(1);
        assertThat(large.charge(8 * MIB)).isEqualTo(250);
        limiter.setLimit(0);
        assertThat(large.charge(8 * MIB)).isZero();
    }
}
