/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A storage in a permanent outage: every operation fails with UNAVAILABLE. */
public final class OfflineStorage implements ChunkStorage {
    public static final ChunkStorage INSTANCE = new OfflineStorage();

    private OfflineStorage() {}

    private static void fail(CallbackExecutor executor, Callback<?> callback) {
        executor.execute(() ->
                callback.failed(new StorageException(StorageException.Kind.UNAVAILABLE, "the storage is offline")));
    }

    @Override
    public StorageTraits traits() {
        return new StorageTraits(true, 1, 1, false);
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> callback) {
        fail(executor, callback);
    }

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> callback) {
        bytes.release();
        fail(executor, callback);
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> callback) {
        fail(executor, callback);
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> callback) {
        into.release();
        fail(executor, callback);
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> callback) {
        fail(executor, callback);
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> callback) {
        fail(executor, callback);
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> callback) {
        fail(executor, callback);
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> callback) {
        fail(executor, callback);
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> callback) {
        fail(executor, callback);
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> callback) {
        fail(executor, callback);
    }

    @Override
    public void close() {}
}
