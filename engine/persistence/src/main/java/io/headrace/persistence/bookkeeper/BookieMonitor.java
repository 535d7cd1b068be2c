/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refreshes the node's {@link ReplicationReport} and the bookies' zones on a dedicated thread. Building a report reads the
 * metadata of every ledger, so a healthy report is kept until a bookie's registration changes.
 */
final class BookieMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookieMonitor.class);
    private static final long CHECK_INTERVAL_MILLIS = 2_000;

    /** A healthy report is confirmed once after this time, because nodes notice a lost bookie at different times. */
    private static final long CONFIRMATION_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Misplaced ledgers and stopped bookies can remain for a long time, and disappear without a registration change. */
    private static final long LASTING_FAULT_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The pause after an unhealthy report, as a multiple of the time that it took to build. */
    private static final int PAUSE_RATIO = 5;

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("bookie-monitor"));
    private final BookKeeperMetadata metadata;
    private final AtomicBoolean haveBookiesChanged = new AtomicBoolean();
    private volatile Optional<ReplicationReport> report = Optional.empty();
    private volatile Runnable recoveryListener = () -> {};
    private long readAt;
    private long pauseNanos;

    BookieMonitor(BookKeeperMetadata metadata) {
        this.metadata = metadata;
    }

    void start() {
        RegistrationClient registrations =
                metadata.client().getMetadataClientDriver().getRegistrationClient();
        var unusedWritable = registrations.watchWritableBookies(bookies -> haveBookiesChanged.set(true));
        var unusedReadOnly = registrations.watchReadOnlyBookies(bookies -> haveBookiesChanged.set(true));
        var unused = executor.scheduleWithFixedDelay(this::check, 0, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Sets the task that runs when ledger recovery no longer waits for a bookie. */
    void setRecoveryListener(Runnable listener) {
        recoveryListener = listener;
    }

    Optional<ReplicationReport> report() {
        return report;
    }

    private void check() {
        boolean hasChanged = haveBookiesChanged.getAndSet(false);
        long start = System.nanoTime();
        if (!hasChanged && start - readAt < pauseNanos) {
            return;
        }
        try {
            BookiePlacementPolicy.of(metadata.client()).setZones(BookieRackMapping.readZones(metadata));
            ReplicationReport current = ReplicationReport.read(metadata);
            readAt = System.nanoTime();
            if (!current.isHealthy()) {
                pauseNanos = Math.min(CONFIRMATION_NANOS, PAUSE_RATIO * (readAt - start));
            } else if (hasChanged || !report.equals(Optional.of(current))) {
                pauseNanos = CONFIRMATION_NANOS;
            } else {
                pauseNanos = current.misplaced().isEmpty() && current.stopped().isEmpty()
                        ? Long.MAX_VALUE
                        : LASTING_FAULT_NANOS;
            }
            logAwaited(current);
            if (!current.awaited()
                    .containsAll(report.map(ReplicationReport::awaited).orElse(Set.of()))) {
                recoveryListener.run();
            }
            report = Optional.of(current);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | KeeperException | RuntimeException e) {
            haveBookiesChanged.set(true);
            if (!executor.isShutdown()) {
                LOG.warn("Failed to check ledger replication: {}", e.toString());
            }
        }
    }

    private void logAwaited(ReplicationReport current) {
        for (String bookie : current.awaited()) {
            if (report.filter(previous -> previous.awaited().contains(bookie)).isEmpty()) {
                LOG.warn(
                        "Ledger recovery is waiting for {}: {}",
                        current.describe(bookie),
                        ReplicationReport.AWAITED_REMEDY);
            }
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
