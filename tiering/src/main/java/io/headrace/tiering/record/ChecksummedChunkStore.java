/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** Writes, reads and merges the checksummed chunks of one storage. Thread-safe. */
public final class ChecksummedChunkStore {
    /** The index for a 128 MiB chunk takes 4 KiB. */
    private static final int MAX_CACHED_INDEXES = 1_024;

    private static final int COPY_BYTES = 4 << 20;

    private final RawChunkStore raw;
    private final CompressionPolicy compression;

    /** The index loads in progress, by chunk name. */
    private final Map<String, CountDownLatch> loads = new ConcurrentHashMap<>();

    /** LRU cache. Guarded by this. */
    private final Map<String, BlockIndex> indexes = new LinkedHashMap<>(16, 0.75f, true);

    public ChecksummedChunkStore(RawChunkStore raw, CompressionPolicy compression) {
        this.raw = raw;
        this.compression = compression;
    }

    /** Creates a sealed chunk. The caller keeps ownership of the data. */
    public void put(ChunkName chunk, ByteBuf data, List<ChunkLabel> labels) throws IOException {
        RecordWriter writer = newWriter(chunk);
        writer.setLabels(labels);
        writer.appendAndSeal(0, data);
    }

    /** Creates a chunk for appending. Its offsets and lengths exclude record headers. */
    public OpenChunk create(ChunkName chunk) throws IOException {
        RecordWriter writer = newWriter(chunk);
        writer.create();
        return writer;
    }

    private RecordWriter newWriter(ChunkName chunk) {
        return new RecordWriter(raw, chunk, compression, index -> cache(chunk, index));
    }

    /**
     * Fills a buffer with verified data.
     *
     * @throws StorageException CORRUPT, with the damaged range, if a requested byte is not in an intact record
     */
    public void read(ChunkName chunk, long offset, ByteBuf into) throws IOException {
        RecordReader reader = new RecordReader(raw, chunk);
        long end = offset + into.writableBytes();
        BlockIndex index = cached(chunk);
        if (index == null) {
            CountDownLatch own = new CountDownLatch(1);
            CountDownLatch other = loads.putIfAbsent(chunk.name(), own);
            if (other == null) {
                reader.read(loadFirst(chunk, reader, end, own), offset, into);
                return;
            }
            index = awaitIndex(chunk, other);
        }
        if (index != null) {
            try {
                reader.read(index.length() >= end ? index : load(chunk, reader, index.copy(), end), offset, into);
                return;
            } catch (StorageException e) {
                // Confirm corruption with a fresh index: the file may have been truncated or restored since it was
                // indexed.
                if (!e.isDamage()) {
                    throw e;
                }
            }
        }
        RecordReader fresh = new RecordReader(raw, chunk);
        fresh.read(load(chunk, fresh, new BlockIndex(), end), offset, into);
    }

    private BlockIndex loadFirst(ChunkName chunk, RecordReader reader, long length, CountDownLatch done)
            throws IOException {
        try {
            return load(chunk, reader, new BlockIndex(), length);
        } finally {
            loads.remove(chunk.name());
            done.countDown();
        }
    }

    /** Read-ahead starts several reads of a chunk at once, which share one request for its index. */
    private @Nullable BlockIndex awaitIndex(ChunkName chunk, CountDownLatch load) throws InterruptedIOException {
        try {
            load.await();
            return cached(chunk);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the index of chunk " + chunk.name());
        }
    }

    private BlockIndex load(ChunkName chunk, RecordReader reader, BlockIndex scanned, long length) throws IOException {
        BlockIndex.Contents contents = reader.readContents();
        if (contents != null) {
            cache(chunk, contents.index());
            return contents.index();
        }
        try {
            new RecordScanner(raw, chunk, reader.storedSize()).scan(scanned, length);
        } finally {
            // Cache partial progress, so that a scan that times out resumes on the next attempt.
            cache(chunk, scanned);
        }
        return scanned;
    }

