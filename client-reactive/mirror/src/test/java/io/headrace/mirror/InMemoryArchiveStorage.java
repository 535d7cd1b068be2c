/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageTraits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A synchronous in-memory storage that implements only the operations used by archives. */
final class InMemoryArchiveStorage implements ChunkStorage {
    final SortedMap<String, byte[]> chunks = new TreeMap<>();

    /** Whether to drop the response to the next put. */
    boolean dropNextResponse;

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put) {
        if (chunks.putIfAbsent(chunk, ByteBufUtil.getBytes(bytes)) != null) {
            put.failed(new StorageException(Kind.ALREADY_EXISTS, chunk));
        } else if (dropNextResponse) {
            dropNextResponse = false;
            put.failed(new StorageException(Kind.UNAVAILABLE, chunk));
        } else {
            put.done(Done.DONE);
        }
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read) {
        byte[] bytes = chunks.get(chunk);
        if (bytes == null) {
            read.failed(new StorageException(Kind.NOT_FOUND, chunk));
        } else {
            read.done(into.writeBytes(bytes, (int) offset, into.writableBytes()));
        }
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        throw new UnsupportedOperationException("only a rebuild reads labels");
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> length) {
        length.done((long) chunks.getOrDefault(chunk, new byte[0]).length);
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted) {
        chunks.remove(chunk);
        deleted.done(Done.DONE);
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed) {
        listed.done(new ChunkPage(
                chunks.entrySet().stream()
                        .filter(chunk -> chunk.getKey().startsWith(prefix))
                        .map(chunk -> new ChunkInfo(chunk.getKey(), chunk.getValue().length))
                        .toList(),
                null));
    }

    @Override
    public StorageTraits traits() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> identity) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
