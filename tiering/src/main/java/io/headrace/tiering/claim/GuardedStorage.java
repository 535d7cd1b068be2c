/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageTraits;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A storage view that rejects modifications with REFUSED unless the caller owns the storage. Closing the view closes
 * the storage.
 */
public class GuardedStorage implements ChunkStorage {
    private final ChunkStorage storage;
    private final Policy policy;
    private final StorageException.Kind rejectionKind;

    enum Change {
        WRITE,
        SEAL,
        DELETE
    }

    /** Decides which changes a claim currently allows. */
    interface Policy {
        /** Returns the reason for rejecting a change, or empty if it is allowed. */
        Optional<String> rejection(Change change, String chunk);
    }

    GuardedStorage(ChunkStorage storage, Policy policy) {
        this(storage, policy, StorageException.Kind.REFUSED);
    }

    private GuardedStorage(ChunkStorage storage, Policy policy, StorageException.Kind rejectionKind) {
        this.rejectionKind = rejectionKind;
        this.storage = storage;
        this.policy = policy;
    }

    /** Returns a view that never creates, changes or deletes a chunk. */
    public static ChunkStorage readOnly(ChunkStorage storage) {
        return new GuardedStorage(storage, (change, chunk) -> Optional.of("the storage was opened read-only"));
    }

    /** Returns a view that rejects new chunks with FULL while there is a shortage. Claim tokens replace each other, so they are exempt. */
    public static ChunkStorage fullWhile(ChunkStorage storage, Supplier<Optional<String>> shortage) {
        return new GuardedStorage(
                storage,
                (change, chunk) -> change == Change.WRITE && !chunk.startsWith(ClaimToken.ROOT)
                        ? shortage.get()
                        : Optional.empty(),
                StorageException.Kind.FULL);
    }

    private boolean permitsChange(Change change, String chunk, CallbackExecutor executor, Callback<?> callback) {
        Optional<String> reason = policy.rejection(change, chunk);
        reason.ifPresent(text -> executor.execute(() -> callback.failed(new StorageException(rejectionKind, text))));
        return reason.isEmpty();
    }

    @Override
    public StorageTraits traits() {
        return storage.traits();
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> callback) {
        storage.identity(executor, callback);
    }

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> callback) {
        if (permitsChange(Change.WRITE, chunk, executor, callback)) {
            storage.put(chunk, bytes, labels, executor, callback);
        } else {
            bytes.release();
        }
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> callback) {
        if (permitsChange(Change.WRITE, chunk, executor, callback)) {
            storage.create(chunk, executor, callback);
        }
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> callback) {
        storage.read(chunk, offset, into, executor, callback);
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        storage.readLabels(chunk, executor, labels);
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> callback) {
        storage.length(chunk, executor, callback);
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> callback) {
        if (permitsChange(Change.SEAL, chunk, executor, callback)) {
            storage.seal(chunk, executor, callback);
        }
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> callback) {
        if (permitsChange(Change.DELETE, chunk, executor, callback)) {
            storage.delete(chunk, executor, callback);
        }
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> callback) {
        storage.list(prefix, from, limit, executor, callback);
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> callback) {
        if (permitsChange(Change.WRITE, target, executor, callback)) {
            storage.merge(target, sources, labels, executor, callback);
        }
    }

    @Override
    public void close() {
        storage.close();
    }
}
