/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodically refreshes the node's {@link ReplicationReport} on a dedicated thread. */
final class BookieMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookieMonitor.class);
    private static final long CHECK_INTERVAL_MILLIS = 2_000;

    /**
     * How long a healthy report is cached unless bookies join or leave. Building a report reads the metadata of every
     * ledger.
     */
    private static final long HEALTHY_REPORT_TTL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("bookie-monitor"));
    private final BookKeeperMetadata metadata;
    private final AtomicBoolean haveBookiesChanged = new AtomicBoolean();
    private volatile Optional<ReplicationReport> report = Optional.empty();
    private long readAt;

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

    Optional<ReplicationReport> report() {
        return report;
    }

    private void check() {
        boolean isHealthy = report.map(ReplicationReport::isHealthy).orElse(false);
        if (!haveBookiesChanged.getAndSet(false)
                && isHealthy
                && System.nanoTime() - readAt < HEALTHY_REPORT_TTL_NANOS) {
            return;
        }
        try {
            report = Optional.of(ReplicationReport.read(metadata));
            readAt = System.nanoTime();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | KeeperException | RuntimeException e) {
            haveBookiesChanged.set(true);
            if (!executor.isShutdown()) {
                LOG.warn("Failed to check ledger replication: {}", e.toString());
            }
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
