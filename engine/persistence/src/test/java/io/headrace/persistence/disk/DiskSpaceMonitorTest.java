/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DiskSpaceMonitorTest {
    private static final long MIB = 1 << 20;
    private static final long RESERVE = 128 * MIB;

    private final FakeDisk disk = new FakeDisk();
    private final DiskSpaceMonitor space = new DiskSpaceMonitor(disk, RESERVE);

    @AfterEach
    void close() {
        space.close();
    }

    private void pollWithFreeBytes(long free) {
        disk.usable = free;
        space.poll();
    }

    @Test
    void reportsLowSpaceWithHysteresis() {
        assertThat(space.isLow()).isFalse();
        pollWithFreeBytes(4 * RESERVE);
        assertThat(space.isLow()).isFalse();
        pollWithFreeBytes(4 * RESERVE - 1);
        assertThat(space.isLow()).isTrue();
        assertThat(space.freeBytes()).isEqualTo(4 * RESERVE - 1);
        assertThat(space.resumeBytes()).isEqualTo(5 * RESERVE);
        pollWithFreeBytes(5 * RESERVE - 1);
        assertThat(space.isLow()).isTrue();
        pollWithFreeBytes(5 * RESERVE);
        assertThat(space.isLow()).isFalse();
    }

    @Test
    void scalesReserveWithDiskSize() {
        disk.total = 320 * MIB;
        pollWithFreeBytes(161 * MIB);
        assertThat(space.isLow()).isFalse();
        pollWithFreeBytes(159 * MIB);
        assertThat(space.isLow()).isTrue();
        disk.total = 100_000 * MIB;
        pollWithFreeBytes(600 * MIB);
        assertThat(space.isLow()).isTrue();
        pollWithFreeBytes(640 * MIB);
        assertThat(space.isLow()).isFalse();
    }

    @Test
    void notifiesListenerOfChanges() throws Exception {
        BlockingQueue<Boolean> notifications = new LinkedBlockingQueue<>();
        pollWithFreeBytes(1);
        space.setListener(notifications::add);
        assertThat(notifications.poll(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        pollWithFreeBytes(2);
        pollWithFreeBytes(5 * RESERVE);
        pollWithFreeBytes(5 * RESERVE);
        pollWithFreeBytes(0);
        assertThat(notifications).containsExactly(false, true);
    }

    @Test
    void keepsRunningPeriodicTaskAfterFailure() throws Exception {
        CountDownLatch runs = new CountDownLatch(3);
        space.schedulePeriodic(() -> {
            runs.countDown();
            throw new IllegalStateException("injected failure");
        });
        assertThat(runs.await(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void keepsLastStateWhenPollFails() {
        pollWithFreeBytes(1);
        disk.fails = true;
        pollWithFreeBytes(5 * RESERVE);
        assertThat(space.isLow()).isTrue();
        disk.fails = false;
        pollWithFreeBytes(5 * RESERVE);
        assertThat(space.isLow()).isFalse();
    }

    private static final class FakeDisk implements DiskSpaceMonitor.Disk {
        private long usable = 10_000 * MIB;
        private long total = 100_000 * MIB;
        private boolean fails;

        @Override
        public long usableBytes() throws IOException {
            if (fails) {
                throw new IOException("injected failure");
            }
            return usable;
        }

        @Override
        public long totalBytes() {
            return total;
        }
    }
}
