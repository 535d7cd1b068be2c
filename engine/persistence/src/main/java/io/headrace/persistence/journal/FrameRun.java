/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The positions of consecutive frames of one partition within a journal file. A single thread adds frames; any thread
 * may look them up concurrently.
 */
final class FrameRun {
    private final JournalFile file;
    private final long firstFrame;

    /** One element per frame: the entry's start sector in the high 32 bits and the frame length in the low 32 bits. */
    private volatile long[] places;

    /** Written after the array element, to publish it safely to readers. */
    private volatile int count;

    FrameRun(JournalFile file, long firstFrame) {
        this(file, firstFrame, new long[4], 0);
    }

    private FrameRun(JournalFile file, long firstFrame, long[] places, int count) {
        this.file = file;
        this.firstFrame = firstFrame;
        this.places = places;
        this.count = count;
    }

    JournalFile file() {
        return file;
    }

    long firstFrame() {
        return firstFrame;
    }

    /** Returns the last frame number plus one. */
    long end() {
        return firstFrame + count;
    }

    boolean contains(long frame) {
        return frame >= firstFrame && frame < end();
    }

    /**
     * Adds the next frame.
     *
     * @param position the file offset of its entry
     * @param length the frame length in bytes
     */
    void add(long position, int length) {
        int index = count;
        long[] known = places;
        if (index == known.length) {
            known = Arrays.copyOf(known, 2 * index);
            places = known;
        }
        known[index] = ((position / JournalFile.SECTOR_BYTES) << Integer.SIZE) | length;
        count = index + 1;
    }

    /** Returns the file offset of a frame's entry. */
    long position(long frame) {
        return (place(frame) >>> Integer.SIZE) * JournalFile.SECTOR_BYTES;
    }

    /** Returns the length of a frame in bytes. */
    int length(long frame) {
        return (int) place(frame);
    }

    private long place(long frame) {
        return places[(int) (frame - firstFrame)];
    }

    /**
     * Reads a frame. The caller must release the buffer.
     *
     * @throws DamagedException if the frame is corrupt
     */
    ByteBuf read(String partition, long frame, ByteBufAllocator allocator) throws IOException {
        return file.read(partition, frame, position(frame), length(frame), allocator);
    }

    /** Returns the on-disk size of the entries starting at {@code frame}, each rounded up to whole sectors. */
    long bytesFrom(String partition, long frame) {
        long bytes = 0;
        for (long each = Math.max(frame, firstFrame); each < end(); each++) {
            bytes += JournalFile.roundUp((long) EntryHeader.bytes(partition) + length(each), JournalFile.SECTOR_BYTES);
        }
        return bytes;
    }

    /** Returns the number of bytes written by {@link #put}. */
    int indexBytes() {
        return Long.BYTES + Integer.BYTES + count * Long.BYTES;
    }

    void put(ByteBuffer index) {
        index.putLong(firstFrame).putInt(count);
        for (int i = 0; i < count; i++) {
            index.putLong(places[i]);
        }
    }

    /** Decodes a run written by {@link #put}. */
    static FrameRun of(JournalFile file, ByteBuffer index) {
        long firstFrame = index.getLong();
        int count = index.getInt();
        long[] places = new long[count];
        for (int i = 0; i < count; i++) {
            places[i] = index.getLong();
        }
        return new FrameRun(file, firstFrame, places, count);
    }
}
