/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/**
 * Lets a standalone server compress only while its machine has CPU time to spare. Unlike a cluster, it saves no other
 * work by compressing, so a saturated server would lose throughput. A low rate is always permitted, so that a busy
 * machine does not inflate the storage of slow streams. Thread-safe.
 */
final class CompressionThrottle implements IntPredicate {
    /** About 3% of a core. */
    static final long GUARANTEED_BYTES_PER_SECOND = 16 << 20;

    static final long BURST_BYTES = 64 << 20;
    private static final double BUSY_LOAD = 0.75;
    private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;
    private final DoubleSupplier cpuLoad;
    private long sampleNanos;
    private long allowance = BURST_BYTES;
    private boolean isBusy;

    /** @param cpuLoad supplies the recent CPU utilization from 0 to 1, or a negative number if it is unknown */
    CompressionThrottle(LongSupplier nanoClock, DoubleSupplier cpuLoad) {
        this.nanoClock = nanoClock;
        this.cpuLoad = cpuLoad;
        this.sampleNanos = nanoClock.getAsLong();
    }

    /** Creates a throttle that watches the machine, or the container if that has a CPU limit. */
    static CompressionThrottle forThisMachine() {
        return new CompressionThrottle(
                System::nanoTime,
                () -> ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                        ? system.getCpuLoad()
                        : -1);
    }

    /** Returns whether the given number of bytes may be compressed now. */
    @Override
    public synchronized boolean test(int bytes) {
        long seconds = (nanoClock.getAsLong() - sampleNanos) / SAMPLE_NANOS;
        if (seconds > 0) {
            sampleNanos += seconds * SAMPLE_NANOS;
            allowance = Math.min(BURST_BYTES, allowance + seconds * GUARANTEED_BYTES_PER_SECOND);
            isBusy = cpuLoad.getAsDouble() > BUSY_LOAD;
        }
        if (!isBusy) {
            return true;
        }
        if (allowance <= 0) {
            return false;
        }
        allowance -= bytes;
        return true;
    }
}
