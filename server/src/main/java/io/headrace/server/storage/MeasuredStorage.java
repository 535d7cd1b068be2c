/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.server.storage.StorageCallMetrics.Operation;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageTraits;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A storage decorator that records call counts and latencies. */
final class MeasuredStorage implements ChunkStorage {
    private final ChunkStorage storage;
    private final StorageCallMetrics calls;

    MeasuredStorage(ChunkStorage storage, StorageCallMetrics calls) {
        this.storage = storage;
        this.calls = calls;
    }

    @Override
    public StorageTraits traits() {
        return storage.traits();
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> identity) {
        storage.identity(executor, calls.measure(Operation.IDENTITY, identity));
    }

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put) {
        storage.put(chunk, bytes, labels, executor, calls.measure(Operation.PUT, put));
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created) {
        storage.create(
                chunk,
                executor,
                calls.measure(
                        Operation.CREATE,
                        Callback.of(writer -> created.done(new MeasuredWriter(writer, calls)), created::failed)));
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read) {
        storage.read(chunk, offset, into, executor, calls.measure(Operation.READ, read));
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        storage.readLabels(chunk, executor, calls.measure(Operation.READ, labels));
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> length) {
        storage.length(chunk, executor, calls.measure(Operation.LENGTH, length));
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed) {
        storage.seal(chunk, executor, calls.measure(Operation.SEAL, sealed));
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted) {
        storage.delete(chunk, executor, calls.measure(Operation.DELETE, deleted));
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed) {
        storage.list(prefix, from, limit, executor, calls.measure(Operation.LIST, listed));
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged) {
        storage.merge(target, sources, labels, executor, calls.measure(Operation.MERGE, merged));
    }

    @Override
    public void close() {
        storage.close();
    }

    private record MeasuredWriter(ChunkWriter writer, StorageCallMetrics calls) implements ChunkWriter {
        @Override
        public String chunk() {
            return writer.chunk();
        }

        @Override
        public long length() {
            return writer.length();
        }

        @Override
        public void write(long offset, ByteBuf bytes, Callback<Long> written) {
            writer.write(offset, bytes, calls.measure(Operation.WRITE, written));
        }

        @Override
        public void write(
                long offset, ByteBuf bytes, LogRanges origin, List<ChunkLabel> labels, Callback<Long> written) {
            writer.write(offset, bytes, origin, labels, calls.measure(Operation.WRITE, written));
        }

        @Override
        public void seal(Callback<Long> sealed) {
            writer.seal(calls.measure(Operation.SEAL, sealed));
        }

        @Override
        public void close() {
            writer.close();
        }
    }
}
