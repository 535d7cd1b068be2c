/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A blocking storage client for tests. Each method submits its call on the test loop and returns the result or throws
 * the failure.
 */
public final class TestChunkClient {
    /** Options with a deadline long enough for a busy machine, for tests that do not exercise timeouts. */
    public static final StorageOptions LONG_TIMEOUT_OPTIONS = StorageOptions.DEFAULTS.withDeadlineMillis(240_000);

    private final ChunkStorage storage;
    private final TestLoop loop;

    public TestChunkClient(ChunkStorage storage, TestLoop loop) {
        this.storage = storage;
        this.loop = loop;
    }

    public ChunkStorage storage() {
        return storage;
    }

    public String identity() {
        return await(this.<String>call(callback -> storage.identity(loop, callback)));
    }

    public void put(String chunk, byte[] bytes, ChunkLabel... labels) {
        await(putAsync(chunk, bytes, labels));
    }

    public CompletableFuture<Done> putAsync(String chunk, byte[] bytes, ChunkLabel... labels) {
        return call(callback -> storage.put(chunk, buffer(bytes), List.of(labels), loop, callback));
    }

    public Writer create(String chunk) {
        return new Writer(await(this.<ChunkWriter>call(callback -> storage.create(chunk, loop, callback))));
    }

    public byte[] read(String chunk, long offset, int length) {
        return await(readAsync(chunk, offset, length));
    }

    public CompletableFuture<byte[]> readAsync(String chunk, long offset, int length) {
        return this.<ByteBuf>call(callback -> storage.read(
                        chunk, offset, PooledByteBufAllocator.DEFAULT.directBuffer(length, length), loop, callback))
                .thenApply(bytes -> {
                    try {
                        return ByteBufUtil.getBytes(bytes);
                    } finally {
                        bytes.release();
                    }
                });
    }

    public long length(String chunk) {
        return await(this.<Long>call(callback -> storage.length(chunk, loop, callback)));
    }

    /** Returns whether the chunk exists. Rethrows any failure other than NOT_FOUND. */
    public boolean exists(String chunk) {
        try {
            return length(chunk) >= 0;
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.NOT_FOUND) {
                return false;
            }
            throw e;
        }
    }

    public long seal(String chunk) {
        return await(this.<Long>call(callback -> storage.seal(chunk, loop, callback)));
    }

    public void delete(String chunk) {
        await(this.<Done>call(callback -> storage.delete(chunk, loop, callback)));
    }

    public ChunkPage page(String prefix, @Nullable String from, int limit) {
        return await(this.<ChunkPage>call(callback -> storage.list(prefix, from, limit, loop, callback)));
    }

    /** Returns the chunks from all pages of a listing. */
    public List<ChunkInfo> list(String prefix, int limit) {
        List<ChunkInfo> all = new ArrayList<>();
        ChunkPage page = page(prefix, null, limit);
        all.addAll(page.chunks());
        while (page.next() != null) {
            page = page(prefix, page.next(), limit);
            all.addAll(page.chunks());
        }
        return all;
    }

    public long merge(String target, List<ChunkSlice> sources, ChunkLabel... labels) {
        return await(this.<Long>call(callback -> storage.merge(target, sources, List.of(labels), loop, callback)));
    }

    public List<ChunkLabel> readLabels(String chunk) {
        return await(this.<List<ChunkLabel>>call(callback -> storage.readLabels(chunk, loop, callback)));
    }

    /** Submits a call on the test loop. */
    public <T> CompletableFuture<T> call(Consumer<Callback<T>> operation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Callback<T> callback = Callback.of(
                value -> complete(result, () -> result.complete(value)),
                failure -> complete(result, () -> result.completeExceptionally(failure)));
        loop.execute(() -> operation.accept(callback));
        return result;
    }

    private void complete(CompletableFuture<?> result, Runnable completion) {
        if (!loop.inLoop()) {
            result.completeExceptionally(
                    new AssertionError("callback invoked on unexpected thread " + Thread.currentThread()));
        } else if (result.isDone()) {
            throw new AssertionError("callback invoked twice");
        } else {
            completion.run();
        }
    }

    /** Waits for a result, rethrowing a {@link StorageException} on failure. */
    public static <T> T await(CompletableFuture<T> result) {
        try {
            return result.get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StorageException failure) {
                throw failure;
            }
            throw new AssertionError(e.getCause());
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError("storage operation did not complete", e);
        }
    }

    /** Returns a label whose content differs for each range. */
    public static ChunkLabel label(long offset, int length) {
        return new ChunkLabel(offset, length, Unpooled.wrappedBuffer(SeededBytes.of(offset + length, 20)));
    }

    static ByteBuf buffer(byte[] bytes) {
        return PooledByteBufAllocator.DEFAULT
                .directBuffer(Math.max(1, bytes.length))
                .writeBytes(bytes);
    }

    /** A blocking chunk writer for tests. */
    public final class Writer {
        private final ChunkWriter writer;

        private Writer(ChunkWriter writer) {
            this.writer = writer;
        }

        public long write(long offset, byte[] bytes) {
            return await(writeAsync(offset, bytes));
        }

        public long write(byte[] bytes, ChunkLabel label) {
            return await(TestChunkClient.this.<Long>call(callback ->
                    writer.write(label.offset(), buffer(bytes), new LogRanges(""), List.of(label), callback)));
        }

        public CompletableFuture<Long> writeAsync(long offset, byte[] bytes) {
            return call(callback -> writer.write(offset, buffer(bytes), callback));
        }

        public long seal() {
            return await(TestChunkClient.this.<Long>call(writer::seal));
        }

        public long length() {
            return await(TestChunkClient.this.<Long>call(callback -> callback.done(writer.length())));
        }

        public void close() {
            await(TestChunkClient.this.<Done>call(callback -> {
                writer.close();
                callback.done(Done.DONE);
            }));
        }
    }
}