    /** Implements {@link io.headrace.tiering.ChunkStorage#readLabels}. */
    public List<ChunkLabel> readLabels(ChunkName chunk) throws IOException {
        return new RecordScanner(raw, chunk, raw.length(chunk)).readLabels();
    }

    /** Reads which retained files a chunk refers to, from its contents record or else from its intact records. */
    public FileUsage readUsage(ChunkName chunk) throws IOException {
        RecordReader reader = new RecordReader(raw, chunk);
        BlockIndex.Contents contents = reader.readContents();
        if (contents != null) {
            return contents.usage();
        }
        FileUsage[] usage = {FileUsage.NONE};
        new RecordScanner(raw, chunk, reader.storedSize())
                .scan(new BlockIndex(), () -> true, (ranges, position) -> usage[0] = usage[0].plus(ranges, position));
        return usage[0];
    }

    /**
     * Reads a chunk's references to the file with the given index in its usage. If records are corrupt, the ranges add
     * up to fewer bytes than the usage states.
     */
    public List<RangeReference> readReferences(ChunkName chunk, FileUsage usage, int index) throws IOException {
        List<RangeReference> found = new ArrayList<>();
        long[] missing = {usage.bytes(index)};
        BlockIndex start = BlockIndex.startingAt(usage.firstRecord(index));
        new RecordScanner(raw, chunk, raw.length(chunk)).scan(start, () -> missing[0] > 0, (ranges, position) -> {
            for (RangeReference range : ranges) {
                if (range.file() == usage.file(index)) {
                    found.add(range);
                    missing[0] -= range.length();
                }
            }
        });
        return found;
    }

    /**
     * Copies checksummed chunks into a new chunk, verifying every byte. The sources are kept.
     *
     * @throws StorageException ALREADY_EXISTS if an earlier attempt left an incomplete target
     */
    public void merge(ChunkName target, List<ChunkSlice> sources, List<ChunkLabel> labels) throws IOException {
        long total = sources.stream().mapToLong(ChunkSlice::length).sum();
        if (isMerged(target, total)) {
            return;
        }
        RecordWriter writer = newWriter(target);
        writer.setLabels(labels);
        int size = (int) Math.min(total, COPY_BYTES);
        ByteBuf buffer = PooledByteBufAllocator.DEFAULT.directBuffer(size, size);

        try {
            for (ChunkSlice source : sources) {
                for (long position = 0; position < source.length(); ) {
                    if (!buffer.isWritable()) {
                        writer.append(writer.length(), buffer);
                        buffer.clear();
                    }
                    int count = (int) Math.min(buffer.writableBytes(), source.length() - position);
                    read(
                            ChunkName.of(source.chunk()),
                            source.offset() + position,
                            buffer.slice(buffer.writerIndex(), count).clear());
                    buffer.writerIndex(buffer.writerIndex() + count);
                    position += count;
                }
            }
            writer.appendAndSeal(writer.length(), buffer);
        } finally {
            buffer.release();
            writer.close();
        }
    }

    /** Returns whether an earlier attempt completed the merge. */
    private boolean isMerged(ChunkName target, long total) throws IOException {
        try {
            raw.length(target);
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.NOT_FOUND) {
                return false;
            }
            throw e;
        }
        // A file can look complete although its last sync failed. Only objects appear atomically and durably.
        BlockIndex.Contents contents =
                raw.traits().readableBeforeSeal() ? null : new RecordReader(raw, target).readContents();
        if (contents == null || contents.index().length() != total) {
            throw new StorageException(
                    StorageException.Kind.ALREADY_EXISTS,
                    "chunk " + target.name()
                            + " is left over from an interrupted merge; delete it and use a different name");
        }
        return true;
    }

    private synchronized @Nullable BlockIndex cached(ChunkName chunk) {
        return indexes.get(chunk.name());
    }

    private synchronized void cache(ChunkName chunk, BlockIndex index) {
        indexes.put(chunk.name(), index);
        if (indexes.size() > MAX_CACHED_INDEXES) {
            indexes.remove(indexes.keySet().iterator().next());
        }
    }
}
