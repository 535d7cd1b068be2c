/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookieRacks;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.replication.AutoRecoveryMain;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs BookKeeper's AutoRecovery beside a bookie. It is restarted when it ends, as it does with its ZooKeeper session, and
 * when the nodes publish other racks. BookKeeper's own embedding would stop the bookie with it.
 */
final class AutoRecoverySupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRecoverySupervisor.class);
    private static final long CHECK_MILLIS = 2_000;
    private static final long STOP_MILLIS = 500;

    /** The worker pauses for this long after each ledger that is open or has been deleted. */
    private static final int BACKOFF_MILLIS = 500;

    /** Entries that are copied at a time, of up to 1 MiB each. */
    private static final int BATCH_ENTRIES = 32;

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("auto-recovery", true));
    private final BookieOptions options;
    private final String bookie;
    private final BookKeeperMetadata metadata;
    private final Future<?> checks;

    private @Nullable AutoRecoveryMain running;
    private AtomicBoolean hasEnded = new AtomicBoolean();
    private Map<String, String> racks = Map.of();

    /** Starts in the background. */
    AutoRecoverySupervisor(BookieOptions options, String bookie, BookKeeperMetadata metadata) {
        this.options = options;
        this.bookie = bookie;
        this.metadata = metadata;
        // A new auditor checks all bookies at once, so bookies that start together get time to register.
        this.checks = executor.scheduleWithFixedDelay(
                this::check, options.timeout().toMillis() / 2, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void check() {
        try {
            Map<String, String> published = BookieRacks.published(metadata);
            if (running == null || hasEnded.get() || !published.equals(racks)) {
                stop();
                racks = published;
                start();
            }
        } catch (Exception e) {
            if (!executor.isShutdown()) {
                LOG.warn("AutoRecovery cannot start and will be retried: {}", e.toString());
            }
        }
    }

    private void start() throws Exception {
        ServerConfiguration conf = configuration();
        // BookKeeper keeps the first value in ZooKeeper, and would ignore a changed setting.
        try (var ledgers = metadata.client().getLedgerManagerFactory().newLedgerUnderreplicationManager()) {
            int delay = conf.getLostBookieRecoveryDelay();
            if (!ledgers.initializeLostBookieRecoveryDelay(delay) && ledgers.getLostBookieRecoveryDelay() != delay) {
                ledgers.setLostBookieRecoveryDelay(delay);
            }
        }
        AtomicBoolean ended = new AtomicBoolean();
        AutoRecoveryMain recovery = new AutoRecoveryMain(conf);
        recovery.setExceptionHandler((thread, cause) -> ended.set(true));
        recovery.start();
        hasEnded = ended;
        running = recovery;
    }

    private ServerConfiguration configuration() {
        int millis = (int) options.timeout().toMillis();
        int seconds = (int) options.timeout().toSeconds();
        ClientConfiguration client = BookKeeperLogStore.configuration(LogOptions.of(options.zooKeeper())
                .withSession(millis)
                .withRacks(racks)
                .withCertificate(options.certificate()));
        // Otherwise many reads would ask the lost bookie first.
        client.setReorderReadSequenceEnabled(true);
        ServerConfiguration conf = new ServerConfiguration(client);
        conf.setBookieId(bookie);
        conf.setRereplicationEntryBatchSize(BATCH_ENTRIES);
        conf.setLostBookieRecoveryDelay(seconds);
        // An active writer replaces the bookie within this time. The open ledger of an idle one is closed.
        conf.setOpenLedgerRereplicationGracePeriod(Integer.toString(millis / 2));
        conf.setLockReleaseOfFailedLedgerGracePeriod(Integer.toString(millis));
        conf.setRwRereplicateBackoffMs(BACKOFF_MILLIS);
        conf.setAuditorPeriodicBookieCheckInterval(2L * seconds);
        conf.setAuditorPeriodicCheckInterval(TimeUnit.HOURS.toSeconds(1));
        return conf;
    }

    private void stop() {
        AutoRecoveryMain recovery = running;
        running = null;
        if (recovery != null) {
            recovery.getReplicationWorker().shutdown();
            recovery.shutdown();
        }
    }

    /** Waits only briefly: an instance that is not the auditor takes ten seconds to leave the election. */
    @Override
    public void close() {
        executor.execute(this::stop);
        executor.shutdown();
        checks.cancel(true);
        try {
            executor.awaitTermination(STOP_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
