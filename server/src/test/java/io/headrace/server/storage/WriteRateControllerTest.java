/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.FlushProgress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the controller against a model of one segment, whose storage writes one batch at a time. */
class WriteRateControllerTest {
    private static final long MIB = 1 << 20;
    private static final long CACHE = 64 * MIB;
    private static final int STEPS_PER_SECOND = 20;

    private final WriteRateController controller = new WriteRateController(CACHE, 0);
    private long nanos;
    private long limit;
    private long appended;
    private long flushed;
    private long batch;
    private long batchWritten;
    private long maxWaiting;

    /** Returns the accepted rate. All rates are in MiB/s. */
    private long run(int seconds, int demand, int storage) {
        long before = appended;
        maxWaiting = 0;
        for (int step = 0; step < seconds * STEPS_PER_SECOND; step++) {
            appended += Math.min(demand * MIB, limit == 0 ? Long.MAX_VALUE : limit) / STEPS_PER_SECOND;
            batchWritten += storage * MIB / STEPS_PER_SECOND;
            if (batchWritten >= batch) {
                flushed += batch;
                batchWritten = 0;
                batch = Math.min(16 * MIB, appended - flushed);
            }
            long waiting = appended - flushed - batch;
            maxWaiting = Math.max(maxWaiting, waiting);
            nanos += TimeUnit.SECONDS.toNanos(1) / STEPS_PER_SECOND;
            limit = controller.update(new FlushProgress(appended, flushed, waiting), nanos);
        }
        return (appended - before) / seconds / MIB;
    }

    @ParameterizedTest
    @ValueSource(ints = {45, 60, 80})
    void slowsWritersToStorageBeforeEviction(int demand) {
        assertThat(run(60, demand, 40)).isBetween(39L, 41L);
        assertThat(maxWaiting).isLessThan(CACHE * 3 / 4);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4, 16, 120})
    void leavesWritersAloneIfStorageIsFasterOrMuchSlower(int storage) {
        assertThat(run(30, 100, storage)).isEqualTo(100);
    }

    @Test
    void liftsLimitWhenStorageHangsAndDrainsBacklogAfterwards() {
        run(10, 60, 40);
        assertThat(run(1, 60, 0)).isGreaterThan(20);
        assertThat(run(3, 60, 0)).isEqualTo(60);

        assertThat(run(40, 60, 40)).isGreaterThan(30);
        assertThat(appended - flushed).isLessThan(CACHE);
    }
}
