/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.engine.partition.Frame;
import io.headrace.persistence.bookkeeper.BookieSpaceMonitor;
import io.headrace.persistence.bookkeeper.patch.BookieMetadataDriver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage;
import org.apache.bookkeeper.conf.ServerConfiguration;

/**
 * Builds the BookKeeper configuration for a bookie with a single disk for the journal and entry logs. Thread pools and
 * caches follow its {@link BookieResources}. Ledgers are written once, rarely read, and deleted within minutes. All other
 * settings keep BookKeeper's defaults.
 */
final class BookieSettings {
    /** The ZooKeeper root path of the BookKeeper metadata. */
    static final String LEDGERS_PATH = "/ledgers";

    private static final long MIB = 1L << 20;

    /** Entry log size. An entry log is deleted once all of its ledgers have been deleted. */
    private static final long ENTRY_LOG_BYTES = 128 * MIB;

    /** On a small disk, entry logs are sized so that at least this many fit. */
    private static final int ENTRY_LOGS_PER_DISK = 32;

    /** Fits the largest frame with its headers. The entry log's write buffers have this size. */
    static final int MAX_REQUEST_BYTES = Frame.MAX_BYTES + (64 << 10);

    private static final int DISK_CHECK_MILLIS = 1_000;

    /** Size of the RocksDB block cache and of its write buffer. The index uses a few dozen bytes per entry. */
    private static final long INDEX_MIB = 16;

    /** Journal queue limit. When it is exceeded, the bookie stops reading from its clients. */
    private static final long JOURNAL_QUEUE_MIB = 32;

    /** The default of 64 KiB would split a frame into 16 system calls, in both the journal and the entry log. */
    private static final int WRITE_BUFFER_KIB = 512;

    private BookieSettings() {}

    static ServerConfiguration of(BookieOptions options, BookieResources resources) throws IOException {
        BookieMetadataDriver.register();
        ServerConfiguration conf = new ServerConfiguration();
        conf.setMetadataServiceUri("zk+hierarchical://" + options.zooKeeper().replace(',', ';') + LEDGERS_PATH);
        conf.setZkTimeout((int) options.timeout().toMillis());
        conf.setJournalDirName(options.journal().toString());
        conf.setLedgerDirNames(new String[] {options.ledgers().toString()});
        configureNetwork(conf, options);
        configureJournal(conf);
        configureStorage(conf, resources);
        configureDiskThresholds(conf, resources.diskBytes());
        configureThreads(conf, resources.threads());
        return conf;
    }

    private static void configureNetwork(ServerConfiguration conf, BookieOptions options) throws IOException {
        if (!options.host().isAnyLocalAddress()) {
            // Setting an interface makes the bookie bind only to its advertised address instead of all interfaces.
            conf.setListeningInterface(interfaceOf(options.host()));
        }
        conf.setAdvertisedAddress(options.advertised());
        conf.setAllowLoopback(true);
        conf.setAllowEphemeralPorts(true);
        conf.setNettyMaxFrameSizeBytes(MAX_REQUEST_BYTES);
        conf.setBookiePort(options.port());
        conf.setHttpServerEnabled(false);
        options.certificate().ifPresent(certificate -> certificate.applyTo(conf));
    }

    /**
     * Returns the name of the network interface with the given address. For loopback, this is {@code lo} on Linux and
     * {@code lo0} on macOS.
     */
    private static String interfaceOf(InetAddress host) throws IOException {
        NetworkInterface found = NetworkInterface.getByInetAddress(host);
        if (found == null) {
            throw new EnsembleException("no network interface has the address " + host.getHostAddress()
                    + "; configure one or use a different address");
        }
        return found.getName();
    }

    private static void configureJournal(ServerConfiguration conf) {
        // A single entry is synced immediately. Under load, entries that arrive during a sync are grouped into the next
        // one.
        conf.setJournalFlushWhenQueueEmpty(true);
        conf.setJournalMaxGroupWaitMSec(1);
        // Journal files older than the last checkpoint are not needed.
        conf.setMaxBackupJournals(0);
        conf.setJournalWriteBufferSizeKB(WRITE_BUFFER_KIB);
        conf.setProperty("journalMaxMemorySizeMb", JOURNAL_QUEUE_MIB);
        // Evicting journal pages from the page cache requires JDK internals that are not accessible by default.
        conf.setJournalRemovePagesFromCache(false);
    }

