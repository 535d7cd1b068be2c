/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskProbeTest {
    private final AtomicLong nanos = new AtomicLong();

    @Test
    void reportsHungSyncAndHoldsTasksUntilItCompletes() throws Exception {
        Semaphore syncs = new Semaphore(0);
        try (DiskProbe probe = new DiskProbe(syncs::acquireUninterruptibly, nanos::get)) {
            Thread measurement = DaemonThreads.create("measurement", probe::measure);
            measurement.start();
            eventually(syncs::hasQueuedThreads);
            assertThat(probe.failure()).isEmpty();

            nanos.addAndGet(TimeUnit.SECONDS.toNanos(DiskProbe.STALL_SECONDS));
            assertThat(probe.failure()).hasValue("a sync takes more than 10 s");
            syncs.release();
            measurement.join();
            CompletableFuture<Optional<String>> afterwards = new CompletableFuture<>();
            probe.afterSync(() -> afterwards.complete(probe.failure()));
            assertThat(afterwards).isNotDone();

            syncs.release();
            assertThat(afterwards.get()).isEmpty();
        }
    }

    @Test
    void reportsFailedWriteUntilRepaired(@TempDir Path directory) throws IOException {
        Path obstacle = Files.createDirectory(directory.resolve("disk-probe"));
        try (DiskProbe probe = DiskProbe.start(directory)) {
            eventually(() -> probe.failure().isPresent());
            Files.delete(obstacle);
            eventually(() -> probe.failure().isEmpty());
        }
    }
}
