/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Where some frames of a partition are that follow each other in one journal file. One thread adds frames; any thread may look
 * them up meanwhile.
 */
final class FrameRun {
    private final JournalFile file;
    private final long firstFrame;

    /** For each frame the sector where its entry begins, above its length. */
    private volatile long[] places;

    /** Written after the place of a frame, so whoever reads it sees that place. */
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

    /** Number after the last frame. */
    long end() {
        return firstFrame + count;
    }

    boolean contains(long frame) {
        return frame >= firstFrame && frame < end();
    }

    /**
     * Adds the next frame.
     *
     * @param position where its entry begins
     * @param length of the frame, in bytes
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

    /** Where the entry of a frame begins. */
    long position(long frame) {
        return (place(frame) >>> Integer.SIZE) * JournalFile.SECTOR_BYTES;
    }

    /** Length of a frame, in bytes. */
    int length(long frame) {
        return (int) place(frame);
    }

    private long place(long frame) {
        return places[(int) (frame - firstFrame)];
    }

    /**
     * Reads a frame back; the caller releases it.
     *
     * @throws DamagedException if it is not as it was written
     */
    ByteBuf read(String partition, long frame, ByteBufAllocator allocator) throws IOException {
        return file.read(partition, frame, position(frame), length(frame), allocator);
    }

    /** Bytes that the entries of the frames from {@code frame} on take in a file: whole sectors. */
    long bytesFrom(String partition, long frame) {
        long bytes = 0;
        for (long each = Math.max(frame, firstFrame); each < end(); each++) {
            bytes += JournalFile.roundUp((long) EntryHeader.bytes(partition) + length(each), JournalFile.SECTOR_BYTES);
        }
        return bytes;
    }

    /** Size of what {@link #put} writes. */
    int indexBytes() {
        return Long.BYTES + Integer.BYTES + count * Long.BYTES;
    }

    void put(ByteBuffer index) {
        index.putLong(firstFrame).putInt(count);
        for (int i = 0; i < count; i++) {
            index.putLong(places[i]);
        }
    }

    /** Reads what {@link #put} has written. */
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
