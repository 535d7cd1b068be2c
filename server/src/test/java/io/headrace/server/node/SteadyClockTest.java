/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SteadyClockTest {
    private long timeOfDay = 1_000_000;
    private long nanos = -5;

    private void pass(long millis) {
        timeOfDay += millis;
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Test
    void itGoesOnWhenTheTimeOfDayIsSetBack() {
        SteadyClock clock = new SteadyClock(() -> timeOfDay, () -> nanos);
        assertThat(clock.millis()).isEqualTo(1_000_000);
        pass(10);
        assertThat(clock.millis()).isEqualTo(1_000_010);
        timeOfDay += 5_000;
        assertThat(clock.millis()).as("set forward").isEqualTo(1_005_010);
        timeOfDay -= 3_000;
        assertThat(clock.millis()).as("set back").isEqualTo(1_005_010);
        pass(2_000);
        assertThat(clock.millis()).as("at half speed").isEqualTo(1_006_010);
        pass(4_000);
        assertThat(clock.millis()).as("wall clock has caught up").isEqualTo(1_008_010);
        pass(10);
        assertThat(clock.millis()).isEqualTo(timeOfDay).isEqualTo(1_008_020);
    }
}
