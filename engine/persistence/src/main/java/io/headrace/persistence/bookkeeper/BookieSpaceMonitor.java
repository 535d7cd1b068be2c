/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookieInfoReader;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.GetBookieInfoRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls free disk space on the bookies, so that writers can be paused before the bookies become read-only. Reclaiming
 * space itself requires free space: moving data to long-term storage, deleting streams and opening partitions all write
 * to the log. Thread-safe and non-blocking.
 */
public final class BookieSpaceMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(BookieSpaceMonitor.class);

    /** Large enough to replay the journal, and larger than the amount a bookie writes between two disk checks. */
    private static final long MAX_RESERVE_BYTES = 512L << 20;

    private static final int RESERVES_PER_DISK = 8;
    private static final int PAUSE_RESERVES = 3;
    private static final long MIN_POLL_MILLIS = 100;
    private static final long MAX_POLL_MILLIS = 5_000;

    /** Assumed peak write rate, used to schedule the next poll before a bookie can reach the limit. */
    private static final long BYTES_PER_MILLI = 2L << 20;

    private static final long TOTAL_AND_FREE =
            GetBookieInfoRequest.Flags.TOTAL_DISK_CAPACITY_VALUE | GetBookieInfoRequest.Flags.FREE_DISK_SPACE_VALUE;

    private final BookKeeper client;
    private final int ensembleSize;
    private final Map<BookieId, Disk> disks = new ConcurrentHashMap<>();
    private volatile Set<BookieId> writable = Set.of();
    private volatile Set<BookieId> readOnly = Set.of();
    private volatile boolean isLowOnSpace;

    private static final class Disk {
        volatile long freeBytes = -1;
        volatile boolean isLow;
        volatile boolean isPolling;
        volatile long dueNanos = System.nanoTime();
    }

    BookieSpaceMonitor(BookKeeper client, int ensembleSize) {
        this.client = client;
        this.ensembleSize = ensembleSize;
    }

    /** Returns the free space, in bytes, below which a bookie with the given disk size becomes read-only. */
    public static long reserveBytes(long diskBytes) {
        return Math.min(MAX_RESERVE_BYTES, diskBytes / RESERVES_PER_DISK);
    }

    /** Returns the free space, in bytes, at which paused writers resume. */
    public static long resumeBytes(long diskBytes) {
        return PAUSE_RESERVES * reserveBytes(diskBytes) + reserveBytes(diskBytes) / 4;
    }

    /** Returns whether writers must pause because too few bookies have enough space to form an ensemble. */
    public boolean isLowOnSpace() {
        return isLowOnSpace;
    }

    /** Returns the free bytes on each running bookie that has responded, keyed by bookie ID. */
    public Map<String, Long> freeBytes() {
        Map<String, Long> free = new TreeMap<>();
        disks.forEach((bookie, disk) -> free.put(bookie.toString(), disk.freeBytes));
        free.values().removeIf(bytes -> bytes < 0);
        return free;
    }

    void start(ScheduledExecutorService timer) {
        RegistrationClient registrations = client.getMetadataClientDriver().getRegistrationClient();
        var unusedWritable = registrations.watchWritableBookies(bookies -> writable = Set.copyOf(bookies.getValue()));
        var unusedReadOnly = registrations.watchReadOnlyBookies(bookies -> readOnly = Set.copyOf(bookies.getValue()));
        var unused = timer.scheduleWithFixedDelay(this::poll, 0, MIN_POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void poll() {
        Set<BookieId> running = new HashSet<>(writable);
        running.addAll(readOnly);
        disks.keySet().retainAll(running);
        for (BookieId bookie : running) {
            Disk disk = disks.computeIfAbsent(bookie, key -> new Disk());
            if (!disk.isPolling && System.nanoTime() - disk.dueNanos >= 0) {
                disk.isPolling = true;
                client.getClientCtx()
                        .getBookieClient()
                        .getBookieInfo(
                                bookie, TOTAL_AND_FREE, (rc, info, context) -> onPollResponse(disk, rc, info), null);
            }
        }
        update();
    }

    private void onPollResponse(Disk disk, int code, BookieInfoReader.BookieInfo info) {
        long waitMillis = MAX_POLL_MILLIS;
        if (code == BKException.Code.OK) {
            long total = info.getTotalDiskSpace();
            long headroom =
                    info.getFreeDiskSpace() - (disk.isLow ? resumeBytes(total) : PAUSE_RESERVES * reserveBytes(total));
            disk.freeBytes = info.getFreeDiskSpace();
            disk.isLow = headroom < 0;
            waitMillis = Math.min(MAX_POLL_MILLIS, headroom / BYTES_PER_MILLI);
            update();
        }
        disk.dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        disk.isPolling = false;
    }

    private synchronized void update() {
        long low = disks.values().stream().filter(disk -> disk.isLow).count();
        boolean wasLowOnSpace = isLowOnSpace;
        isLowOnSpace = low > 0 && disks.size() - low < ensembleSize;
        if (isLowOnSpace && !wasLowOnSpace) {
            LOG.warn("Pausing writers because bookies are low on disk space; free bytes: {}", freeBytes());
        } else if (wasLowOnSpace && !isLowOnSpace) {
            LOG.info("Resuming writers that were paused for low bookie disk space");
        }
    }
}
