/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fails or delays every n-th call, including writer calls, for testing code that uses a storage. Counting starts at the
 * first call, so failures are deterministic in single-threaded tests.
 */
public final class FaultyChunkStorage implements ChunkStorage {

    /** The type of fault to inject. */
    public enum Fault {
        /** Fails with UNAVAILABLE without executing the call. */
        NOT_EXECUTED,
        /** Executes the call, but reports UNAVAILABLE. */
        RESPONSE_LOST,
        /** Fails with FULL without executing the call. Calls that use no space fail with UNAVAILABLE. */
        FULL,
        /** Executes the call and delays the result by 500 ms. */
        DELAYED
    }

    private static final Executor DELAYED_EXECUTOR = CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS);

    private final ChunkStorage delegate;
    private final int interval;
    private final Fault fault;
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicInteger failures = new AtomicInteger();

    /**
     * Wraps a storage.
     *
     * @param interval injects a fault into every n-th call; 0 disables injection
     */
    public FaultyChunkStorage(ChunkStorage delegate, int interval, Fault fault) {
        this.delegate = delegate;
        this.interval = interval;
        this.fault = fault;
    }

    /** Returns the number of injected faults, including delays. */
    public int failures() {
        return failures.get();
    }

    @Override
    public StorageTraits traits() {
        return delegate.traits();
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> identity) {
        call(executor, identity, callback -> delegate.identity(executor, callback));
    }

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put) {
        call(
                true,
                executor,
                put,
                callback -> delegate.put(chunk, bytes, labels, executor, callback),
                bytes::release,
                done -> {});
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created) {
        call(
                true,
                executor,
                created,
                callback -> delegate.create(
                        chunk,
                        executor,
                        Callback.of(writer -> callback.done(new FaultyWriter(writer, executor)), callback::failed)),
                () -> {},
                ChunkWriter::close);
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read) {
        call(
                false,
                executor,
                read,
                callback -> delegate.read(chunk, offset, into, executor, callback),
                into::release,
                ByteBuf::release);
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        call(executor, labels, callback -> delegate.readLabels(chunk, executor, callback));
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> length) {
        call(executor, length, callback -> delegate.length(chunk, executor, callback));
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed) {
        call(executor, sealed, callback -> delegate.seal(chunk, executor, callback));
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted) {
        call(executor, deleted, callback -> delegate.delete(chunk, executor, callback));
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed) {
        call(executor, listed, callback -> delegate.list(prefix, from, limit, executor, callback));
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged) {
        call(executor, merged, callback -> delegate.merge(target, sources, labels, executor, callback));
    }

    @Override
    public void close() {
        delegate.close();
    }

    private <T> void call(CallbackExecutor executor, Callback<T> callback, Consumer<Callback<T>> operation) {
        call(false, executor, callback, operation, () -> {}, value -> {});
    }

    /**
     * Forwards a call or injects a fault.
     *
     * @param usesSpace whether the call can fail with FULL
     * @param release releases the input of a call that is not executed
     * @param discard disposes of a dropped result
     */
    private <T> void call(
            boolean usesSpace,
            CallbackExecutor executor,
            Callback<T> callback,
            Consumer<Callback<T>> operation,
            Runnable release,
            Consumer<? super T> discard) {
        if (interval == 0 || calls.incrementAndGet() % interval != 0) {
            operation.accept(callback);
            return;
        }
        int number = failures.incrementAndGet();
        if (fault == Fault.DELAYED) {
            operation.accept(Callback.of(
                    value -> DELAYED_EXECUTOR.execute(() -> executor.execute(() -> callback.done(value))),
                    error -> DELAYED_EXECUTOR.execute(() -> executor.execute(() -> callback.failed(error)))));
            return;
        }
        StorageException.Kind kind =
                usesSpace && fault == Fault.FULL ? StorageException.Kind.FULL : StorageException.Kind.UNAVAILABLE;
        StorageException failure = new StorageException(kind, "injected failure " + number + ": " + fault);
        if (fault == Fault.RESPONSE_LOST) {
            operation.accept(Callback.of(
                    value -> {
                        discard.accept(value);
                        callback.failed(failure);
                    },
                    ignored -> callback.failed(failure)));
            return;
        }
        release.run();
        executor.execute(() -> callback.failed(failure));
    }

    /** A writer that fails permanently after its first failure, like a real writer. */
    private final class FaultyWriter implements ChunkWriter {
        private final ChunkWriter writer;
        private final CallbackExecutor executor;
        private @Nullable StorageException terminalFailure;

        FaultyWriter(ChunkWriter writer, CallbackExecutor executor) {
            this.writer = writer;
            this.executor = executor;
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
            if (failIfTerminated(written)) {
                bytes.release();
                return;
            }
            call(
                    true,
                    executor,
                    terminateOnFailure(written),
                    callback -> writer.write(offset, bytes, callback),
                    bytes::release,
                    length -> {});
        }

        @Override
        public void seal(Callback<Long> sealed) {
            if (!failIfTerminated(sealed)) {
                FaultyChunkStorage.this.call(executor, terminateOnFailure(sealed), writer::seal);
            }
        }

        @Override
        public void close() {
            writer.close();
        }

        private boolean failIfTerminated(Callback<Long> callback) {
            StorageException failure = terminalFailure;
            if (failure != null) {
                executor.execute(() -> callback.failed(failure));
            }
            return failure != null;
        }

        private Callback<Long> terminateOnFailure(Callback<Long> callback) {
            return Callback.of(callback::done, failure -> {
                if (failure.kind() != StorageException.Kind.BAD_REQUEST
                        && failure.kind() != StorageException.Kind.INVALID_OFFSET) {
                    terminalFailure = failure;
                    writer.close();
                }
                callback.failed(failure);
            });
        }
    }
}
