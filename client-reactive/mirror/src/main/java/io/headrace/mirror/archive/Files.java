/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.RejectedException;
import io.headrace.client.UnavailableException;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and writes an archive's files. Each file is written in a single operation. Confined to the event loop. */
final class Files {
    private static final int PAGE = 1_000;

    private final ChunkStorage storage;
    private final CallbackExecutor executor;

    Files(ChunkStorage storage, CallbackExecutor executor) {
        this.storage = storage;
        this.executor = executor;
    }

    private static <T> Future<T> asked(Consumer<Callback<T>> question) {
        Promise<T> answer = Promise.promise();
        question.accept(Callback.of(answer::complete, failure -> answer.fail(error(failure))));
        return answer.future();
    }

    private static HeadraceException error(StorageException failure) {
        String message = "archive storage error: " + failure.getMessage();
        return switch (failure.kind()) {
            case UNAVAILABLE, REFUSED -> new UnavailableException(message, failure);
            case ALREADY_EXISTS -> new ConflictException(message, failure);
            // Avoid NotFoundException, which callers interpret as a deleted stream or table.
            case NOT_FOUND ->
                new RejectedException(
                        message + "; the archive is corrupt or was modified by a concurrent backup", failure);
            default -> new RejectedException(message);
        };
    }

    /**
     * Writes a file.
     *
     * @param bytes a heap buffer that may share components with other buffers, so the storage must not release it
     */
    Future<Void> put(String name, ByteBuf bytes) {
        ByteBuf kept = Unpooled.unreleasableBuffer(bytes);
        return Files.<Done>asked(done -> storage.put(name, kept, executor, done))
                .mapEmpty();
    }

    Future<ByteBuf> read(String name, long offset, int length) {
        // The storage fills all writable bytes.
        ByteBuf into = Unpooled.buffer(length, length);
        return asked(read -> storage.read(name, offset, into, executor, read));
    }

    Future<ByteBuf> read(String name) {
        return Files.<Long>asked(length -> storage.length(name, executor, length))
                .compose(length -> read(name, 0, length.intValue()));
    }

    Future<Void> delete(String name) {
        return Files.<Done>asked(done -> storage.delete(name, executor, done)).mapEmpty();
    }

    Future<List<String>> list(String prefix) {
        return list(prefix, null, new ArrayList<>());
    }

    private Future<List<String>> list(String prefix, @Nullable String from, List<String> found) {
        return Files.<ChunkPage>asked(page -> storage.list(prefix, from, PAGE, executor, page))
                .compose(page -> {
                    page.chunks().stream().map(ChunkInfo::chunk).forEach(found::add);
                    return page.next() == null ? Future.succeededFuture(found) : list(prefix, page.next(), found);
                });
    }
}
