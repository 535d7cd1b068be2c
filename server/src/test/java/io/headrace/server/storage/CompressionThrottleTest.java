/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class CompressionThrottleTest {
    private static final int MIB = 1 << 20;
    private static final long OFFERED_BYTES = 500L * MIB;

    private long nanos;
    private double load;
    private final CompressionThrottle throttle = new CompressionThrottle(() -> nanos, () -> load);

    private long permittedInNextSecond(double cpuLoad) {
        load = cpuLoad;
        nanos += TimeUnit.SECONDS.toNanos(1);
        return LongStream.range(0, OFFERED_BYTES / MIB)
                        .filter(i -> throttle.test(MIB))
                        .count()
                * MIB;
    }

    @Test
    void limitsRateOnlyWhileMachineIsBusy() {
        assertThat(permittedInNextSecond(0.5)).isEqualTo(OFFERED_BYTES);
        assertThat(permittedInNextSecond(1)).isEqualTo(CompressionThrottle.BURST_BYTES);
        assertThat(permittedInNextSecond(1)).isEqualTo(CompressionThrottle.GUARANTEED_BYTES_PER_SECOND);
        assertThat(permittedInNextSecond(0.5)).isEqualTo(OFFERED_BYTES);
    }

    @Test
    void permitsEverythingIfLoadIsUnknown() {
        assertThat(permittedInNextSecond(-1)).isEqualTo(OFFERED_BYTES);
    }
}
