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
 * Reads a whole journal file, up to the first entry that did not reach the disk whole, as after a kill or a power failure.
 * That entry had not been synced, so nothing from there on has been acknowledged. If a later entry says that it had been
 * synced, the file is damaged: then reading fails, instead of treating the rest as absent.
 */
final class JournalScan {
    private static final int WINDOW_BYTES = 1 << 20;

    private final JournalFile file;
    private final long size;
    private final List<NamedRun> runs = new ArrayList<>();
    private final Map<String, FrameRun> newest = new HashMap<>();

    /** The bytes of the file from {@link #windowAt} on. */
    private ByteBuffer window = ByteBuffer.allocate(0);

    private long windowAt;
    private long end;
    private long synced;

    private JournalScan(JournalFile file) throws IOException {
        this.file = file;
        this.size = file.channel().size();
    }

    /**
     * Reads a file with a whole header.
     *
     * @throws DamagedException if something is missing that had been synced
     */
    static JournalScan of(JournalFile file) throws IOException {
        JournalScan scan = new JournalScan(file);
        scan.end = JournalFile.SECTOR_BYTES;
        for (EntryHeader entry = scan.entry(scan.end); entry != null; entry = scan.entry(scan.end)) {
            scan.synced = entry.synced();
            if (entry.isIndex()) {
                return scan;
            }
            scan.add(entry);
        }
        scan.checkUnsynced();
        return scan;
    }

    /** Fails if a file without a whole header says that something in it had been synced. */
    static void checkNew(JournalFile file) throws IOException {
        new JournalScan(file).checkUnsynced();
    }

    /** Where the frames are. */
    List<NamedRun> runs() {
        return runs;
    }

    /** Byte behind the last frame. */
    long end() {
        return end;
    }

    /** Byte up to which the file is known to have been synced. */
    long synced() {
        return synced;
    }

    private void add(EntryHeader entry) {
        FrameRun run = newest.get(entry.partition());
        if (run == null || run.end() != entry.frame()) {
            run = new FrameRun(file, entry.frame());
            runs.add(new NamedRun(entry.partition(), run));
            newest.put(entry.partition(), run);
        }
        run.add(end, entry.length());
        end = JournalFile.roundUp(end + entry.bytes() + entry.length(), JournalFile.SECTOR_BYTES);
    }

    /** The entry at a position; null if there is no whole one. */
    private @Nullable EntryHeader entry(long at) throws IOException {
        EntryHeader entry = EntryHeader.of(bytes(at, EntryHeader.MAX_BYTES), file.tag());
        if (entry == null || entry.length() > size - at - entry.bytes()) {
            return null;
        }
        return entry.isOf(bytes(at, entry.bytes() + entry.length())) ? entry : null;
    }

    /** Fails if an entry after the last one says that more had been synced. */
    private void checkUnsynced() throws IOException {
        for (long at = end; at < size; at += JournalFile.SECTOR_BYTES) {
            ByteBuffer bytes = bytes(at, EntryHeader.MAX_BYTES);
            if (bytes.remaining() < Integer.BYTES || bytes.getInt(bytes.position()) != EntryHeader.MAGIC) {
                continue;
            }
            EntryHeader later = entry(at);
            if (later != null && later.synced() > end) {
                throw new DamagedException("the journal is damaged at " + file.at(end)
                        + ": what was there had been synced, as the entry at byte " + at + " says");
            }
        }
    }

    /** At least {@code length} bytes from a position on, or fewer at the end of the file. */
    private ByteBuffer bytes(long at, int length) throws IOException {
        int wanted = (int) Math.min(length, Math.max(0, size - at));
        if (at < windowAt || at + wanted > windowAt + window.limit()) {
            int capacity = Math.max(WINDOW_BYTES, wanted);
            if (window.capacity() < capacity) {
                window = ByteBuffer.allocateDirect(capacity);
            }
            file.channel().read(window.clear(), at);
            window.flip();
            windowAt = at;
        }
        return window.duplicate().position((int) (at - windowAt));
    }
}
