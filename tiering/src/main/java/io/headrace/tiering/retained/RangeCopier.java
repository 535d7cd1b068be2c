/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.record.ChecksummedChunkStore;
import io.headrace.tiering.record.FileUsage;
import io.headrace.tiering.record.RangeReference;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** Copies the live ranges of a retained file to the data files of their chunks. Runs on the cleaner thread. */
final class RangeCopier {

    private final RetainedDirectory directory;
    private final ChecksummedChunkStore records;
    private final LivenessTable table;
    private final ChunkLocks locks;
    private final DiskPacer pacer;
    private final ReferenceReader reader;

    RangeCopier(
            RetainedDirectory directory,
            ChecksummedChunkStore records,
            LivenessTable table,
            ChunkLocks locks,
            DiskPacer pacer) {
        this.directory = directory;
        this.records = records;
        this.table = table;
        this.locks = locks;
        this.pacer = pacer;
        this.reader = new ReferenceReader(directory);
    }

    /**
     * Copies and syncs all live ranges of a closed file.
     *
     * @throws StorageException CORRUPT if some ranges are damaged; all others have been copied
     */
    void copyLiveRanges(long file) throws IOException {
        List<String> damaged = new ArrayList<>();
        for (String name : table.chunksOf(file)) {
            ChunkName chunk = ChunkName.of(name);
            if (!locks.call(chunk, () -> copyChunk(chunk, file))) {
                damaged.add(name);
            }
        }
        if (!damaged.isEmpty()) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "data of chunk " + damaged.get(0) + " is corrupt; run headrace verify and restore the files that"
                            + " it names, or delete this retained file, whose intact data has been copied");
        }
    }

    /** Returns whether the chunk no longer needs the file. */
    private boolean copyChunk(ChunkName chunk, long file) throws IOException {
        FileUsage usage = table.usage(chunk.name());
        int index = usage.indexOf(file);
        if (index < 0) {
            return true;
        }
        List<RangeReference> ranges;
        try {
            ranges = records.readReferences(chunk, usage, index);
        } catch (StorageException e) {
            directory.requireDeleted(chunk, e);
            table.setUsage(chunk.name(), FileUsage.NONE);
            return true;
        }
        if (copyRanges(chunk, ranges) != usage.bytes(index)) {
            return false;
        }
        table.setUsage(chunk.name(), usage.filter(other -> other != file));
        return true;
    }

    /** Returns the number of bytes copied. */
    private long copyRanges(ChunkName chunk, List<RangeReference> ranges) throws IOException {
        directory.create(directory.dataFile(chunk));
        long copied = 0;
        try (FileChannel target = FileChannel.open(directory.dataFile(chunk), StandardOpenOption.WRITE)) {
            int first = 0;
            for (int next = 1; next <= ranges.size(); next++) {
                if (next == ranges.size()
                        || ranges.get(next).offset() != ranges.get(next - 1).end()
                        || ranges.get(next).end() - ranges.get(first).offset() > DiskPacer.SLICE_BYTES) {
                    copied += copyRun(chunk, ranges.subList(first, next), target);
                    first = next;
                }
            }
        }
        return copied;
    }

    /** Copies consecutive ranges, bisecting around damaged ones, and returns the number of bytes copied. */
    private long copyRun(ChunkName chunk, List<RangeReference> run, FileChannel target) throws IOException {
        long offset = run.get(0).offset();
        int length = (int) (run.get(run.size() - 1).end() - offset);
        ByteBuf buffer = PooledByteBufAllocator.DEFAULT.directBuffer(length, length);
        try {
            reader.read(chunk, run, offset, buffer);
            pacer.write(target, offset, buffer.writerIndex(length), false);
            return length;
        } catch (StorageException e) {
            if (!e.isDamage()) {
                throw e;
            }
        } finally {
            buffer.release();
        }
        int half = run.size() / 2;
        return half == 0
                ? 0
                : copyRun(chunk, run.subList(0, half), target) + copyRun(chunk, run.subList(half, run.size()), target);
    }
}
