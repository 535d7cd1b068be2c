/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.persistence.journal.JournalDirectory.JournalChannel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/** An open journal file. Frames may be read from any thread. */
final class JournalFile {
    /** Alignment of the file header and of each entry. */
    static final int SECTOR_BYTES = 512;

    private static final String SUFFIX = ".journal";
    private static final String SPARE_SUFFIX = ".spare";

    private final String directory;
    private final long number;
    private final long tag;
    private final JournalChannel channel;

    /** The number of {@link FrameRun}s in this file that are referenced by an index. */
    private final AtomicInteger runs = new AtomicInteger();

    private volatile boolean complete;

    /** Guarded by this. */
    private boolean retired;

    JournalFile(String directory, JournalFormat format, long number, JournalChannel channel) {
        this.directory = directory;
        this.number = number;
        this.tag = format.tag(number);
        this.channel = channel;
    }

    static String name(long number) {
        return "%016d%s".formatted(number, SUFFIX);
    }

    static String spareName(long number) {
        return "%016d%s".formatted(number, SPARE_SUFFIX);
    }

    static boolean isJournalName(String name) {
        return name.matches("\\d{16}\\" + SUFFIX);
    }

    static boolean isSpareName(String name) {
        return name.matches("\\d{16}\\" + SPARE_SUFFIX);
    }

    /** Parses the file number from a file name. */
    static long number(String name) {
        return Long.parseLong(name.substring(0, name.indexOf('.')));
    }

    static long roundUp(long bytes, int unit) {
        return (bytes + unit - 1) & -unit;
    }

    long number() {
        return number;
    }

    /** Returns the tag stored in each entry of this file. See {@link JournalFormat#tag}. */
    long tag() {
        return tag;
    }

    JournalChannel channel() {
        return channel;
    }

    /** Returns whether this file will receive no further writes. */
    boolean isComplete() {
        return complete;
    }

    void markComplete() {
        complete = true;
    }

    /** Increments the count of live runs. */
    void retain() {
        runs.incrementAndGet();
    }

    /** Decrements the count of live runs. */
    void release() {
        runs.decrementAndGet();
    }

    /** Creates a hard link to this file in the given journal directory. Returns false if the file is retired. */
    synchronized boolean link(Path journal, Path link) throws IOException {
        if (!retired) {
            Files.createLink(link, journal.resolve(name(number)));
        }
        return !retired;
    }

    /** Prevents new links, so that the link count tells whether the file can be reused. */
    synchronized void retire() {
        retired = true;
    }

    boolean isNeeded() {
        return !complete || runs.get() > 0;
    }

    /**
     * Reads and verifies a frame.
     *
     * @param length the frame length in bytes
     * @return the frame, which the caller must release
     * @throws CorruptJournalException if the entry is corrupt
     */
    ByteBuf read(String partition, long frame, long position, int length, ByteBufAllocator allocator)
            throws IOException {
        int headerBytes = EntryHeader.bytes(partition);
        int size = headerBytes + length;
        ByteBuf entry = allocator.directBuffer(size, size);
        try {
            ByteBuffer bytes = entry.internalNioBuffer(0, size);
            int start = bytes.position();
            channel.read(bytes, position);
            bytes.position(start);
            EntryHeader header = EntryHeader.decode(bytes, tag);
            if (header == null
                    || header.frame() != frame
                    || header.length() != length
                    || !header.partition().equals(partition)
                    || !header.matchesChecksum(bytes)) {
                throw new CorruptJournalException("frame " + frame + " of " + partition
                        + " is corrupt: invalid entry at " + describePosition(position));
            }
            return entry.retainedSlice(headerBytes, length);
        } finally {
            entry.release();
        }
    }

    /** Formats a position for error messages. */
    String describePosition(long position) {
        return "byte " + position + " of " + this;
    }

    @Override
    public String toString() {
        return directory + "/" + name(number);
    }
}
