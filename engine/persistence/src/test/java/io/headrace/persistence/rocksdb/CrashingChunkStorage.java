/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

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
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A storage wrapper that simulates a process crash at a given operation. All subsequent operations fail and have no
 * effect.
 */
final class CrashingChunkStorage implements ChunkStorage {
    private final ChunkStorage storage;
    private final StorageTraits traits;
    private final AtomicInteger operations = new AtomicInteger();
    private volatile int last = Integer.MAX_VALUE;
    private volatile boolean lastTakesEffect;
    private volatile boolean outOfMemory;
    private volatile boolean hanging;
    private volatile String undeletableChunk = "";

    CrashingChunkStorage(ChunkStorage storage) {
        this(storage, storage.traits());
    }

    CrashingChunkStorage(ChunkStorage storage, StorageTraits traits) {
        this.storage = storage;
        this.traits = traits;
    }

    /** Returns the number of operations so far. */
    int operations() {
        return operations.get();
    }

    /** Crashes at the operation with the given zero-based index, either before or after it takes effect. */
    void crashAt(int operation, boolean takesEffect) {
        lastTakesEffect = takesEffect;
        last = operation;
    }

    /** Sets whether operations throw {@link OutOfMemoryError}. */
    void setOutOfMemory(boolean enabled) {
        outOfMemory = enabled;
    }

    /** Makes all subsequent operations hang. */
    void hang() {
        hanging = true;
    }

    /** Makes deletion of the given chunk fail. */
    void failDeletionOf(String chunk) {
        undeletableChunk = chunk;
    }

    /** Returns whether the simulated crash has occurred. */
    boolean hasCrashed() {
        return operations.get() > last;
    }

    private static <T> Callback<T> failAfterCompletion(Callback<T> callback) {
        return Callback.of(
                value -> {
                    ReferenceCountUtil.release(value);
                    callback.failed(crashException());
                },
                failure -> callback.failed(crashException()));
    }

    private static StorageException crashException() {
        return new StorageException(StorageException.Kind.UNAVAILABLE, "simulated process crash");
    }

    private <T> void run(Callback<T> callback, Consumer<Callback<T>> operation) {
        run(null, callback, operation);
    }

    /** Runs an operation, or releases its buffer if a fault is injected instead. */
    private <T> void run(@Nullable ByteBuf buffer, Callback<T> callback, Consumer<Callback<T>> operation) {
        if (outOfMemory) {
            ReferenceCountUtil.release(buffer);
            throw new OutOfMemoryError("injected failure");
        }
        if (hanging) {
            ReferenceCountUtil.release(buffer);
            return;
        }
        int number = operations.getAndIncrement();
        if (number < last) {
            operation.accept(callback);
        } else if (number == last && lastTakesEffect) {
            operation.accept(failAfterCompletion(callback));
        } else {
            ReferenceCountUtil.release(buffer);
            callback.failed(crashException());
        }
    }

    @Override
    public StorageTraits traits() {
        return traits;
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> identity) {
        run(identity, callback -> storage.identity(executor, callback));
    }

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put) {
        run(bytes, put, callback -> storage.put(chunk, bytes, labels, executor, callback));
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created) {
        run(
                created,
                callback -> storage.create(
                        chunk,
                        executor,
                        Callback.of(writer -> callback.done(new CrashingWriter(writer)), callback::failed)));
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read) {
        run(read, callback -> storage.read(chunk, offset, into, executor, callback));
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        throw new UnsupportedOperationException("only a rebuild reads labels");
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> length) {
        run(length, callback -> storage.length(chunk, executor, callback));
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed) {
        run(sealed, callback -> storage.seal(chunk, executor, callback));
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted) {
        if (chunk.equals(undeletableChunk)) {
            deleted.failed(new StorageException(StorageException.Kind.UNAVAILABLE, "injected failure"));
        } else {
            run(deleted, callback -> storage.delete(chunk, executor, callback));
        }
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed) {
        run(listed, callback -> storage.list(prefix, from, limit, executor, callback));
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged) {
        throw new UnsupportedOperationException("checkpoints are not merged");
    }

    @Override
    public void close() {}

    private final class CrashingWriter implements ChunkWriter {
        private final ChunkWriter writer;

        CrashingWriter(ChunkWriter writer) {
            this.writer = writer;
        }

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
            run(bytes, written, callback -> writer.write(offset, bytes, callback));
        }

        @Override
        public void seal(Callback<Long> sealed) {
            run(sealed, writer::seal);
        }

        @Override
        public void close() {
            writer.close();
        }
    }
}
