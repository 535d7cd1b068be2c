/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookieRecord;
import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieServer;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a bookie's integrity checks on background threads: verifies its ledgers after startup, keeps its
 * {@link BookieRecord} up to date, and stops the bookie if ZooKeeper is rolled back.
 */
final class BookieIntegrityChecker {
    private static final Logger LOG = LoggerFactory.getLogger(BookieIntegrityChecker.class);
    private static final long RECORD_INTERVAL_MILLIS = 2_000;
    private static final long OPEN_RETRY_MILLIS = 250;
    private static final long CLOSED_RETRY_MILLIS = 2_000;
    private static final long ZOOKEEPER_WAIT_MILLIS = 2_000;

    /** Closed ledgers are pruned each time the record grows by this many ledgers. */
    private static final int PRUNE_STEP = 64;

    private final ScheduledExecutorService verifyExecutor =
            Executors.newScheduledThreadPool(2, DaemonThreads.factory("bookie-verifier"));
    private final ScheduledExecutorService recordExecutor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("bookie-record"));
    private final BookKeeperMetadata metadata;
    private final MetadataRollbackCheck rollback;
    private final GuardedLedgerStorage storage;
    private final Consumer<String> onFailure;
    private final String address;

    /** Open ledgers have a separate verifier because they block recovery and must not wait for closed ledgers. */
    private final ReplicaVerifier openVerifier;

    private final ReplicaVerifier closedVerifier;
    private final List<Long> open = new ArrayList<>();
    private final List<Long> closed = new ArrayList<>();

    private volatile boolean isStopping;
    private volatile boolean hasFailed;
    private volatile BookieRecord recorded;
    private int pruneAt = PRUNE_STEP;

    private interface Task {
        void run() throws Exception;
    }

    /** Sets up the checks for a bookie that has bound its port but is not serving requests yet. */
    BookieIntegrityChecker(
            BookieServer server,
            BookKeeperMetadata metadata,
            MetadataRollbackCheck rollback,
            Consumer<String> onFailure)
            throws Exception {
        this.metadata = metadata;
        this.rollback = rollback;
        this.onFailure = onFailure;
        this.storage = (GuardedLedgerStorage) server.getBookie().getLedgerStorage();
        this.address = server.getLocalAddress().toString();
        BookieId self = server.getBookieId();
        Optional<BookieRecord> previous = BookieRecord.read(metadata.zooKeeper(), self.toString());
        this.openVerifier = new ReplicaVerifier(self, storage, metadata, previous);
        this.closedVerifier = new ReplicaVerifier(self, storage, metadata, previous);

        metadata.sync();
        long nextLedger = metadata.nextLedgerId();
        List<LedgerMetadata> ledgers = metadata.ledgers();
        storage.guard(self, nextLedger, ledgers, this::isMetadataCurrent);
        ledgers.forEach(ledger -> (ledger.isClosed() ? closed : open).add(ledger.getLedgerId()));
        previous.ifPresent(record -> storage.lastEntries().putAll(record.lastEntries()));
        storage.lastEntries().keySet().retainAll(Set.copyOf(open));
        if (previous.isEmpty() && storage.unverified().isEmpty()) {
            replacePredecessors();
        }
        // The record's final flag must be cleared before the first entry is acknowledged.
        recorded = snapshot(false);
        rollback.write(recorded);
    }

    /**
     * Declares previous bookies at this address lost. An empty bookie at the same address implies that their disk was
     * lost.
     */
    private void replacePredecessors() throws IOException, KeeperException, InterruptedException {
        for (String other : metadata.expectedBookies()) {
            if (BookieRecord.read(metadata.zooKeeper(), other)
                    .filter(record -> record.address().equals(address))
                    .isPresent()) {
                LOG.info("This empty bookie replaces {} at {}", other, address);
                metadata.declareLost(other);
            }
        }
    }

    /**
     * Starts the background tasks. Must be called after journal replay.
     *
     * @throws EnsembleException if ZooKeeper has been rolled back
     */
    void start() throws IOException, KeeperException, InterruptedException {
        checkMetadata();
        schedulePeriodic(verifyExecutor, OPEN_RETRY_MILLIS, () -> openVerifier.verifyAll(open));
        schedulePeriodic(verifyExecutor, CLOSED_RETRY_MILLIS, () -> closedVerifier.verifyAll(closed));
        schedulePeriodic(recordExecutor, RECORD_INTERVAL_MILLIS, this::updateRecord);
    }

    private void checkMetadata() throws IOException, KeeperException, InterruptedException {
        rollback.verify(storage.getActiveLedgersInRange(0, Long.MAX_VALUE));
    }

    private boolean isMetadataCurrent() {
        return runAndWait(this::checkMetadata);
    }

    private void updateRecord() throws Exception {
        checkMetadata();
        if (storage.lastEntries().size() >= pruneAt) {
            for (long ledger : storage.lastEntries().keySet()) {
                if (metadata.ledger(ledger).map(LedgerMetadata::isClosed).orElse(true)) {
                    storage.lastEntries().remove(ledger);
                }
            }
            pruneAt = storage.lastEntries().size() + PRUNE_STEP;
        }
        BookieRecord current = snapshot(false);
        if (!current.equals(recorded)) {
            // A crash must not lose a recorded entry, which would be mistaken for corruption. Acknowledged
            // entries are in the journal, but verified ones may be only in the write cache.
            if (!recorded.isVerified()) {
                storage.sync();
            }
            rollback.write(current);
            recorded = current;
        }
    }

    /** Returns whether ledgers remain whose verification has no result yet. Thread-safe. */
    boolean isVerifying() {
        BookieRecord current = recorded;
        return storage.unverified().stream()
                .anyMatch(ledger -> !current.incomplete().contains(ledger)
                        && !current.unconfirmed().contains(ledger));
    }

    private BookieRecord snapshot(boolean isFinal) {
        Set<Long> incomplete = new HashSet<>(openVerifier.ledgers(ReplicaVerifier.Result.INCOMPLETE));
        incomplete.addAll(closedVerifier.ledgers(ReplicaVerifier.Result.INCOMPLETE));
        return new BookieRecord(
                address,
                isFinal,
                storage.lastEntries(),
                incomplete,
                openVerifier.ledgers(ReplicaVerifier.Result.UNCONFIRMED),
                storage.unverified().isEmpty());
    }

    /**
     * Stops the background tasks and the bookie.
     *
     * @param stopBookie shuts down the bookie and returns whether the shutdown was clean
     */
    void stop(BooleanSupplier stopBookie) {
        isStopping = true;
        storage.stopMaintenance();
        verifyExecutor.shutdownNow();
        try {
            if (stopBookie.getAsBoolean() && Collections.disjoint(storage.unverified(), open)) {
                runAndWait(() -> rollback.write(snapshot(true)));
            }
        } finally {
            recordExecutor.shutdownNow();
        }
    }

    private void schedulePeriodic(ScheduledExecutorService executor, long millis, Task task) {
        var unused = executor.scheduleWithFixedDelay(() -> run(task), 0, millis, TimeUnit.MILLISECONDS);
    }

    private boolean runAndWait(Task task) {
        try {
            return recordExecutor.submit(() -> run(task)).get(ZOOKEEPER_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException | RejectedExecutionException e) {
            LOG.debug("ZooKeeper did not respond in time", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    /** Returns whether the task succeeded. */
    private boolean run(Task task) {
        if (hasFailed) {
            return false;
        }
        try {
            task.run();
            return true;
        } catch (EnsembleException | Error e) {
            hasFailed = true;
            onFailure.accept(
                    e instanceof Error ? "bookie integrity check failed: " + e : String.valueOf(e.getMessage()));
        } catch (Exception e) {
            if (!isStopping) {
                LOG.warn("Bookie integrity check failed, will retry: {}", e.toString());
            }
        }
        return false;
    }
}
