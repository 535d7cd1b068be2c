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
    private volatile long[] locations;

    /** Written after the array element, to publish it safely to readers. */
    private volatile int count;

    FrameRun(JournalFile file, long firstFrame) {
        this(file, firstFrame, new long[4], 0);
    }

    private FrameRun(JournalFile file, long firstFrame, long[] locations, int count) {
        this.file = file;
        this.firstFrame = firstFrame;
        this.locations = locations;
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
        long[] array = locations;
        if (index == array.length) {
            array = Arrays.copyOf(array, 2 * index);
            locations = array;
        }
        array[index] = ((position / JournalFile.SECTOR_BYTES) << Integer.SIZE) | length;
        count = index + 1;
    }

    /** Returns the file offset of a frame's entry. */
    long position(long frame) {
        return (location(frame) >>> Integer.SIZE) * JournalFile.SECTOR_BYTES;
    }

    /** Returns the length of a frame in bytes. */
    int length(long frame) {
        return (int) location(frame);
    }

    private long location(long frame) {
        return locations[(int) (frame - firstFrame)];
    }

    /**
     * Reads a frame. The caller must release the buffer.
     *
     * @throws CorruptJournalException if the frame is corrupt
     */
    ByteBuf read(String partition, long frame, ByteBufAllocator allocator) throws IOException {
        return file.read(partition, frame, position(frame), length(frame), allocator);
    }

    /** Returns the on-disk size of the entries starting at {@code frame}, each rounded up to whole sectors. */
    long bytesFrom(String partition, long frame) {
        long bytes = 0;
        for (long number = Math.max(frame, firstFrame); number < end(); number++) {
            bytes +=
                    JournalFile.roundUp((long) EntryHeader.bytes(partition) + length(number), JournalFile.SECTOR_BYTES);
        }
        return bytes;
    }

    /** Returns the number of bytes written by {@link #encode}. */
    int indexBytes() {
        return Long.BYTES + Integer.BYTES + count * Long.BYTES;
    }

    void encode(ByteBuffer index) {
        index.putLong(firstFrame).putInt(count);
        for (int i = 0; i < count; i++) {
            index.putLong(locations[i]);
        }
    }

    /** Decodes a run written by {@link #encode}. */
    static FrameRun decode(JournalFile file, ByteBuffer index) {
        long firstFrame = index.getLong();
        int count = index.getInt();
        long[] locations = new long[count];
        for (int i = 0; i < count; i++) {
            locations[i] = index.getLong();
        }
        return new FrameRun(file, firstFrame, locations, count);
    }
}
