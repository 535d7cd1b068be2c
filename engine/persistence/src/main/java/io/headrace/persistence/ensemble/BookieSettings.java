/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookieSpace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage;
import org.apache.bookkeeper.conf.ServerConfiguration;

/**
 * BookKeeper's settings for a bookie with a heap and direct memory of some hundred megabytes, whose journal and entry logs
 * share a disk. Ledgers are written once, hardly ever read, and deleted within minutes. What is not set here has
 * BookKeeper's default.
 */
final class BookieSettings {
    /** Where the cluster's metadata is in ZooKeeper. */
    static final String LEDGERS_PATH = "/ledgers";

    private static final long MIB = 1L << 20;

    /** Size of an entry log: what is deleted as a whole when all its ledgers are. */
    private static final long ENTRY_LOG_BYTES = 128 * MIB;

    /**
     * Entries in memory, on their way to entry logs, take half the size of one: first in one half of that, and when it is full, in
     * the other, while the first is written. Then journal files from before are deleted. So this is about what a killed bookie
     * replays at its next start.
     */
    private static final int CACHES_PER_ENTRY_LOG = 2;

    /** The longest entries, of about a mebibyte, must fit in. */
    private static final long MIN_CACHE_MIB = 8;

    /** A small disk has room for at least so many entry logs. */
    private static final int ENTRY_LOGS_PER_DISK = 32;

    private static final int DISK_CHECK_MILLIS = 1_000;

    /** Entries read ahead from entry logs, for partitions that are recovered or that move old data to long-term storage. */
    private static final long READ_AHEAD_MIB = 16;

    /** Memory for RocksDB's blocks and changes. Each entry takes some dozen bytes in the index. */
    private static final long INDEX_MIB = 16;

    /** Entries on their way to the journal. When there are more, the bookie stops reading from its clients. */
    private static final long JOURNAL_QUEUE_MIB = 32;

    private BookieSettings() {}

    static ServerConfiguration of(BookieOptions options) throws IOException {
        ServerConfiguration conf = new ServerConfiguration();
        conf.setMetadataServiceUri("zk+hierarchical://" + options.zooKeeper().replace(',', ';') + LEDGERS_PATH);
        conf.setZkTimeout((int) options.timeout().toMillis());
        // Else a bookie whose registration meets a lost connection would sleep for that timeout, with its port open.
        conf.setZkRetryBackoffStartMs(100);
        conf.setZkRetryBackoffMaxMs(500);
        conf.setJournalDirName(options.journal().toString());
        conf.setLedgerDirNames(new String[] {options.ledgers().toString()});
        network(conf, options);
        journal(conf);
        long diskBytes = Files.getFileStore(options.directory()).getTotalSpace();
        storage(conf, Math.max(2 * MIB, Math.min(ENTRY_LOG_BYTES, diskBytes / ENTRY_LOGS_PER_DISK)));
        disk(conf, diskBytes);
        threads(conf);
        return conf;
    }

    private static void network(ServerConfiguration conf, BookieOptions options) throws IOException {
        if (!options.host().isAnyLocalAddress()) {
            // With an interface named, the bookie binds to its advertised address only instead of to all interfaces.
            conf.setListeningInterface(interfaceOf(options.host()));
        }
        conf.setAdvertisedAddress(options.advertised());
        conf.setAllowLoopback(true);
        conf.setAllowEphemeralPorts(true);
        conf.setBookiePort(options.port());
        conf.setHttpServerEnabled(false);
        options.certificate().ifPresent(certificate -> certificate.addTo(conf));
    }

    /** Name of the network interface that has an address; for loopback {@code lo} on Linux and {@code lo0} on macOS. */
    private static String interfaceOf(InetAddress host) throws IOException {
        NetworkInterface found = NetworkInterface.getByInetAddress(host);
        if (found == null) {
            throw new EnsembleException("this machine has no network interface with " + host.getHostAddress()
                    + ": set one up, or choose another address");
        }
        return found.getName();
    }

