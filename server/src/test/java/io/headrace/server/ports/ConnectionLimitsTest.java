/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.settings.Settings;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ConnectionLimitsTest {
    @Test
    void lowersDefaultsToFitOpenFileLimit() {
        Settings defaults = Settings.resolve(Map.of(), Map.of(), null);
        assertThat(ConnectionLimits.of(defaults, Long.MAX_VALUE)).isEqualTo(new ConnectionLimits(4_096, 12_000));
        assertThat(ConnectionLimits.of(defaults, 20_000)).isEqualTo(new ConnectionLimits(3_590, 10_772));
        assertThat(ConnectionLimits.of(defaults, 10_240)).isEqualTo(new ConnectionLimits(1_638, 4_916));
        assertThat(ConnectionLimits.of(defaults, 1_024)).isEqualTo(new ConnectionLimits(512, 512));
    }

    @Test
    void keepsExplicitLimits() {
        Settings settings = Settings.resolve(Map.of("connections", "3", "http-connections", "12000"), Map.of(), null);
        assertThat(ConnectionLimits.of(settings, 4_096)).isEqualTo(new ConnectionLimits(3, 12_000));
    }
}
