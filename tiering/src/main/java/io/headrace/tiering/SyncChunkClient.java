/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/**
 * A blocking client for small chunks. Each method returns by the storage's deadline and throws {@link StorageException}
 * on failure.
 */
public final class SyncChunkClient {
    private static final int PAGE_SIZE = 1_000;

    private final ChunkStorage storage;

    /** Creates a client. The caller remains responsible for closing the storage. */
    public SyncChunkClient(ChunkStorage storage) {
        this.storage = storage;
    }

    /** See {@link ChunkStorage#identity}. */
    public String identity() {
        return await(callback -> storage.identity(Runnable::run, callback));
    }

    /** Creates a chunk containing the UTF-8 encoded text. */
    public void put(String chunk, String text) {
        ByteBuf bytes = Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.UTF_8));
        await((Callback<Done> callback) -> storage.put(chunk, bytes, Runnable::run, callback));
    }

    /** Reads an entire chunk as UTF-8. Returns empty if the chunk does not exist. */
    public Optional<String> read(String chunk) {
        try {
            int length =
                    Math.toIntExact(await((Callback<Long> callback) -> storage.length(chunk, Runnable::run, callback)));
            return Optional.of(length == 0 ? "" : new String(read(chunk, 0, length), StandardCharsets.UTF_8));
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Reads a range of at least one byte. */
    public byte[] read(String chunk, long offset, int length) {
        byte[] bytes = new byte[length];
        ByteBuf filled = await(callback ->
                storage.read(chunk, offset, Unpooled.wrappedBuffer(bytes).clear(), Runnable::run, callback));
        filled.release();
        return bytes;
    }

    /** Reads and discards a range of at least one byte, which verifies its checksums. */
    public void verify(String chunk, long offset, int length) {
        ByteBuf bytes = await(callback -> storage.read(
                chunk, offset, PooledByteBufAllocator.DEFAULT.directBuffer(length, length), Runnable::run, callback));
        bytes.release();
    }

    /** See {@link ChunkStorage#readLabels}. */
    public List<ChunkLabel> readLabels(String chunk) {
        return await(callback -> storage.readLabels(chunk, Runnable::run, callback));
    }

    boolean isEmpty() {
        ChunkPage page = await(callback -> storage.list("", null, 1, Runnable::run, callback));
        return page.chunks().isEmpty() && page.next() == null;
    }

    /** See {@link ChunkStorage#delete}. */
    public void delete(String chunk) {
        await((Callback<Done> callback) -> storage.delete(chunk, Runnable::run, callback));
    }

    /**
     * Lists the chunks under a prefix, which must be empty or end with a slash. The returned names are relative to the
     * prefix.
     */
    public NavigableSet<String> list(String prefix) {
        NavigableSet<String> names = new TreeSet<>();
        list(prefix, names::add);
        return names;
    }

    /** Like {@link #list(String)}, but keeps only one page in memory. */
    public void list(String prefix, Consumer<String> names) {
        String next = null;
        do {
            String from = next;
            ChunkPage page = await(callback -> storage.list(prefix, from, PAGE_SIZE, Runnable::run, callback));
            page.chunks().forEach(info -> names.accept(info.chunk().substring(prefix.length())));
            next = page.next();
        } while (next != null);
    }

    private static <T> T await(Consumer<Callback<T>> request) {
        CompletableFuture<T> response = new CompletableFuture<>();
        request.accept(Callback.of(response::complete, response::completeExceptionally));
        try {
            return response.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StorageException(
                    StorageException.Kind.UNAVAILABLE, "interrupted while waiting for the storage", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof StorageException failure ? failure : new IllegalStateException(e);
        }
    }
}
