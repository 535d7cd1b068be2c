/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Scans a journal file up to the first torn entry, as left by a kill or power failure. That entry was not synced, so
 * neither it nor any later entry was acknowledged. If a later entry shows that it was synced, the file is corrupt, and
 * the scan fails instead of ignoring the remainder.
 */
final class JournalScan {
    private static final int WINDOW_BYTES = 1 << 20;

    private final JournalFile file;
    private final long size;
    private final List<PartitionFrameRun> runs = new ArrayList<>();
    private final Map<String, FrameRun> newest = new HashMap<>();

    /** Buffered file content starting at {@link #windowOffset}. */
    private ByteBuffer window = ByteBuffer.allocate(0);

    private long windowOffset;
    private long end;
    private long synced;

    private JournalScan(JournalFile file) throws IOException {
        this.file = file;
        this.size = file.channel().size();
    }

    /**
     * Scans a file that has a valid header.
     *
     * @throws CorruptJournalException if synced data is missing
     */
    static JournalScan of(JournalFile file) throws IOException {
        JournalScan scan = new JournalScan(file);
        scan.end = JournalFile.SECTOR_BYTES;
        for (EntryHeader entry = scan.readEntry(scan.end); entry != null; entry = scan.readEntry(scan.end)) {
            scan.synced = entry.synced();
            if (entry.isIndex()) {
                return scan;
            }
            scan.add(entry);
        }
        scan.checkUnsynced();
        return scan;
    }

    /** Verifies that a file without a valid header contains no evidence of synced data. */
    static void checkNew(JournalFile file) throws IOException {
        new JournalScan(file).checkUnsynced();
    }

    /** Returns the frame runs found by the scan. */
    List<PartitionFrameRun> runs() {
        return runs;
    }

    /** Returns the offset after the last frame. */
    long end() {
        return end;
    }

    /** Returns the offset up to which the file is known to have been synced. */
    long synced() {
        return synced;
    }

    private void add(EntryHeader entry) {
        FrameRun run = newest.get(entry.partition());
        if (run == null || run.end() != entry.frame()) {
            run = new FrameRun(file, entry.frame());
            runs.add(new PartitionFrameRun(entry.partition(), run));
            newest.put(entry.partition(), run);
        }
        run.add(end, entry.length());
        end = JournalFile.roundUp(end + entry.bytes() + entry.length(), JournalFile.SECTOR_BYTES);
    }

    /** Reads the entry at the given offset. Returns null if it is incomplete or invalid. */
    private @Nullable EntryHeader readEntry(long offset) throws IOException {
        EntryHeader entry = EntryHeader.decode(readBytes(offset, EntryHeader.MAX_BYTES), file.tag());
        if (entry == null || entry.length() > size - offset - entry.bytes()) {
            return null;
        }
        return entry.matchesChecksum(readBytes(offset, entry.bytes() + entry.length())) ? entry : null;
    }

    /** Fails if a later entry shows that the file was synced beyond the end of the scan. */
    private void checkUnsynced() throws IOException {
        for (long offset = end; offset < size; offset += JournalFile.SECTOR_BYTES) {
            ByteBuffer bytes = readBytes(offset, EntryHeader.MAX_BYTES);
            if (bytes.remaining() < Integer.BYTES || bytes.getInt(bytes.position()) != EntryHeader.MAGIC) {
                continue;
            }
            EntryHeader later = readEntry(offset);
            if (later != null && later.synced() > end) {
                throw new CorruptJournalException("journal is corrupt at " + file.describePosition(end)
                        + ": the entry at byte " + offset + " shows that this data had been synced");
            }
        }
    }

    /** Returns at least {@code length} bytes starting at the given offset, or fewer at the end of the file. */
    private ByteBuffer readBytes(long offset, int length) throws IOException {
        int required = (int) Math.min(length, Math.max(0, size - offset));
        if (offset < windowOffset || offset + required > windowOffset + window.limit()) {
            int capacity = Math.max(WINDOW_BYTES, required);
            if (window.capacity() < capacity) {
                window = ByteBuffer.allocateDirect(capacity);
            }
            file.channel().read(window.clear(), offset);
            window.flip();
            windowOffset = offset;
        }
        return window.duplicate().position((int) (offset - windowOffset));
    }
}
