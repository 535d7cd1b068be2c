/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.persistence.journal.JournalDirectory.JournalChannel;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the frames of all partitions to a sequence of files. One thread adds and writes frames, while another may run
 * a {@link Sync} concurrently. No writes are allowed after a failure, because the OS reports a failed sync only once
 * and then marks the lost pages as clean.
 *
 * <p>Blocks are preallocated, either by reusing a file or by zero-filling ahead of the write position. A sync then
 * needs no file system metadata update and takes half the time. Large writes extend the file directly, because the
 * metadata update is cheaper than zero-filling. Writes are padded to whole pages, so that the OS does not have to read
 * back pages evicted from the page cache.
 */
final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    /** Maximum frames per write. The OS limits a gathering write to about a thousand buffers. */
    static final int MAX_FRAMES = 256;

    private static final int PAGE_BYTES = 4_096;
    private static final int PREALLOCATION_BYTES = 1 << 20;

    /** Zero-filling writes every byte twice, so it stops when a write, or the recent average, has this size. */
    private static final int LARGE_WRITE_BYTES = 8 << 10;

    private static final int AVERAGED_WRITES = 64;

    private final JournalDirectory directory;
    private final JournalFormat format;
    private final long fileBytes;

    /** All files that contain frames, keyed by file number. The background thread removes obsolete files. */
    private final ConcurrentSkipListMap<Long, JournalFile> files = new ConcurrentSkipListMap<>();

    /** Names of the files available for reuse. */
    private final ConcurrentLinkedQueue<String> spares = new ConcurrentLinkedQueue<>();

    private final ByteBuffer headers = ByteBuffer.allocateDirect(MAX_FRAMES * EntryHeader.MAX_BYTES);
    private final ByteBuffer zeros = ByteBuffer.allocateDirect(64 << 10);

    // State of the current file.
    private @Nullable JournalFile file;
    private final List<PartitionFrameRun> runs = new ArrayList<>();

    /** Each partition's latest run in the current file. */
    private final Map<FrameIndex, FrameRun> newestRuns = new HashMap<>();

    private long size;
    private long synced;
    private long end;

    /** Frames that have been written but not yet synced. */
    private final Deque<PendingFrame> unsynced = new ArrayDeque<>();

    // Frames added since the last write.
    private final List<PendingFrame> added = new ArrayList<>();
    private final List<ByteBuffer> buffers = new ArrayList<>();
    private long addedEnd;

    // State of the previous file.
    private long lastFile;
    private long lastEnd;

    /** The highest file number used so far. */
    private long newest;

    /** Exponential moving average of the write size. */
    private long averageWriteBytes;

    private volatile boolean reusesFiles = true;

    private record PendingFrame(String partition, FrameIndex index, long frame, long position, int length) {}

    /**
     * Creates a journal that continues after the existing files.
     *
     * @param existingFiles the completed files, oldest first
     * @param end the end offset of the last completed file
     * @param number the highest file number used so far, or 0 for a new journal
     */
    Journal(
            JournalDirectory directory,
            JournalFormat format,
            long fileBytes,
            Collection<JournalFile> existingFiles,
            long end,
            long number,
            Collection<String> spares) {
        this.directory = directory;
        this.format = format;
        this.fileBytes = fileBytes;
        existingFiles.forEach(journalFile -> files.put(journalFile.number(), journalFile));
        this.lastFile = existingFiles.isEmpty() ? 0 : files.lastKey();
        this.lastEnd = end;
        this.newest = number;
        this.spares.addAll(spares);
    }

    ConcurrentSkipListMap<Long, JournalFile> files() {
        return files;
    }

    ConcurrentLinkedQueue<String> spares() {
        return spares;
    }

    /** Returns the file rollover size in bytes. */
    long fileBytes() {
        return fileBytes;
    }

    /** Returns the number of the newest file. */
    long newestFile() {
        return newest;
    }

    /** Returns whether new files are made from spares, which contain old data. Thread-safe. */
    boolean reusesFiles() {
        return reusesFiles;
    }

    void setReusesFiles(boolean value) {
        reusesFiles = value;
    }

    /**
     * Returns whether a file of the given size is worth reusing. An oversized file from a previous, larger budget would
     * be only partly filled, appear mostly obsolete, and be copied needlessly.
     */
    boolean fitsSpare(long bytes) {
        return bytes <= fileBytes / 4 * 5;
    }

    /**
     * Returns whether a header belongs to an earlier file of this journal. The stale entries of any other file could be
     * mistaken for new ones. Thread-safe.
     */
    boolean hasReleased(FileHeader header) {
        return header.journal() == format.identity()
                && files.higherKey(header.file()) != null
                && files.floorKey(header.file()) == null;
    }

    /** Returns whether all added frames have been synced. */
    boolean isDurable() {
        return added.isEmpty() && unsynced.isEmpty();
    }

    /** Returns whether a frame of the given length can be added now. Always true if all previous frames are durable. */
    boolean hasCapacity(int length) {
        return isDurable() || (added.size() < MAX_FRAMES && addedEnd + EntryHeader.MAX_BYTES + length <= fileBytes);
    }

    /**
     * Adds a frame to the next {@link #write}. The caller must check {@link #hasCapacity} first.
     *
     * @param frame the frame number, which must follow the partition's last frame unless this is a copy
     * @param bytes the frame content, which must not be modified until it has been written
     */
    void add(String partition, FrameIndex index, long epoch, long frame, ByteBuf bytes) throws IOException {
        int length = bytes.readableBytes();
        if (added.isEmpty()) {
            headers.clear();
            buffers.clear();
            if (file != null && end + EntryHeader.MAX_BYTES + length > fileBytes) {
                completeFile(file);
            }
            if (file == null) {
                startFile();
            }
            addedEnd = end;
        }
        JournalFile current = currentFile();
        long position = addedEnd;
        ByteBuffer payload = bytes.nioBuffer();
        headers.limit(headers.capacity());
        EntryHeader.encode(headers, current.tag(), synced, epoch, frame, partition, payload);
        buffers.add(headers.slice());
        headers.position(headers.limit());
        buffers.add(payload);
        long next = position + EntryHeader.bytes(partition) + length;
        addedEnd = JournalFile.roundUp(next, JournalFile.SECTOR_BYTES);
        buffers.add(zeros((int) (addedEnd - next)));
        added.add(new PendingFrame(partition, index, frame, position, length));
    }

    /** Writes and syncs the added frames, making all frames durable and readable. */
    void commit() throws IOException {
        write();
        if (!unsynced.isEmpty()) {
            Sync sync = nextSync();
            sync.run();
            onSynced(sync);
        }
    }

    /** Writes the added frames without syncing them. */
    void write() throws IOException {
        if (added.isEmpty()) {
            return;
        }
        JournalChannel channel = currentFile().channel();
        long page = JournalFile.roundUp(addedEnd, PAGE_BYTES);
        averageWriteBytes += (addedEnd - end - averageWriteBytes) / AVERAGED_WRITES;
        if (Math.max(addedEnd - end, averageWriteBytes) < LARGE_WRITE_BYTES) {
            preallocate(channel, page);
        }
        buffers.add(zeros((int) (page - addedEnd)));
        channel.write(buffers.toArray(ByteBuffer[]::new), end);
        size = Math.max(size, page);
        end = addedEnd;
        unsynced.addAll(added);
        added.clear();
    }

    /** Returns the number of bytes written but not yet synced. */
    long unsyncedBytes() {
        return unsynced.isEmpty() ? 0 : end - unsynced.getFirst().position();
    }

    /**
     * Syncs a file up to an offset. May run on any thread, but syncs must not overlap, because only one of them would
     * observe a failure.
     */
    record Sync(JournalChannel channel, long end) {
        void run() throws IOException {
            channel.sync();
        }
    }

    /** Returns a sync that covers all frames written so far. */
    Sync nextSync() {
        return new Sync(currentFile().channel(), end);
    }

    /** Makes the frames covered by a successful sync readable. Frames written during the sync require another one. */
    void onSynced(Sync sync) {
        synced = sync.end();
        while (!unsynced.isEmpty() && unsynced.getFirst().position() < synced) {
            index(unsynced.removeFirst());
        }
    }

    private void index(PendingFrame frame) {
        FrameRun lastRun = newestRuns.get(frame.index());
        if (lastRun != null && lastRun.end() == frame.frame()) {
            lastRun.add(frame.position(), frame.length());
        } else {
            FrameRun run = new FrameRun(currentFile(), frame.frame());
            run.add(frame.position(), frame.length());
            runs.add(new PartitionFrameRun(frame.partition(), run));
            newestRuns.put(frame.index(), run);
            frame.index().add(run);
        }
    }

    private JournalFile currentFile() {
        if (file == null) {
            throw new IllegalStateException("no journal file is open");
        }
        return file;
    }

    private ByteBuffer zeros(int length) {
        return zeros.slice(0, length);
    }

    /** Starts the next file. Its header is synced together with the first frames. */
    private void startFile() throws IOException {
        long number = ++newest;
        String name = JournalFile.name(number);
        String spare = reusesFiles ? takeSpare() : null;
        if (spare == null) {
            spare = JournalFile.spareName(number);
            directory.open(spare).close();
        }
        directory.rename(spare, name);
        JournalChannel channel = directory.open(name);
        size = channel.size();
        ByteBuffer header = ByteBuffer.allocateDirect(JournalFile.SECTOR_BYTES);
        new FileHeader(format.identity(), number, lastFile, lastEnd).encode(header);
        channel.write(new ByteBuffer[] {header.clear()}, 0);
        JournalFile newFile = new JournalFile(directory.toString(), format, number, channel);
        files.put(number, newFile);
        file = newFile;
        end = JournalFile.SECTOR_BYTES;
        size = Math.max(size, end);
        synced = 0;
    }

    /** Returns a spare that may be overwritten. A crash can leave spares that long-term storage still uses. */
    private @Nullable String takeSpare() throws IOException {
        String spare = spares.poll();
        while (spare != null && directory.isShared(spare)) {
            directory.delete(spare);
            spare = spares.poll();
        }
        return spare;
    }

    /** Completes the current file and durably starts an empty one. Requires {@link #isDurable}. */
    void roll() throws IOException {
        if (file != null) {
            completeFile(file);
        }
        startFile();
        Sync sync = nextSync();
        sync.run();
        onSynced(sync);
    }

    /** Preallocates blocks up to the given position. */
    private void preallocate(JournalChannel channel, long to) throws IOException {
        if (to > size) {
            long filled = Math.max(to, Math.min(fileBytes, JournalFile.roundUp(to, PREALLOCATION_BYTES)));
            while (size < filled) {
                ByteBuffer next = zeros((int) Math.min(zeros.capacity(), filled - size));
                int length = next.remaining();
                channel.write(new ByteBuffer[] {next}, size);
                size += length;
            }
        }
    }

    /** Completes a file by appending its index. No sync is needed: if the index is lost, recovery scans the file. */
    private void completeFile(JournalFile last) throws IOException {
        FileIndex.write(last, end, runs);
        lastFile = last.number();
        lastEnd = end;
        runs.clear();
        newestRuns.clear();
        file = null;
        last.markComplete();
    }

    /** Closes all files. */
    void close() {
        for (JournalFile journalFile : files.values()) {
            try {
                journalFile.channel().close();
            } catch (IOException e) {
                LOG.debug("Failed to close {}; acknowledged data is not affected", journalFile, e);
            }
        }
    }
}
