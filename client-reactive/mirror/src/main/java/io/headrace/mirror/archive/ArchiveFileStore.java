/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.RejectedException;
import io.headrace.client.UnavailableException;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.claim.ArchiveClaim;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads and writes an archive's files. Each file is written in a single operation. Confined to the event loop. */
final class ArchiveFileStore {

    private final ChunkStorage storage;
    private final CallbackExecutor executor;

    ArchiveFileStore(ChunkStorage storage, CallbackExecutor executor) {
        this.storage = storage;
        this.executor = executor;
    }

    static <T> Future<T> toFuture(Consumer<Callback<T>> operation) {
        Promise<T> promise = Promise.promise();
        operation.accept(Callback.of(promise::complete, failure -> promise.fail(translateError(failure))));
        return promise.future();
    }

    private static HeadraceException translateError(StorageException failure) {
        String message = "archive storage error: " + failure.getMessage();
        return switch (failure.kind()) {
            case UNAVAILABLE, REFUSED -> new UnavailableException(message, failure);
            case ALREADY_EXISTS -> new ConflictException(message, failure);
            // Avoid NotFoundException, which callers interpret as a deleted stream or table.
            case NOT_FOUND, INVALID_OFFSET, CORRUPT ->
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
    Future<ArchiveDataFile> put(String name, ByteBuf bytes) {
        ArchiveDataFile file = new ArchiveDataFile(name, bytes.readableBytes(), ArchiveDataFile.checksumsOf(bytes));
        ByteBuf unreleasable = Unpooled.unreleasableBuffer(bytes);
        return ArchiveFileStore.<Done>toFuture(done -> storage.put(name, unreleasable, executor, done))
                .map(file);
    }

    /** Reads part of a data file, and verifies the blocks that contain it. */
    Future<ByteBuf> read(ArchiveDataFile file, long offset, int length) {
        long from = offset - offset % ArchiveDataFile.BLOCK_BYTES;
        long end = offset + length;
        long to = Math.min(file.length(), end + Math.floorMod(-end, ArchiveDataFile.BLOCK_BYTES));
        return read(file.name(), from, (int) (to - from)).map(blocks -> {
            if (!file.isIntact(from, blocks)) {
                throw new RejectedException("archive is corrupt: file " + file.name()
                        + " does not match its checksum; replace the file or use another archive");
            }
            return blocks.slice((int) (offset - from), length);
        });
    }

    private Future<ByteBuf> read(String name, long offset, int length) {
        // The storage fills all writable bytes.
        ByteBuf buffer = Unpooled.buffer(length, length);
        return toFuture(read -> storage.read(name, offset, buffer, executor, read));
    }

    private Future<ByteBuf> read(String name) {
        return ArchiveFileStore.<Long>toFuture(length -> storage.length(name, executor, length))
                .compose(length -> read(name, 0, length.intValue()));
    }

    Future<Void> delete(String name) {
        return ArchiveFileStore.<Done>toFuture(done -> storage.delete(name, executor, done))
                .mapEmpty();
    }

    /** Reads the current restore point, or returns empty if no backup has completed. */
    Future<Optional<RestorePoint>> readLatestPoint() {
        return ArchiveFileStore.<Integer>toFuture(found -> ArchiveClaim.latestPoint(storage, executor, found))
                .compose(number -> number == 0
                        ? requireNeverCompleted().map(Optional.<RestorePoint>empty())
                        : read(ArchiveClaim.pointName(number))
                                .map(bytes -> Optional.of(new RestorePoint(
                                        number,
                                        RestorePointFormat.fromBytes(
                                                ArchiveClaim.pointName(number), ByteBufUtil.getBytes(bytes))))));
    }

    private Future<Void> requireNeverCompleted() {
        return ArchiveFileStore.<Boolean>toFuture(found -> ArchiveClaim.wasCompleted(storage, executor, found))
                .compose(wasCompleted -> wasCompleted
                        ? Future.failedFuture(new RejectedException(
                                "archive is corrupt: a backup has completed, but its restore point is missing from"
                                        + " points/; replace the file or use another archive"))
                        : Future.succeededFuture());
    }

    /** A restore point's number and manifest. */
    record RestorePoint(int number, ArchiveManifest contents) {}
}
