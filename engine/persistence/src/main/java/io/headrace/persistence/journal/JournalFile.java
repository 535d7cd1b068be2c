/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.persistence.journal.JournalDirectory.JournalChannel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/** A file of the journal that frames can be read from, by any thread. */
final class JournalFile {
    /** Each header and entry begins at a multiple of this. */
    static final int SECTOR_BYTES = 512;

    private static final String SUFFIX = ".journal";
    private static final String SPARE_SUFFIX = ".spare";

    private final String directory;
    private final long number;
    private final long tag;
    private final JournalChannel channel;

    /** How many {@link FrameRun}s are in this file and in an index. */
    private final AtomicInteger runs = new AtomicInteger();

    private volatile boolean complete;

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

    static boolean isName(String name) {
        return name.matches("\\d{16}\\" + SUFFIX);
    }

    static boolean isSpareName(String name) {
        return name.matches("\\d{16}\\" + SPARE_SUFFIX);
    }

    /** The number in the name of a file. */
    static long number(String name) {
        return Long.parseLong(name.substring(0, name.indexOf('.')));
    }

    static long roundUp(long bytes, int unit) {
        return (bytes + unit - 1) & -unit;
    }

    long number() {
        return number;
    }

    /** What each of its entries has: see {@link JournalFormat#tag}. */
    long tag() {
        return tag;
    }

    JournalChannel channel() {
        return channel;
    }

    /** Whether nothing will be written to it any more. */
    boolean isComplete() {
        return complete;
    }

    void completed() {
        complete = true;
    }

    /** Some frames are here. */
    void used() {
        runs.incrementAndGet();
    }

    /** Some frames that are here will not be asked for any more. */
    void unused() {
        runs.decrementAndGet();
    }

    boolean isNeeded() {
        return !complete || runs.get() > 0;
    }

    /**
     * Reads the entry of a frame back.
     *
     * @param length of the frame, in bytes
     * @return the frame, which the caller releases
     * @throws DamagedException if it is not as it was written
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
            EntryHeader header = EntryHeader.of(bytes, tag);
            if (header == null
                    || header.frame() != frame
                    || header.length() != length
                    || !header.partition().equals(partition)
                    || !header.isOf(bytes)) {
                throw new DamagedException("frame " + frame + " of " + partition + " is damaged: " + at(position)
                        + " is not what was written there");
            }
            return entry.retainedSlice(headerBytes, length);
        } finally {
            entry.release();
        }
    }

    /** Describes a place, for messages. */
    String at(long position) {
        return "byte " + position + " of " + this;
    }

    @Override
    public String toString() {
        return directory + "/" + name(number);
    }
}
