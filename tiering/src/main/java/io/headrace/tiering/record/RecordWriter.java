/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.tiering.compression.Compressor;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes the records of one checksummed chunk. Its offsets and lengths count data, not stored bytes. */
final class RecordWriter implements OpenChunk, ReferenceStore.Appender {
    private final RawChunkStore raw;
    private final ChunkName chunk;
    private final CompressionPolicy compression;
    private final Compressor compressor;
    private final Consumer<BlockIndex> indexListener;

    /** Null until the chunk is created. A chunk that is sealed with its first stored write is created atomically. */
    private @Nullable OpenChunk stored;

    /** Copies of records that are still too few for the storage's minimum write size. */
    private final List<ByteBuf> buffered = new ArrayList<>();

    private long writtenBytes;
    private BlockIndex index = new BlockIndex();
    private FileUsage usage = FileUsage.NONE;
    private List<ChunkLabel> pendingLabels = List.of();
    private long labelBytes;

    /** @param indexListener receives the chunk's index whenever more data has become readable */
    RecordWriter(
            RawChunkStore raw, ChunkName chunk, CompressionPolicy compression, Consumer<BlockIndex> indexListener) {
        this.raw = raw;
        this.chunk = chunk;
        this.compression = compression;
        this.compressor = new Compressor(compression);
        this.indexListener = indexListener;
    }

    /** Creates the chunk in the storage, unless this writer has already done so. */
    OpenChunk create() throws IOException {
        if (stored == null) {
            stored = raw.create(chunk);
        }
        return stored;
    }

    /** Sets the labels that precede the next data. */
    void setLabels(List<ChunkLabel> labels) {
        long total =
                labelBytes + labels.stream().mapToLong(ChunkLabel::storedBytes).sum();
        if (total > ChunkLabel.MAX_BYTES_PER_CHUNK) {
            throw new StorageException(
                    StorageException.Kind.BAD_REQUEST,
                    "the labels of chunk " + chunk.name() + " take " + total + " bytes, but the limit is "
                            + ChunkLabel.MAX_BYTES_PER_CHUNK + "; write to another chunk");
        }
        labelBytes = total;
        pendingLabels = labels;
    }

    @Override
    public void append(long offset, ByteBuf data) throws IOException {
        write(data, false);
    }

    @Override
    public void append(long offset, ByteBuf data, LogRanges origin, List<ChunkLabel> labels) throws IOException {
        setLabels(labels);
        boolean fits = Math.max(length(), storedLength()) + data.readableBytes() <= RecordFormat.MAX_REFERENCED_BYTES;
        if (fits && !prefersCompression(data) && raw.references().write(this, data, origin)) {
            compression.recordUncompressed(data.readableBytes());
        } else {
            write(data, false);
        }
    }

    /** References save a write, whereas compressed records let the journal free its files. */
    private boolean prefersCompression(ByteBuf data) {
        return mayCompress()
                && raw.traits().referencesLog()
                && raw.references().hasSpace(data.readableBytes())
                && compressor.expectsToHalve(data);
    }

    /** See {@link ChunkLabel}. */
    private boolean mayCompress() {
        return labelBytes > 0;
    }

    @Override
    public ChunkName name() {
        return chunk;
    }

    @Override
    public long length() {
        return index.length();
    }

    @Override
    public long storedLength() {
        return index.storedLength();
    }

    @Override
    public long appendReferences(List<RangeReference> ranges) throws IOException {
        long position = storedLength();
        try (RecordBatch batch = newBatch()) {
            batch.addReferences(ranges);
            // One small buffer takes a single system call.
            store(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(batch.bytes())), batch.index(), false);
        }
        usage = usage.plus(ranges, position);
        return usage.totalBytes();
    }

    @Override
    public void appendAndSeal(long offset, ByteBuf data) throws IOException {
        write(data, true);
    }

    @Override
    public void seal(long length) throws IOException {
        write(Unpooled.EMPTY_BUFFER, true);
    }

    private RecordBatch newBatch() {
        RecordBatch batch = new RecordBatch(chunk, index);
        batch.addLabels(pendingLabels);
        pendingLabels = List.of();
        return batch;
    }

    private void write(ByteBuf data, boolean seals) throws IOException {
        try (RecordBatch batch = newBatch()) {
            batch.addData(data, mayCompress() ? compressor : null);
            int bytes = batch.bytes().readableBytes();
            if (bytes > 0 && !raw.references().hasSpace(bytes)) {
                throw new StorageException(
                        StorageException.Kind.FULL,
                        "no space left to copy " + bytes
                                + " bytes to long-term storage; add disk space or delete streams");
            }
            if (seals) {
                batch.addContents(usage);
            }
            store(batch.bytes(), batch.index(), seals);
        }
    }

    private void store(ByteBuf records, BlockIndex next, boolean seals) throws IOException {
        boolean becomesReadable = seals || raw.traits().readableBeforeSeal();
        if (becomesReadable
                || next.storedLength() - writtenBytes >= raw.traits().minimumWriteBytes()) {
            buffered.add(records.retain());
            flush(seals);
        } else {
            buffered.add(PooledByteBufAllocator.DEFAULT
                    .directBuffer(records.readableBytes())
                    .writeBytes(records));
        }
        index = next;
        if (becomesReadable) {
            indexListener.accept(next);
        }
    }

    private void flush(boolean seals) throws IOException {
        ByteBuf bytes = Unpooled.wrappedBuffer(buffered.toArray(ByteBuf[]::new));
        buffered.clear();
        try {
            if (!seals) {
                create().append(writtenBytes, bytes);
            } else if (stored == null) {
                raw.put(chunk, bytes);
            } else {
                stored.appendAndSeal(writtenBytes, bytes);
            }
            writtenBytes += bytes.readableBytes();
        } finally {
            bytes.release();
        }
    }

    @Override
    public void close() {
        buffered.forEach(ByteBuf::release);
        buffered.clear();
        if (stored != null) {
            stored.close();
        }
    }
}
