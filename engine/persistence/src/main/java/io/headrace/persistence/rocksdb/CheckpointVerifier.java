/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.LogException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies and repairs the stored checkpoints of one owner. Files are read on the caller's thread, so a rate-limited pass does not delay
 * checkpoints. Repairs run in the upload queue, so they cannot race with deletions.
 */
final class CheckpointVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointVerifier.class);
    private static final long POLL_MILLIS = 200;

    private final CheckpointChunkStore chunks;
    private final CheckpointUploader uploads;
    private final SerialQueue uploadQueue;
    private final BooleanSupplier closed;
    private final Set<StoredFile> lost = ConcurrentHashMap.newKeySet();

    CheckpointVerifier(
            CheckpointChunkStore chunks, CheckpointUploader uploads, SerialQueue uploadQueue, BooleanSupplier closed) {
        this.chunks = chunks;
        this.uploads = uploads;
        this.uploadQueue = uploadQueue;
        this.closed = closed;
    }

    /** See {@link RocksCheckpointStore#verify}. */
    CheckpointVerification verify(LongConsumer bytesRead) {
        List<String> repaired = new ArrayList<>();
        List<String> unrepaired = new ArrayList<>();
        callInUploadQueue(this::loadFallback).ifPresent(file -> unrepaired.add(file.chunk()));
        List<List<StoredFile>> files = callInUploadQueue(uploads::neededCopies);
        for (List<StoredFile> copies : files) {
            StoredFile file = copies.get(0);
            List<StoredFile> intact = copies.stream()
                    .filter(copy -> chunks.isIntact(copy, bytesRead))
                    .toList();
            if (intact.isEmpty()) {
                if (runIfStillNeeded(file, () -> markLost(file))) {
                    unrepaired.add(file.chunk());
                }
            } else if (intact.size() < copies.size()) {
                StoredFile corrupt = intact.contains(file) ? file.copy() : file;
                if (runIfStillNeeded(file, () -> chunks.repair(corrupt, intact.get(0)))) {
                    LOG.warn(
                            "Checkpoint file {} was corrupt or missing and has been restored from its other copy",
                            corrupt.chunk());
                    repaired.add(corrupt.chunk());
                }
            }
        }
        long bytes = files.stream()
                .flatMap(List::stream)
                .mapToLong(StoredFile::length)
                .sum();
        return new CheckpointVerification(files.size(), bytes, repaired, unrepaired);
    }

    /** Looks up the files of the known checkpoints without reading them. Must run in the upload queue. */
    void findMissingFiles() {
        try {
            Set<String> stored = uploads.storedChunks();
            for (List<StoredFile> copies : uploads.neededCopies()) {
                if (!closed.getAsBoolean()
                        && !lost.contains(copies.get(0))
                        && copies.stream().map(StoredFile::chunk).noneMatch(stored::contains)) {
                    markLost(copies.get(0));
                }
            }
        } catch (LogException e) {
            LOG.debug("Failed to look up checkpoint files; the next verification will", e);
        }
    }

    private Optional<StoredFile> loadFallback() {
        Optional<StoredFile> corrupt = uploads.loadFallback();
        corrupt.ifPresent(this::markLost);
        return corrupt;
    }

    private void markLost(StoredFile file) {
        LOG.error("Checkpoint file {} has no intact copy; taking new checkpoints", file.chunk());
        uploads.discard(file);
        lost.add(file);
    }

    /** Returns the chunks that a current checkpoint depends on but that have no intact copy. Thread-safe. */
    List<String> lostFiles() {
        return lost.stream().map(StoredFile::chunk).sorted().toList();
    }

    boolean hasLostFiles() {
        return !lost.isEmpty();
    }

    /** Called in the upload queue when checkpoints have been replaced. */
    void onPublished() {
        if (hasLostFiles()) {
            lost.retainAll(uploads.neededFiles());
        }
    }

    /** Runs the action and returns true, unless the file became obsolete while it was being read. */
    private boolean runIfStillNeeded(StoredFile file, Runnable action) {
        return callInUploadQueue(() -> {
            boolean needed = uploads.neededFiles().contains(file);
            if (needed) {
                action.run();
            }
            return needed;
        });
    }

    private <T> T callInUploadQueue(Supplier<T> task) {
        CompletableFuture<T> result = CompletableFuture.supplyAsync(
                () -> {
                    throwIfClosed();
                    return task.get();
                },
                uploadQueue::execute);
        while (true) {
            try {
                return result.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                // A closed store drops its queued tasks.
                throwIfClosed();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new LogException(LogException.Kind.UNAVAILABLE, "verification was interrupted", e);
            } catch (ExecutionException e) {
                throw e.getCause() instanceof LogException failure ? failure : new IllegalStateException(e);
            }
        }
    }

    private void throwIfClosed() {
        if (closed.getAsBoolean()) {
            throw new LogException(LogException.Kind.UNAVAILABLE, "partition was closed during verification");
        }
    }
}
