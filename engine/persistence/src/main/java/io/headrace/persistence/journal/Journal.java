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
 * Writes frames of all partitions into one file after the other. One thread adds frames and writes them; another one
 * may run a {@link Sync} meanwhile. After a failure nothing may be written any more, because the system reports a failed sync only
 * once, and afterwards takes the lost pages for written.
 *
 * <p>Blocks are allocated before they are written: they are left from a former use, or filled with zeros a little ahead. So a
 * sync need not update the file system's metadata, and takes half the time. Large writes extend the file themselves: there the
 * metadata cost less than the zeros. Whole pages are written, so that the system need not read back a page that has left its
 * page cache.
 */
final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    /** Frames that are written together at most: the system takes about a thousand buffers at once. */
    static final int MAX_FRAMES = 256;

    private static final int PAGE_BYTES = 4_096;
    private static final int AHEAD_BYTES = 1 << 20;

    /** Writes of this size and more do not need allocated blocks. */
    private static final int LARGE_BYTES = 256 << 10;

    private final JournalDirectory directory;
    private final JournalFormat format;
    private final long fileBytes;

    /** All files with frames, by their numbers. A background thread removes those that are not needed. */
    private final ConcurrentSkipListMap<Long, JournalFile> files = new ConcurrentSkipListMap<>();

    /** Names of files to write over. */
    private final ConcurrentLinkedQueue<String> spares = new ConcurrentLinkedQueue<>();

    private final ByteBuffer headers = ByteBuffer.allocateDirect(MAX_FRAMES * EntryHeader.MAX_BYTES);
    private final ByteBuffer zeros = ByteBuffer.allocateDirect(64 << 10);

    // The file that is being written.
    private @Nullable JournalFile file;
    private final List<NamedRun> runs = new ArrayList<>();

    /** The newest run of each partition in this file. */
    private final Map<FrameIndex, FrameRun> newestRuns = new HashMap<>();

    private long size;
    private long synced;
    private long end;

    /** The frames that have been written, but not synced. */
    private final Deque<Added> unsynced = new ArrayDeque<>();

    // The frames that have been added since the last write.
    private final List<Added> added = new ArrayList<>();
    private final List<ByteBuffer> buffers = new ArrayList<>();
    private long addedEnd;

    // The file before.
    private long lastFile;
    private long lastEnd;

    /** Number of the newest file that has ever been begun. */
    private long newest;

    private record Added(String partition, FrameIndex index, long frame, long position, int length) {}

    /**
     * Begins behind what was there before.
     *
     * @param before the complete files, oldest first
     * @param end byte at which the last of them ends
     * @param number of the newest file that has ever been begun; 0 if none was
     */
    Journal(
            JournalDirectory directory,
            JournalFormat format,
            long fileBytes,
            Collection<JournalFile> before,
            long end,
            long number,
            Collection<String> spares) {
        this.directory = directory;
        this.format = format;
        this.fileBytes = fileBytes;
        before.forEach(each -> files.put(each.number(), each));
        this.lastFile = before.isEmpty() ? 0 : files.lastKey();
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

    /** Size at which a file ends. */
    long fileBytes() {
        return fileBytes;
    }

    /** Number of the newest file. */
    long newestFile() {
        return newest;
    }

    /** Whether a frame of this length can be added now. It always can when all frames before it are durable. */
    boolean hasRoom(int length) {
        return (added.isEmpty() && unsynced.isEmpty())
                || (added.size() < MAX_FRAMES && addedEnd + EntryHeader.MAX_BYTES + length <= fileBytes);
    }

    /**
     * Adds a frame to what the next {@link #write} writes; only if there {@linkplain #hasRoom is room}.
     *
     * @param frame its number; the one after that of the partition's last frame, unless frames are copied
     * @param bytes must stay as they are until then
     */
    void add(String partition, FrameIndex index, long epoch, long frame, ByteBuf bytes) throws IOException {
        int length = bytes.readableBytes();
        if (added.isEmpty()) {
            headers.clear();
            buffers.clear();
            if (file != null && end + EntryHeader.MAX_BYTES + length > fileBytes) {
                complete(file);
            }
            if (file == null) {
                begin();
            }
            addedEnd = end;
        }
        JournalFile current = current();
        long position = addedEnd;
        ByteBuffer payload = bytes.nioBuffer();
        headers.limit(headers.capacity());
        EntryHeader.put(headers, current.tag(), synced, epoch, frame, partition, payload);
        buffers.add(headers.slice());
        headers.position(headers.limit());
        buffers.add(payload);
        long next = position + EntryHeader.bytes(partition) + length;
        addedEnd = JournalFile.roundUp(next, JournalFile.SECTOR_BYTES);
        buffers.add(zeros((int) (addedEnd - next)));
        added.add(new Added(partition, index, frame, position, length));
    }

    /** Writes and syncs what has been added. Then all frames are durable, and can be read. */
    void commit() throws IOException {
        write();
        if (!unsynced.isEmpty()) {
            Sync sync = nextSync();
            sync.run();
            synced(sync);
        }
    }

    /** Writes what has been added. It is not durable yet. */
    void write() throws IOException {
        if (added.isEmpty()) {
            return;
        }
        JournalChannel channel = current().channel();
        long page = JournalFile.roundUp(addedEnd, PAGE_BYTES);
        if (page - end < LARGE_BYTES) {
            allocate(channel, page);
        }
        buffers.add(zeros((int) (page - addedEnd)));
        channel.write(buffers.toArray(ByteBuffer[]::new), end);
        size = Math.max(size, page);
        end = addedEnd;
        unsynced.addAll(added);
        added.clear();
    }

    /** Size of the frames that have been written, but not synced. */
    long unsyncedBytes() {
        return unsynced.isEmpty() ? 0 : end - unsynced.getFirst().position();
    }

    /** Makes a file durable up to a byte. It may run on any thread, but only one at a time: only one would hear of a failure. */
    record Sync(JournalChannel channel, long end) {
        void run() throws IOException {
            channel.sync();
        }
    }

    /** The sync of all frames that have been written so far. */
    Sync nextSync() {
        return new Sync(current().channel(), end);
    }

    /** A sync has succeeded: its frames can be read. Those that were written meanwhile need the next one. */
    void synced(Sync sync) {
        synced = sync.end();
        while (!unsynced.isEmpty() && unsynced.getFirst().position() < synced) {
            index(unsynced.removeFirst());
        }
    }

    private void index(Added frame) {
        FrameRun known = newestRuns.get(frame.index());
        if (known != null && known.end() == frame.frame()) {
            known.add(frame.position(), frame.length());
        } else {
            FrameRun run = new FrameRun(current(), frame.frame());
            run.add(frame.position(), frame.length());
            runs.add(new NamedRun(frame.partition(), run));
            newestRuns.put(frame.index(), run);
            frame.index().add(run);
        }
    }

    private JournalFile current() {
        if (file == null) {
            throw new IllegalStateException("no journal file has been begun");
        }
        return file;
    }

    private ByteBuffer zeros(int length) {
        return zeros.slice(0, length);
    }

    /** Begins the next file. The header is synced with the first frames. */
    private void begin() throws IOException {
        long number = ++newest;
        String name = JournalFile.name(number);
        String spare = spares.poll();
        if (spare == null) {
            spare = JournalFile.spareName(number);
            directory.open(spare).close();
        }
        directory.rename(spare, name);
        JournalChannel channel = directory.open(name);
        size = channel.size();
        allocate(channel, PAGE_BYTES);
        ByteBuffer header = ByteBuffer.allocateDirect(JournalFile.SECTOR_BYTES);
        new FileHeader(format.identity(), number, lastFile, lastEnd).put(header);
        channel.write(new ByteBuffer[] {header.clear()}, 0);
        JournalFile begun = new JournalFile(directory.toString(), format, number, channel);
        files.put(number, begun);
        file = begun;
        end = JournalFile.SECTOR_BYTES;
        synced = 0;
    }

    /** Allocates blocks up to a position. */
    private void allocate(JournalChannel channel, long to) throws IOException {
        if (to > size) {
            long filled = Math.max(to, Math.min(fileBytes, JournalFile.roundUp(to, AHEAD_BYTES)));
            while (size < filled) {
                ByteBuffer next = zeros((int) Math.min(zeros.capacity(), filled - size));
                int length = next.remaining();
                channel.write(new ByteBuffer[] {next}, size);
                size += length;
            }
        }
    }

    /**
     * Ends a file with an index. That need not be synced: without it, the next start reads the whole file.
     */
    private void complete(JournalFile last) throws IOException {
        FileIndex.write(last, end, runs);
        lastFile = last.number();
        lastEnd = end;
        runs.clear();
        newestRuns.clear();
        file = null;
        last.completed();
    }

    /** Lets go of all files. */
    void close() {
        for (JournalFile each : files.values()) {
            try {
                each.channel().close();
            } catch (IOException e) {
                LOG.debug("{} was not closed; what was acknowledged is safe", each, e);
            }
        }
    }
}