    private static void journal(ServerConfiguration conf) {
        // A lone entry is synced at once; under load, what arrives during one sync shares the next.
        conf.setJournalFlushWhenQueueEmpty(true);
        conf.setJournalMaxGroupWaitMSec(1);
        // Files from before the last checkpoint are of no use.
        conf.setMaxBackupJournals(0);
        conf.setProperty("journalMaxMemorySizeMb", JOURNAL_QUEUE_MIB);
        // Dropping journal pages from the page cache needs access to JDK internals that a plain launch does not give.
        conf.setJournalRemovePagesFromCache(false);
    }

    /**
     * DbLedgerStorage, because it writes entries to their logs, syncs these, and only then the index. BookKeeper's other
     * storages write the index at any time. If all bookies were killed at once, it could name entries that no log has, and their
     * ledger could not be recovered.
     */
    private static void storage(ServerConfiguration conf, long entryLogBytes) {
        conf.setLedgerStorageClass(GuardedLedgerStorage.class.getName());
        conf.setEntryLogSizeLimit(entryLogBytes);
        long cacheMib = Math.max(MIN_CACHE_MIB, entryLogBytes / CACHES_PER_ENTRY_LOG / MIB);
        conf.setMaxJournalSizeMB(cacheMib);
        conf.setProperty(DbLedgerStorage.WRITE_CACHE_MAX_SIZE_MB, cacheMib);
        conf.setProperty(DbLedgerStorage.READ_AHEAD_CACHE_MAX_SIZE_MB, READ_AHEAD_MIB);
        conf.setProperty("dbStorage_rocksDB_blockCacheSize", INDEX_MIB * MIB);
        conf.setProperty("dbStorage_rocksDB_writeBufferSizeMB", INDEX_MIB);
        conf.setProperty("dbStorage_rocksDB_logLevel", "warn");
        // By default an entry is read from disk in pieces of 512 bytes.
        conf.setReadBufferBytes(128 << 10);
        // Most entry logs have nothing but deleted ledgers after a minute, and are deleted as a whole.
        conf.setGcWaitTime(TimeUnit.MINUTES.toMillis(1));
        conf.setMinorCompactionInterval(TimeUnit.HOURS.toSeconds(1));
        conf.setMajorCompactionInterval(TimeUnit.HOURS.toSeconds(6));
        conf.setMajorCompactionThreshold(0.5);
        // ZooKeeper's list of ledgers may lack one that was created while it was read.
        conf.setVerifyMetadataOnGc(true);
    }

    /** The bookie takes limits as fractions of the disk, and a fixed fraction would waste much of a large one. */
    private static void disk(ServerConfiguration conf, long diskBytes) {
        long reserve = BookieSpace.reserveBytes(diskBytes);
        float reserved = (float) reserve / diskBytes;
        conf.setDiskCheckInterval(DISK_CHECK_MILLIS);
        conf.setDiskUsageThreshold(1 - reserved);
        // While writers may be paused, garbage collection runs continuously.
        conf.setDiskUsageWarnThreshold(1 - (float) BookieSpace.resumeBytes(diskBytes) / diskBytes);
        // From here on, a read-only bookie accepts entries again.
        conf.setDiskLowWaterMarkUsageThreshold(1 - 2 * reserved);
        conf.setIsForceGCAllowWhenNoSpace(true);
        // What a read-only bookie still writes: replayed and compacted entries, the index, and entries of recovered
        // ledgers.
        conf.setMinUsableSizeForEntryLogCreation(reserve / 2);
        conf.setMinUsableSizeForIndexFileCreation(reserve / 4);
        conf.setMinUsableSizeForHighPriorityWrites(reserve / 4);
    }

    /** Such bookies share a few processors with nodes. */
    private static void threads(ServerConfiguration conf) {
        conf.setServerNumIOThreads(1);
        conf.setNumAddWorkerThreads(1);
        conf.setNumReadWorkerThreads(1);
        conf.setNumHighPriorityWorkerThreads(1);
        conf.setNumLongPollWorkerThreads(1);
        // AutoRecoverySupervisor runs it instead.
        conf.setAutoRecoveryDaemonEnabled(false);
    }
}
