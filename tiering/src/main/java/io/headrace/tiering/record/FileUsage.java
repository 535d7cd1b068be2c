/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/** The number of bytes that one chunk refers to in each retained file. Immutable. */
public final class FileUsage {

    /** The size of one entry in bytes, both encoded and in memory. */
    public static final int ENTRY_BYTES = 2 * Long.BYTES;

    /** The usage of a chunk without references. */
    public static final FileUsage NONE = new FileUsage(new long[0]);

    /** Two elements per file: its ID, then {@link #firstRecord} and {@link #bytes} in 32 bits each. */
    private final long[] entries;

    private FileUsage(long[] entries) {
        this.entries = entries;
    }

    static FileUsage decode(ByteBuf encoded) {
        long[] entries = new long[encoded.readableBytes() / ENTRY_BYTES * 2];
        Arrays.setAll(entries, i -> encoded.getLong(i * Long.BYTES));
        return new FileUsage(entries);
    }

    void encode(ByteBuf target) {
        Arrays.stream(entries).forEach(target::writeLong);
    }

    /** Returns this usage plus ranges whose records start at the given position in the chunk's file. */
    public FileUsage plus(List<RangeReference> ranges, long recordPosition) {
        long[] sum = entries.clone();
        for (RangeReference range : ranges) {
            int index = indexOf(sum, range.file());
            if (index < 0) {
                index = sum.length / 2;
                sum = Arrays.copyOf(sum, sum.length + 2);
                sum[2 * index] = range.file();
                sum[2 * index + 1] = recordPosition << Integer.SIZE;
            }
            sum[2 * index + 1] += range.length();
        }
        return new FileUsage(sum);
    }

    /** Returns the usage of the files whose ID matches. */
    public FileUsage filter(LongPredicate keep) {
        return new FileUsage(IntStream.range(0, entries.length)
                .filter(i -> keep.test(file(i / 2)))
                .mapToLong(i -> entries[i])
                .toArray());
    }

    /** Returns the number of referenced bytes in all files. */
    public long totalBytes() {
        return IntStream.range(0, count()).mapToLong(this::bytes).sum();
    }

    /** Returns the number of files. */
    public int count() {
        return entries.length / 2;
    }

    /** Returns the index of a file, or -1 if the chunk does not refer to it. */
    public int indexOf(long file) {
        return indexOf(entries, file);
    }

    private static int indexOf(long[] entries, long file) {
        int index = entries.length / 2 - 1;
        while (index >= 0 && entries[2 * index] != file) {
            index--;
        }
        return index;
    }

    public long file(int index) {
        return entries[2 * index];
    }

    public int bytes(int index) {
        return (int) entries[2 * index + 1];
    }

    /** Returns the position of a record at or before the first one that refers to the file. */
    long firstRecord(int index) {
        return entries[2 * index + 1] >>> Integer.SIZE;
    }
}
