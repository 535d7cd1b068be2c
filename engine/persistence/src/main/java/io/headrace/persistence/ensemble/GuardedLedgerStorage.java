/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.LedgerDirsManager;
import org.apache.bookkeeper.bookie.storage.EntryLogger;
import org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage;
import org.apache.bookkeeper.bookie.storage.ldb.SingleDirectoryDbLedgerStorage;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.common.util.nativeio.NativeIO;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.checksum.DigestManager;
import org.apache.bookkeeper.stats.StatsLogger;
import org.jspecify.annotations.Nullable;

/**
 * Ledger storage that guards against data having been lost from the disk before the bookie started. BookKeeper
 * instantiates it by name.
 *
 * <ul>
 *   <li>Until a ledger is verified, a missing entry is reported as "unknown" instead of "no such entry", which would
 *       end ledger recovery. BookKeeper's limbo state is similar, but is never cleared if all replicas of a ledger are
 *       in limbo.
 *   <li>A ledger that was closed, deleted or in recovery at startup is treated as fenced, regardless of the on-disk
 *       state.
 *   <li>Garbage collection deletes a ledger only after verifying that ZooKeeper has not been rolled back.
 * </ul>
 */
public final class GuardedLedgerStorage extends DbLedgerStorage {
    private final Set<Long> unverified = ConcurrentHashMap.newKeySet();
    private final Set<Long> openAtStartup = ConcurrentHashMap.newKeySet();
    private final Map<Long, Long> lastEntries = new ConcurrentHashMap<>();

    /** Ledgers for which the read cache may still hold corrupt copies of repaired entries. */
    private final Set<Long> repaired = ConcurrentHashMap.newKeySet();

    private final LongAdder addedEntries = new LongAdder();
    private final LongAdder addedBytes = new LongAdder();
    private volatile long firstNewLedger;
    private volatile BooleanSupplier mayDelete = () -> false;
    private volatile boolean isReplayed;
    private volatile @Nullable EntryLogger entryLogs;
    private boolean isMaintenanceStopped;

    /**
     * Applies the metadata read at startup. Must be called before the bookie starts.
     *
     * @param nextLedger the next ledger ID, read before {@code ledgers}
     */
    void guard(BookieId self, long nextLedger, List<LedgerMetadata> ledgers, BooleanSupplier deletionCheck)
            throws IOException, GeneralSecurityException {
        firstNewLedger = nextLedger;
        mayDelete = deletionCheck;
        for (LedgerMetadata ledger : ledgers) {
            if (ledger.getState() == LedgerMetadata.State.OPEN) {
                openAtStartup.add(ledger.getLedgerId());
            }
            if (isStoredOn(self, ledger)) {
                unverified.add(ledger.getLedgerId());
            }
        }
        restoreMasterKeys(self, ledgers);
    }

    /** Must precede the replay of the journal, which skips the entries of ledgers without a key. */
    void restoreMasterKeys(BookieId self, List<LedgerMetadata> ledgers) throws IOException, GeneralSecurityException {
        for (LedgerMetadata ledger : ledgers) {
            if (isStoredOn(self, ledger)) {
                setMasterKey(ledger.getLedgerId(), DigestManager.generateMasterKey(ledger.getPassword()));
            }
        }
    }

    private static boolean isStoredOn(BookieId bookie, LedgerMetadata ledger) {
        return ledger.getAllEnsembles().values().stream().anyMatch(ensemble -> ensemble.contains(bookie));
    }

    /** Returns a live view of the ledgers that may be missing acknowledged entries. */
    Set<Long> unverified() {
        return unverified;
    }

    long addedEntries() {
        return addedEntries.sum();
    }

    long addedBytes() {
        return addedBytes.sum();
    }

    /** Returns a live view of the highest entry ID of each ledger that was acknowledged or verified. */
    Map<Long, Long> lastEntries() {
        return lastEntries;
    }

    @Override
    protected SingleDirectoryDbLedgerStorage newSingleDirectoryDbLedgerStorage(
            ServerConfiguration conf,
            LedgerManager ledgers,
            LedgerDirsManager ledgerDirs,
            LedgerDirsManager indexDirs,
            EntryLogger entryLogger,
            StatsLogger stats,
            long writeCache,
            long readCache,
            int batchSize,
            long batchBytes)
            throws IOException {
        Optional<NativeIO> direct =
                DirectIo.probe(ledgerDirs.getAllLedgerDirs().get(0).toPath());
        EntryLogger selected = direct.isPresent()
                ? new DirectEntryLogWriter(conf, ledgerDirs, direct.get(), entryLogger, allocator)
                : entryLogger;
        entryLogs = selected;
        return super.newSingleDirectoryDbLedgerStorage(
                conf, ledgers, ledgerDirs, indexDirs, selected, stats, writeCache, readCache, batchSize, batchBytes);
    }

    @Override
    public void start() {
        isReplayed = true;
        super.start();
    }

    @Override
    public long addEntry(ByteBuf entry) throws IOException, BookieException {
        int bytes = entry.readableBytes();
        long id = super.addEntry(entry);
        if (isReplayed) {
            addedEntries.increment();
            addedBytes.add(bytes);
        }
        return id;
    }

    @Override
    public ByteBuf getEntry(long ledger, long entry) throws IOException, BookieException {
        // Underreporting the last entry is safe: recovery just starts reading earlier.
        if (entry == BookieProtocol.LAST_ADD_CONFIRMED) {
            return super.getEntry(ledger, entry);
        }
        // Check before the lookup, because the entry may be repaired between the lookup and the response.
        boolean isUnverified = unverified.contains(ledger);
        try {
            long location = repaired.contains(ledger)
                    ? getLedgerStorageList().get(0).getEntryLocationIndex().getLocation(ledger, entry)
                    : 0;
            return location == 0
                    ? super.getEntry(ledger, entry)
                    : Objects.requireNonNull(entryLogs).readEntry(ledger, entry, location);
        } catch (Bookie.NoEntryException e) {
            if (isUnverified) {
                throw new BookieException.DataUnknownException(e);
            }
            throw e;
        }
    }

    @Override
    public boolean isFenced(long ledger) throws IOException, BookieException {
        return (ledger < firstNewLedger && !openAtStartup.contains(ledger)) || super.isFenced(ledger);
    }

    @Override
    public void deleteLedger(long ledger) throws IOException {
        if (!mayDelete.getAsBoolean()) {
            throw new IOException("cannot delete ledger " + ledger + ": ZooKeeper metadata may be stale");
        }
        openAtStartup.remove(ledger);
        super.deleteLedger(ledger);
        lastEntries.remove(ledger);
        repaired.remove(ledger);
    }

    /** Stores an entry copied from another bookie. It replaces any corrupt copy at the next flush. */
    void repair(long ledger, ByteBuf entry) throws Exception {
        runMaintenance(() -> addEntry(entry));
        repaired.add(ledger);
    }

    /** Syncs all entries that were added before the call. */
    void sync() throws Exception {
        runMaintenance(() -> {
            flush();
            return true;
        });
    }

    /**
     * Runs disk I/O for a background thread, blocking shutdown until it completes. An interrupt during the I/O would
     * close files shared with the bookie.
     */
    synchronized <T> T runMaintenance(Callable<T> io) throws Exception {
        if (isMaintenanceStopped) {
            throw new InterruptedException("bookie is shutting down");
        }
        return io.call();
    }

    /** Disables maintenance I/O, so that background threads can be interrupted safely. */
    synchronized void stopMaintenance() {
        isMaintenanceStopped = true;
    }
}
