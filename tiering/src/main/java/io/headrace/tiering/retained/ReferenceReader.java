/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.record.RangeReference;
import io.headrace.tiering.record.ReferenceStore;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Reads referenced ranges from retained files or, after cleaning, from the chunk's data file. It has no state and keeps
 * no file open, so a restored file takes effect immediately.
 */
public final class ReferenceReader implements ReferenceStore {

    /** Ranges that are at most this far apart are read with one system call. */
    private static final int MAX_GAP_BYTES = 4 << 10;

    /** Receives the gaps. Its contents are never used, so threads can share it. */
    private static final ByteBuffer DISCARDED = ByteBuffer.allocateDirect(MAX_GAP_BYTES);

    /** A range and a buffer of exactly its size. */
    private record Read(RangeReference range, ByteBuf target) {}

    private final RetainedDirectory directory;

    public ReferenceReader(RetainedDirectory directory) {
        this.directory = directory;
    }

    @Override
    public void read(ChunkName chunk, List<RangeReference> ranges, long offset, ByteBuf into) {
        long end = offset + into.capacity();
        Map<Long, List<Read>> byFile = new LinkedHashMap<>();
        // Verifying a range requires all of it, even if only a part was requested.
        List<Read> partial = new ArrayList<>();
        try {
            for (RangeReference range : ranges) {
                boolean isPartial = range.offset() < offset || range.end() > end;
                Read read = new Read(
                        range,
                        isPartial
                                ? PooledByteBufAllocator.DEFAULT.directBuffer(range.length(), range.length())
                                : into.slice((int) (range.offset() - offset), range.length()));
                if (isPartial) {
                    partial.add(read);
                }
                byFile.computeIfAbsent(range.file(), file -> new ArrayList<>()).add(read);
            }
            byFile.forEach((file, reads) -> readEither(chunk, directory.file(file), reads));
            for (Read read : partial) {
                long from = Math.max(offset, read.range.offset());
                int length = (int) (Math.min(end, read.range.end()) - from);
                into.setBytes((int) (from - offset), read.target, (int) (from - read.range.offset()), length);
            }
        } finally {
            partial.forEach(read -> read.target.release());
        }
    }

    private void readEither(ChunkName chunk, Path retained, List<Read> reads) {
        List<Read> failed = readFrom(retained, reads, RangeReference::position);
        if (!failed.isEmpty()) {
            failed = readFrom(directory.dataFile(chunk), failed, RangeReference::offset);
        }
        if (!failed.isEmpty()) {
            throw damage(chunk, retained, failed);
        }
    }

    /** Returns the reads that the file could not satisfy. */
    private List<Read> readFrom(Path file, List<Read> reads, ToLongFunction<RangeReference> positions) {
        List<Read> failed = new ArrayList<>();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            fill(channel, reads, positions);
            for (Read read : reads) {
                if (positions.applyAsLong(read.range) + read.range.length() > size
                        || !read.range.matches(read.target)) {
                    failed.add(read);
                }
            }
        } catch (NoSuchFileException e) {
            return reads;
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Kind.UNAVAILABLE,
                    "reading " + directory.describe(file) + " failed (" + e + "); check the file system and retry",
                    e);
        }
        // A file that was freed during the read may already hold other data.
        return Files.exists(file) ? failed : reads;
    }

    private static void fill(FileChannel channel, List<Read> reads, ToLongFunction<RangeReference> positions)
            throws IOException {
        List<ByteBuffer> buffers = new ArrayList<>();
        long start = positions.applyAsLong(reads.get(0).range);
        long end = start;
        for (Read read : reads) {
            long position = positions.applyAsLong(read.range);
            if (position < end || position > end + MAX_GAP_BYTES) {
                readFully(channel, start, buffers);
                buffers.clear();
                start = position;
            } else if (position > end) {
                buffers.add(DISCARDED.slice(0, (int) (position - end)));
            }
            Collections.addAll(buffers, read.target.nioBuffers(0, read.range.length()));
            end = position + read.range.length();
        }
        readFully(channel, start, buffers);
    }

    /** Reads until the buffers are full or the file ends. */
    private static void readFully(FileChannel channel, long start, List<ByteBuffer> buffers) throws IOException {
        ByteBuffer last = buffers.get(buffers.size() - 1);
        for (long position = start; last.hasRemaining(); ) {
            long count = buffers.size() == 1
                    ? channel.read(last, position)
                    : channel.position(position).read(buffers.toArray(ByteBuffer[]::new));
            if (count < 0) {
                return;
            }
            position += count;
        }
    }

    /** Describes the first run of consecutive failed reads. */
    private StorageException damage(ChunkName chunk, Path retained, List<Read> failed) {
        long from = failed.get(0).range.offset();
        long to = from;
        for (Read read : failed) {
            if (read.range.offset() == to) {
                to = read.range.end();
            }
        }
        // Nothing records that a file was cleaned, so a lost file looks like a freed one with a damaged copy.
        String problem = Files.exists(retained)
                ? "is corrupt or truncated"
                : "is missing (if the server has freed it, its copy " + directory.describe(directory.dataFile(chunk))
                        + " is corrupt or missing)";
        return StorageException.corruptRange(
                "chunk " + chunk.name() + " refers to " + directory.describe(retained) + ", which " + problem,
                from,
                to);
    }
}
