/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class UsageHistoryTest {
    @Test
    void reportsOnlySustainedGrowth() {
        UsageHistory history = new UsageHistory();
        for (long sample = 0; sample < 12; sample++) {
            history.add("warm-up", 100 * Math.min(sample, 4), 5);
            history.add("sawtooth", 100 * (sample % 4), 5);
            history.add("spike", sample == 11 ? 100 : 0, 5);
            history.add("leak", 2 * sample, 5);
        }
        assertThat(history.growing()).containsExactly("leak");
    }
}