    /**
     * Configures DbLedgerStorage, which syncs the entry logs before writing the index. BookKeeper's other storage
     * implementations may write the index at any time. If all bookies were killed simultaneously, the index could then
     * reference entries that are in no entry log, making the ledger unrecoverable.
     */
    private static void configureStorage(ServerConfiguration conf, BookieResources resources) {
        conf.setLedgerStorageClass(GuardedLedgerStorage.class.getName());
        conf.setEntryLogSizeLimit(
                Math.max(2 * MIB, Math.min(ENTRY_LOG_BYTES, resources.diskBytes() / ENTRY_LOGS_PER_DISK)));
        long cacheMib = resources.writeCacheMib();
        conf.setMaxJournalSizeMB(cacheMib);
        conf.setProperty(DbLedgerStorage.WRITE_CACHE_MAX_SIZE_MB, cacheMib);
        conf.setProperty(DbLedgerStorage.READ_AHEAD_CACHE_MAX_SIZE_MB, resources.readAheadMib());
        conf.setProperty("dbStorage_rocksDB_blockCacheSize", INDEX_MIB * MIB);
        conf.setProperty("dbStorage_rocksDB_writeBufferSizeMB", INDEX_MIB);
        conf.setProperty("dbStorage_rocksDB_logLevel", "warn");
        // The default read buffer is only 512 bytes.
        conf.setReadBufferBytes(128 << 10);
        conf.setWriteBufferBytes(WRITE_BUFFER_KIB << 10);
        // After a minute, most entry logs contain only deleted ledgers and can be removed without compaction.
        conf.setGcWaitTime(TimeUnit.MINUTES.toMillis(1));
        conf.setMinorCompactionInterval(TimeUnit.HOURS.toSeconds(1));
        conf.setMajorCompactionInterval(TimeUnit.HOURS.toSeconds(6));
        conf.setMajorCompactionThreshold(0.5);
        // The ledger listing from ZooKeeper may miss a concurrently created ledger.
        conf.setVerifyMetadataOnGc(true);
    }

    /**
     * Derives the disk thresholds from the disk size. BookKeeper expects fractions, and a fixed fraction would waste
     * space on a large disk.
     */
    private static void configureDiskThresholds(ServerConfiguration conf, long diskBytes) {
        long reserve = BookieSpaceMonitor.reserveBytes(diskBytes);
        float reserved = (float) reserve / diskBytes;
        conf.setDiskCheckInterval(DISK_CHECK_MILLIS);
        conf.setDiskUsageThreshold(1 - reserved);
        // Run garbage collection continuously whenever usage is high enough for writers to be paused.
        conf.setDiskUsageWarnThreshold(1 - (float) BookieSpaceMonitor.resumeBytes(diskBytes) / diskBytes);
        // Below this threshold, a read-only bookie becomes writable again.
        conf.setDiskLowWaterMarkUsageThreshold(1 - 2 * reserved);
        conf.setIsForceGCAllowWhenNoSpace(true);
        // A read-only bookie still writes replayed and compacted entries, the index, and entries from ledger recovery.
        conf.setMinUsableSizeForEntryLogCreation(reserve / 2);
        conf.setMinUsableSizeForIndexFileCreation(reserve / 4);
        conf.setMinUsableSizeForHighPriorityWrites(reserve / 4);
    }

    private static void configureThreads(ServerConfiguration conf, int threads) {
        conf.setServerNumIOThreads(threads);
        // The I/O threads add entries themselves, as AddRequestDecoder requires. That saves a thread switch per entry,
        // and a slow disk pauses reading instead of filling a queue that has no limit in bytes.
        conf.setNumAddWorkerThreads(0);
        conf.setNumReadWorkerThreads(threads);
        conf.setNumHighPriorityWorkerThreads(threads);
        conf.setNumLongPollWorkerThreads(1);
        // AutoRecoverySupervisor runs it instead.
        conf.setAutoRecoveryDaemonEnabled(false);
    }
}
