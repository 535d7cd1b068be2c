/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.verticles.cluster.FeatureLevel;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class FormatUpgraderTest {
    private FeatureLevel live = FeatureLevel.LATEST;
    private FormatUpgrader.LevelStore store = level -> true;
    private final FormatUpgrader upgrader = new FormatUpgrader(
            FeatureLevel.HISTORY_EXPIRY, () -> live, Duration.ofSeconds(10), level -> store.raise(level));

    @Test
    void restartsDelayWhenOlderNodeReturns() {
        assertThat(levelAfterChecks(10)).isEqualTo(FeatureLevel.HISTORY_EXPIRY);
        live = FeatureLevel.BASELINE;
        assertThat(levelAfterChecks(20)).isEqualTo(FeatureLevel.BASELINE);
        live = FeatureLevel.LATEST;
        assertThat(levelAfterChecks(10)).isEqualTo(FeatureLevel.HISTORY_EXPIRY);
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.LATEST);
    }

    @Test
    void enablesLevelOnlyOnceItIsStored() {
        store = level -> false;
        assertThat(levelAfterChecks(20)).isEqualTo(FeatureLevel.HISTORY_EXPIRY);
        store = level -> {
            throw new IllegalStateException("injected failure");
        };
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.HISTORY_EXPIRY);
        store = level -> true;
        assertThat(levelAfterChecks(1)).isEqualTo(FeatureLevel.LATEST);
    }

    @Test
    void lowersLevelWhileSuspendedOlderNodeIsBack() {
        assertThat(levelAfterChecks(11)).isEqualTo(FeatureLevel.LATEST);
        live = FeatureLevel.BASELINE;
        assertThat(upgrader.writableLevel()).isEqualTo(FeatureLevel.BASELINE);
    }

    private FeatureLevel levelAfterChecks(int checks) {
        for (int i = 0; i < checks; i++) {
            upgrader.check();
        }
        return upgrader.writableLevel();
    }
}
