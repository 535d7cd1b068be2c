/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SteadyClockTest {
    private long wallClock = 1_000_000;
    private long nanos = -5;

    private void advance(long millis) {
        wallClock += millis;
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Test
    void keepsAdvancingWhenWallClockIsSetBack() {
        SteadyClock clock = new SteadyClock(() -> wallClock, () -> nanos);
        assertThat(clock.millis()).isEqualTo(1_000_000);
        advance(10);
        assertThat(clock.millis()).isEqualTo(1_000_010);
        wallClock += 5_000;
        assertThat(clock.millis()).as("set forward").isEqualTo(1_005_010);
        wallClock -= 3_000;
        assertThat(clock.millis()).as("set back").isEqualTo(1_005_010);
        advance(2_000);
        assertThat(clock.millis()).as("at half speed").isEqualTo(1_006_010);
        advance(4_000);
        assertThat(clock.millis()).as("wall clock has caught up").isEqualTo(1_008_010);
        advance(10);
        assertThat(clock.millis()).isEqualTo(wallClock).isEqualTo(1_008_020);
    }
}
