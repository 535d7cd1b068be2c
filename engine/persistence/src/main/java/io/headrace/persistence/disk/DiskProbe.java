/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures a disk by overwriting and syncing a small file once per second, so that a slow, hung or failed disk is detected
 * even while it is idle. Thread-safe. Only a dedicated thread accesses the disk, so no method blocks.
 */
public final class DiskProbe implements AutoCloseable {
    /** A sync that takes this long is considered stalled. A busy disk may need several seconds. */
    public static final long STALL_SECONDS = 10;

    private static final String FILE = "disk-probe";
    private static final long INTERVAL_MILLIS = 1_000;
    private static final long FAST_MILLIS = 100;
    private static final long FULL_BYTES = 1 << 20;
    private static final int MAX_WAITING = 1_024;

    /** One blocking write and sync. */
    interface Operation {
        void run() throws IOException;
    }

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory(FILE));
    private final BlockingQueue<Runnable> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
    private final Operation operation;
    private final LongSupplier nanoTime;
    private volatile OptionalLong pendingSince = OptionalLong.empty();
    private volatile long lastMillis;
    private volatile Optional<String> error = Optional.empty();

    DiskProbe(Operation operation, LongSupplier nanoTime) {
        this.operation = operation;
        this.nanoTime = nanoTime;
    }

    /** Starts probing the disk of an existing directory. */
    public static DiskProbe start(Path directory) {
        DiskProbe probe = new DiskProbe(() -> writeAndSync(directory), System::nanoTime);
        var unused = probe.executor.scheduleWithFixedDelay(probe::measure, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        return probe;
    }

    private static void writeAndSync(Path directory) throws IOException {
        try (FileChannel file =
                FileChannel.open(directory.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, System.nanoTime()), 0);
            file.force(false);
        } catch (IOException e) {
            // A full disk works, and has its own remedies.
            if (Files.getFileStore(directory).getUsableSpace() >= FULL_BYTES) {
                throw e;
            }
        }
    }

    void measure() {
        pendingSince = OptionalLong.of(nanoTime.getAsLong());
        try {
            operation.run();
            error = Optional.empty();
        } catch (IOException e) {
            error = Optional.of("a write failed: " + e);
        }
        lastMillis = pendingMillis();
        pendingSince = OptionalLong.empty();
        for (Runnable task = waiting.poll(); task != null; task = waiting.poll()) {
            task.run();
        }
    }

    private long pendingMillis() {
        OptionalLong since = pendingSince;
        return since.isEmpty() ? 0 : TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - since.getAsLong());
    }

    /** Returns the duration of the last sync, or the age of the pending one if that is higher. */
    public long latencyMillis() {
        return Math.max(pendingMillis(), lastMillis);
    }

    /** Returns why the disk is unusable, or empty if it works. */
    public Optional<String> failure() {
        return latencyMillis() >= TimeUnit.SECONDS.toMillis(STALL_SECONDS)
                ? Optional.of("a sync takes more than " + STALL_SECONDS + " s")
                : error;
    }

    /**
     * Runs a task immediately if the disk is fast, and otherwise on the probe's thread after a sync. The task is dropped if
     * too many are waiting.
     */
    public void afterSync(Runnable task) {
        if (latencyMillis() < FAST_MILLIS || executor.isShutdown()) {
            task.run();
        } else if (waiting.offer(task)) {
            executor.execute(() -> {
                if (!waiting.isEmpty()) {
                    measure();
                }
            });
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
