/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.formats.JsonBody;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class StreamJsonTest {
    /** Periods are reported in minutes and sizes in MiB. A policy rounded down to 0 would delete almost all data. */
    @Test
    void neverShrinksRetentionOnRoundTrip() {
        assertRoundTrip(RetentionPolicy.Type.TIME, 30_000, 60_000);
        assertRoundTrip(RetentionPolicy.Type.TIME, 60_000, 60_000);
        assertRoundTrip(RetentionPolicy.Type.SIZE, 1_000, 1 << 20);
        assertRoundTrip(RetentionPolicy.Type.SIZE, 1 << 20, 1 << 20);
    }

    @Test
    void usesDaysWhenPeriodIsEmpty() {
        assertThat(
                        retention(
                                "\"value\": 7, \"timeBasedRetention\": {}, \"maxValue\": 9, \"maxTimeBasedRetention\": {\"days\": 0}"))
                .isEqualTo(new RetentionPolicy(
                        RetentionPolicy.Type.TIME, TimeUnit.DAYS.toMillis(7), TimeUnit.DAYS.toMillis(9)));
    }

    @Test
    void rejectsConflictingDaysAndPeriod() {
        assertThatThrownBy(() -> retention("\"value\": 30, \"timeBasedRetention\": {\"days\": 7}"))
                .hasMessage("retentionPolicy.value is 30 days, but timeBasedRetention is 7 days; omit one of them");
    }

    private static @Nullable RetentionPolicy retention(String fields) {
        String json = "{\"scalingPolicy\": {\"type\": \"FIXED_NUM_SEGMENTS\", \"minSegments\": 1},"
                + " \"retentionPolicy\": {\"type\": \"LIMITED_DAYS\", " + fields + "}}";
        return StreamJson.read(JsonBody.parse(json)).retention();
    }

    /** Other clients create such streams. */
    @Test
    void roundTripsScaleFactorOfOne() {
        ScalingPolicy policy = new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, 100, 1, 1);
        String json = StreamJson.of(new StreamName("s", "a"), StreamConfiguration.of(policy), false)
                .encode();
        assertThat(StreamJson.read(JsonBody.parse(json)).scaling()).isEqualTo(policy);
    }

    private static void assertRoundTrip(RetentionPolicy.Type type, long min, long expected) {
        RetentionPolicy policy = new RetentionPolicy(type, min, Long.MAX_VALUE);
        StreamConfiguration before = new StreamConfiguration(ScalingPolicy.fixed(1), policy, 0, new TreeSet<>(), 0);
        String json = StreamJson.of(new StreamName("s", "a"), before, false).encode();
        assertThat(StreamJson.read(JsonBody.parse(json)).retention())
                .isEqualTo(new RetentionPolicy(type, expected, Long.MAX_VALUE));
    }
}
