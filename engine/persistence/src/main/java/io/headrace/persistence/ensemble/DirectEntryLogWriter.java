/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.github.merlimat.slog.Logger;
import io.headrace.platform.DaemonThreads;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.bookkeeper.bookie.AbstractLogCompactor;
import org.apache.bookkeeper.bookie.EntryLogMetadata;
import org.apache.bookkeeper.bookie.LedgerDirsManager;
import org.apache.bookkeeper.bookie.storage.EntryLogScanner;
import org.apache.bookkeeper.bookie.storage.EntryLogger;
import org.apache.bookkeeper.bookie.storage.directentrylogger.DirectEntryLogger;
import org.apache.bookkeeper.bookie.storage.directentrylogger.EntryLogIdsImpl;
import org.apache.bookkeeper.common.util.nativeio.NativeIO;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;

/**
 * Writes entry logs with direct I/O, because most entries are deleted without being read. Their format is that of BookKeeper's
 * default logger with padding, so either one can continue in the other's directory. Thread-safe.
 *
 * <p>BookKeeper's direct reader is not used. Each thread would keep its files open after their deletion, and its scan
 * tolerates neither a torn entry nor a corrupt one.
 */
final class DirectEntryLogWriter extends DirectEntryLogger {
    /** BookKeeper divides its memory into this many write buffers, each of which must fit the largest entry. */
    private static final int WRITE_BUFFERS = 8;

    private static final int UNUSED_READ_BYTES = 4096;
    private static final int ID_BYTES = 2 * Long.BYTES;

    private final File directory;
    private final EntryLogger buffered;
    private final ByteBufAllocator allocator;
    private final int maxEntryBytes;
    private final Threads threads;

    private record Threads(ExecutorService writer, ExecutorService flusher) {}

    /** @param buffered the default logger of the same directory, which scans and deletes the completed logs */
    DirectEntryLogWriter(
            ServerConfiguration conf,
            LedgerDirsManager directories,
            NativeIO io,
            EntryLogger buffered,
            ByteBufAllocator allocator)
            throws IOException {
        this(
                conf,
                directories,
                io,
                buffered,
                allocator,
                new Threads(
                        Executors.newSingleThreadExecutor(DaemonThreads.factory("entry-log-writer")),
                        Executors.newSingleThreadExecutor(DaemonThreads.factory("entry-log-flusher"))));
    }

    private DirectEntryLogWriter(
            ServerConfiguration conf,
            LedgerDirsManager directories,
            NativeIO io,
            EntryLogger buffered,
            ByteBufAllocator allocator,
            Threads threads)
            throws IOException {
        super(
                directories.getAllLedgerDirs().get(0),
                new EntryLogIdsImpl(directories, Logger.get(EntryLogIdsImpl.class)),
                io,
                allocator,
                threads.writer(),
                threads.flusher(),
                conf.getEntryLogSizeLimit(),
                conf.getNettyMaxFrameSizeBytes(),
                (long) WRITE_BUFFERS * conf.getNettyMaxFrameSizeBytes(),
                UNUSED_READ_BYTES,
                UNUSED_READ_BYTES,
                /* numReadThreads= */ 1,
                /* maxFdCacheTimeSeconds= */ 0,
                Logger.get(DirectEntryLogger.class),
                NullStatsLogger.INSTANCE);
        this.directory = directories.getAllLedgerDirs().get(0);
        this.buffered = buffered;
        this.allocator = allocator;
        this.maxEntryBytes = conf.getNettyMaxFrameSizeBytes();
        this.threads = threads;
    }

    @Override
    public ByteBuf readEntry(long ledger, long entry, long location) throws IOException {
        ByteBuf found = readEntry(location);
        if (found.getLong(0) != ledger || found.getLong(Long.BYTES) != entry) {
            found.release();
            throw corrupt(location, "is not entry " + entry + " of ledger " + ledger);
        }
        return found;
    }

    /** The default logger cannot read here, because it assumes that the logs of other writers do not grow. */
    @Override
    public ByteBuf readEntry(long location) throws IOException {
        long offset = Integer.toUnsignedLong((int) location);
        try (FileChannel log = FileChannel.open(fileOf(location).toPath())) {
            ByteBuf prefix = read(log, offset - Integer.BYTES, Integer.BYTES);
            int length = prefix.readInt();
            prefix.release();
            if (length < ID_BYTES || length > maxEntryBytes) {
                throw corrupt(location, "has the length " + length);
            }
            return read(log, offset, length);
        }
    }

    private ByteBuf read(FileChannel log, long offset, int length) throws IOException {
        ByteBuf bytes = allocator.directBuffer(length, length);
        try {
            while (bytes.isWritable()) {
                if (bytes.writeBytes(log, offset + bytes.writerIndex(), bytes.writableBytes()) < 0) {
                    throw new EOFException("an entry log in " + directory + " ends before offset " + (offset + length));
                }
            }
            return bytes.retain();
        } finally {
            bytes.release();
        }
    }

    private File fileOf(long location) {
        return logFile(directory, (int) (location >>> Integer.SIZE));
    }

    private IOException corrupt(long location, String problem) {
        return new IOException("the entry at offset " + (int) location + " of " + fileOf(location) + " " + problem);
    }

    @Override
    public void scanEntryLog(long log, EntryLogScanner scanner) throws IOException {
        buffered.scanEntryLog(log, scanner);
    }

    @Override
    public EntryLogMetadata getEntryLogMetadata(long log, AbstractLogCompactor.Throttler throttler) throws IOException {
        return buffered.getEntryLogMetadata(log, throttler);
    }

    @Override
    public boolean removeEntryLog(long log) {
        return buffered.removeEntryLog(log);
    }

    @Override
    public void close() throws IOException {
        try (buffered) {
            super.close();
        } finally {
            threads.writer().shutdown();
            threads.flusher().shutdown();
        }
    }
}
