/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.LedgerDirsManager;
import org.apache.bookkeeper.bookie.storage.EntryLogger;
import org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage;
import org.apache.bookkeeper.bookie.storage.ldb.SingleDirectoryDbLedgerStorage;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.checksum.DigestManager;
import org.apache.bookkeeper.stats.StatsLogger;
import org.jspecify.annotations.Nullable;

/**
 * Ledger storage that does not assume that the disk still has everything written before the bookie started. BookKeeper
 * instantiates it by name.
 *
 * <ul>
 *   <li>Until a ledger is verified, a missing entry is reported as "unknown" instead of "no such entry", which would end
 *       ledger recovery. BookKeeper's limbo state does the same, but never ends if all replicas of a ledger are in it.
 *   <li>A ledger that was closed, deleted or in recovery at startup is fenced, whether or not the disk says so.
 *   <li>Garbage collection deletes a ledger only after a check that ZooKeeper has not been rolled back.
 * </ul>
 */
public final class GuardedLedgerStorage extends DbLedgerStorage {
    private final Set<Long> unverified = ConcurrentHashMap.newKeySet();
    private final Set<Long> openAtStartup = ConcurrentHashMap.newKeySet();
    private final Map<Long, Long> lastEntries = new ConcurrentHashMap<>();

    /** Ledgers for which the read cache may still hold corrupt copies of repaired entries. */
    private final Set<Long> repaired = ConcurrentHashMap.newKeySet();

    private volatile long firstNewLedger;
    private volatile BooleanSupplier mayDelete = () -> false;
    private volatile boolean isReplayed;
    private volatile @Nullable EntryLogger entryLogs;
    private boolean isMaintenanceStopped;

    /**
     * Applies the metadata that was read at startup. Must be called before the bookie starts.
     *
     * @param nextLedger the next ledger id, read before {@code ledgers}
     */
    void guard(BookieId self, long nextLedger, List<LedgerMetadata> ledgers, BooleanSupplier deletionCheck)
            throws IOException, GeneralSecurityException {
        firstNewLedger = nextLedger;
        mayDelete = deletionCheck;
        for (LedgerMetadata ledger : ledgers) {
            if (ledger.getState() == LedgerMetadata.State.OPEN) {
                openAtStartup.add(ledger.getLedgerId());
            }
            if (ledger.getAllEnsembles().values().stream().anyMatch(ensemble -> ensemble.contains(self))) {
                unverified.add(ledger.getLedgerId());
                setMasterKey(ledger.getLedgerId(), DigestManager.generateMasterKey(ledger.getPassword()));
            }
        }
    }

    /** A live view of the ledgers that may lack acknowledged entries. */
    Set<Long> unverified() {
        return unverified;
    }

    /** A live view of the highest entry id that was added to each ledger. */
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
        entryLogs = entryLogger;
        return super.newSingleDirectoryDbLedgerStorage(
                conf, ledgers, ledgerDirs, indexDirs, entryLogger, stats, writeCache, readCache, batchSize, batchBytes);
    }

    @Override
    public void start() {
        isReplayed = true;
        super.start();
    }

    @Override
    public long addEntry(ByteBuf entry) throws IOException, BookieException {
        long ledger = entry.getLong(entry.readerIndex());
        long id = super.addEntry(entry);
        // The last entry of a replayed journal may be torn, so replayed entries count only once they are verified.
        if (isReplayed) {
            lastEntries.merge(ledger, id, Math::max);
        }
        return id;
    }

    @Override
    public ByteBuf getEntry(long ledger, long entry) throws IOException, BookieException {
        // A last entry that is too low is safe: recovery merely starts to read earlier.
        if (entry == BookieProtocol.LAST_ADD_CONFIRMED) {
            return super.getEntry(ledger, entry);
        }
        // Read first, because the entry may be repaired between the lookup and the response.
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
            throw new IOException("ledger " + ledger + " is kept, because ZooKeeper's data may be out of date");
        }
        openAtStartup.remove(ledger);
        super.deleteLedger(ledger);
        lastEntries.remove(ledger);
        repaired.remove(ledger);
    }

    /** Stores an entry that was copied from another bookie. It replaces a corrupt one at the next flush. */
    void repair(long ledger, ByteBuf entry) throws Exception {
        maintain(() -> addEntry(entry));
        repaired.add(ledger);
    }

    /** Syncs all entries that were added before the call. */
    void sync() throws Exception {
        maintain(() -> {
            flush();
            return true;
        });
    }

    /** Runs disk I/O of a background thread. An interrupt during the I/O would close files that the bookie shares. */
    synchronized <T> T maintain(Callable<T> io) throws Exception {
        if (isMaintenanceStopped) {
            throw new InterruptedException("the bookie is shutting down");
        }
        return io.call();
    }

    /** After this call, background threads can be interrupted safely. */
    synchronized void stopMaintenance() {
        isMaintenanceStopped = true;
    }
}
