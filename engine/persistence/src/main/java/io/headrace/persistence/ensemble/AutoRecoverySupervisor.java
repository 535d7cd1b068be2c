/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookiePlacementPolicy;
import io.headrace.persistence.bookkeeper.BookieRackMapping;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.patch.BookKeeperInternals;
import io.headrace.persistence.bookkeeper.patch.BookieDisconnector;
import io.headrace.platform.DaemonThreads;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.replication.AutoRecoveryMain;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs BookKeeper's AutoRecovery alongside a bookie. Restarts it when it terminates, for example on ZooKeeper session
 * expiry, and when the published rack mapping changes. BookKeeper's embedded mode would shut down the bookie along with
 * AutoRecovery.
 */
final class AutoRecoverySupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRecoverySupervisor.class);
    private static final long CHECK_INTERVAL_MILLIS = 2_000;
    private static final long STOP_TIMEOUT_MILLIS = 500;

    /** Replication worker backoff after each open or deleted ledger. */
    private static final int BACKOFF_MILLIS = 500;

    /** Number of entries copied per batch. Each entry is up to 1 MiB. */
    private static final int BATCH_ENTRIES = 32;

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("auto-recovery"));
    private final BookieOptions options;
    private final String bookie;
    private final BookKeeperMetadata metadata;
    private final Future<?> checks;

    private @Nullable AutoRecoveryMain running;
    private AtomicBoolean hasTerminated = new AtomicBoolean();
    private Map<String, String> racks = Map.of();

    /** Creates the supervisor and starts it in the background. */
    AutoRecoverySupervisor(BookieOptions options, String bookie, BookKeeperMetadata metadata) {
        this.options = options;
        this.bookie = bookie;
        this.metadata = metadata;
        // A new auditor checks all bookies immediately, so delay it to give concurrently starting bookies time to
        // register.
        this.checks = executor.scheduleWithFixedDelay(
                this::check, options.timeout().toMillis() / 2, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void check() {
        try {
            Map<String, String> published = BookieRackMapping.readZones(metadata);
            if (running == null || hasTerminated.get() || !published.equals(racks)) {
                if (hasTerminated.get()) {
                    LOG.info("Restarting AutoRecovery");
                }
                stop();
                racks = published;
                start();
            }
        } catch (Exception e) {
            if (!executor.isShutdown()) {
                LOG.warn("Failed to start AutoRecovery, will retry: {}", e.toString());
            }
        }
    }

    private void start() throws Exception {
        ServerConfiguration conf = configuration();
        // BookKeeper persists the initial value in ZooKeeper and would ignore later configuration changes.
        try (var ledgers = metadata.client().getLedgerManagerFactory().newLedgerUnderreplicationManager()) {
            int delay = conf.getLostBookieRecoveryDelay();
            if (!ledgers.initializeLostBookieRecoveryDelay(delay) && ledgers.getLostBookieRecoveryDelay() != delay) {
                ledgers.setLostBookieRecoveryDelay(delay);
            }
        }
        AtomicBoolean terminated = new AtomicBoolean();
        AutoRecoveryMain recovery = new AutoRecoveryMain(conf);
        BookKeeper client = BookKeeperInternals.clientOf(recovery);
        BookieDisconnector.install(client);
        BookiePlacementPolicy.enableInPlaceRepair(client);
        recovery.setExceptionHandler((thread, cause) -> terminated.set(true));
        recovery.start();
        hasTerminated = terminated;
        running = recovery;
    }

    private ServerConfiguration configuration() {
        int millis = (int) options.timeout().toMillis();
        int seconds = (int) options.timeout().toSeconds();
        ClientConfiguration client = BookKeeperLogStore.configuration(
                LogOptions.of(options.zooKeeper()).withSessionTimeout(millis).withCertificate(options.certificate()));

        BookieRackMapping.configure(client, racks);
        ServerConfiguration conf = new ServerConfiguration(client);
        conf.setBookieId(bookie);
        conf.setRereplicationEntryBatchSize(BATCH_ENTRIES);
        conf.setLostBookieRecoveryDelay(seconds);
        // Owners move off the lost bookie within this period. A ledger that is still open afterwards is closed.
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

    /**
     * Stops AutoRecovery. Waits only briefly, because a non-auditor instance takes ten seconds to leave the election.
     */
    @Override
    public void close() {
        executor.execute(this::stop);
        executor.shutdown();
        checks.cancel(true);
        try {
            executor.awaitTermination(STOP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
