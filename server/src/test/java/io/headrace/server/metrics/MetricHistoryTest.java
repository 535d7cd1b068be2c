/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.vertx.core.json.JsonObject;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class MetricHistoryTest {
    private static final int STEP_MILLIS = 10_000;

    @Test
    void retainsLastHourAndFiltersByTime() {
        AtomicLong events = new AtomicLong();
        try (Metrics metrics = new Metrics()) {
            metrics.add(samples -> {
                samples.add(Metric.STORE_EVENTS, events.addAndGet(50));
                samples.add(Metric.STORAGE_BACKLOG_AGE_SECONDS, 3, "segments-0");
                samples.add(Metric.STORAGE_BACKLOG_AGE_SECONDS, 8, "segments-1");
                samples.add(Metric.READER_GROUP_UNREAD_BYTES, 1000, "s/slow");
                samples.add(Metric.READER_GROUP_LAG_SECONDS, 2.5, "s/slow");
                samples.add(Metric.READER_GROUP_STALLED_SECONDS, 400, "s/slow");
                samples.add(Metric.READER_GROUP_UNREAD_BYTES, 0, "s/quick");
                samples.add(Metric.MIRROR_LAG_BYTES, 7, "s/copied");
                samples.add(Metric.MIRROR_LAG_SECONDS, 0.5, "s/copied");
            });
            MetricHistory history = new MetricHistory(metrics);
            for (int i = 1; i <= MetricHistory.MAX_POINTS + 2; i++) {
                history.sample((long) i * STEP_MILLIS);
            }
            JsonObject all = history.toJson(0, "");
            assertThat(all.getJsonArray("times")).hasSize(MetricHistory.MAX_POINTS);
            assertThat(all.getJsonArray("times").getLong(0)).isEqualTo(3 * STEP_MILLIS);
            assertThat(all.getJsonObject("series").getJsonArray("store_events").getDouble(0))
                    .isEqualTo(5);
            assertThat(all.getJsonObject("series")
                            .getJsonArray("storage_backlog_age_seconds")
                            .getDouble(0))
                    .isEqualTo(8);
            assertThat(all.getJsonArray("groups").getJsonObject(0).getString("group"))
                    .isEqualTo("s/slow");
            assertThat(all.getJsonArray("lags"))
                    .extracting(lag -> ((JsonObject) lag).getInteger("stalledSeconds"))
                    .containsExactly(0, 400);
            assertThat(all.getJsonArray("mirrored"))
                    .containsExactly(new JsonObject()
                            .put("stream", "s/copied")
                            .put("missingBytes", 7.0)
                            .put("behindSeconds", 0.5));

            JsonObject latest = history.toJson((long) MetricHistory.MAX_POINTS * STEP_MILLIS, "s/quick");
            assertThat(latest.getJsonArray("times")).hasSize(2);
            assertThat(latest.getJsonArray("groups")).hasSize(1);
            assertThat(latest.getJsonArray("groups").getJsonObject(0).getJsonArray("unreadBytes"))
                    .hasSize(2);
        }
    }

    @Test
    void interpolatesQuantileWithinBucket() {
        double[] bounds = {1, 2, Double.POSITIVE_INFINITY};
        assertThat(MetricHistory.quantile(0.5, new long[] {0, 10, 0}, bounds)).isCloseTo(1.5, within(1e-9));
        assertThat(MetricHistory.quantile(0.99, new long[] {0, 10, 10}, bounds)).isEqualTo(2);
        assertThat(MetricHistory.quantile(0.5, new long[] {0, 0, 0}, bounds)).isZero();
    }
}
