/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Stores chunks in memory, with the rules of either files or objects. */
final class InMemoryRawStore implements RawChunkStore {
    final Map<ChunkName, ByteBuf> files = new HashMap<>();
    boolean scatters;
    StorageTraits traits = new StorageTraits(true, 1, 1, true);
    int reads;
    final List<Integer> writeSizes = new ArrayList<>();

    ByteBuf file(ChunkName chunk) {
        ByteBuf file = files.get(chunk);
        if (file == null) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, "missing");
        }
        return file;
    }

    @Override
    public StorageTraits traits() {
        return traits;
    }

    @Override
    public boolean supportsScatteringReads() {
        return scatters;
    }

    @Override
    public void put(ChunkName chunk, ByteBuf bytes) {
        files.put(chunk, Unpooled.buffer().writeBytes(bytes.duplicate()));
    }

    @Override
    public OpenChunk create(ChunkName chunk) {
        put(chunk, Unpooled.EMPTY_BUFFER);
        return new OpenChunk() {
            @Override
            public void append(long offset, ByteBuf bytes) {
                assertThat(offset).isEqualTo(length(chunk));
                writeSizes.add(bytes.readableBytes());
                file(chunk).writeBytes(bytes.duplicate());
            }

            @Override
            public void seal(long length) {
                assertThat(length).isEqualTo(length(chunk));
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void read(ChunkName chunk, long position, ByteBuf into) {
        reads++;
        if (position + into.writableBytes() > length(chunk)) {
            throw new StorageException(StorageException.Kind.INVALID_OFFSET, "too short");
        }
        into.writeBytes(file(chunk), (int) position, into.writableBytes());
    }

    @Override
    public long length(ChunkName chunk) {
        return file(chunk).readableBytes();
    }

    @Override
    public long readTail(ChunkName chunk, ByteBuf into) {
        reads++;
        int size = file(chunk).readableBytes();
        int count = Math.min(size, into.writableBytes());
        into.writeBytes(file(chunk), size - count, count);
        return size;
    }
}
