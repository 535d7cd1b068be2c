/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.LogAppendStats;
import io.headrace.server.metrics.Metrics;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AppendLatencyHistogramTest {
    @Test
    void keepsCountsOfClosedLogs() {
        List<LogAppendStats> logs = new ArrayList<>(List.of(new LogAppendStats("a"), new LogAppendStats("b")));
        logs.forEach(log -> log.recordAppend(1, 1_000));
        try (Metrics metrics = new Metrics()) {
            metrics.add(new AppendLatencyHistogram(() -> logs)::addTo);
            assertThat(metrics.text()).contains("headrace_log_append_seconds_count 2\n");
            logs.remove(0).recordAppend(1, 1_000);
            assertThat(metrics.text()).contains("headrace_log_append_seconds_count 3\n");
            logs.clear();
            assertThat(metrics.text()).contains("headrace_log_append_seconds_count 3\n");
        }
    }
}
