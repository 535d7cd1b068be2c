/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.engine.log.LogException;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.persistence.journal.JournalErasure;
import io.headrace.platform.DaemonThreads;
import io.headrace.server.health.Problem;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.retained.RetainedFileManager;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code headrace compact} on a standalone server: erases everything that clients had deleted when it started,
 * and removes every journal file and retained file that existed then.
 * One compaction runs at a time, on its own thread, and clients poll for the result. Thread-safe.
 */
public final class StorageCompactor implements AutoCloseable {

    private static final long POLL_MILLIS = 100;
    private static final long STALL_MINUTES = 5;

    /** How long a request waits for the result before it reports progress. */
    private static final long RESPONSE_MILLIS = 1_000;

    /** The number of results that are kept for clients that have not polled yet. */
    private static final int MAX_RUNS = 16;

    /** Problems that prevent the logs from being truncated. */
    private static final Set<Problem.Kind> BLOCKING =
            Set.of(Problem.Kind.STORAGE_FAILS, Problem.Kind.CHECKPOINT_FAILING, Problem.Kind.PARTITION_UNAVAILABLE);

    private final Instant serverStart;
    private final Path data;
    private final PartitionEraser partitions;
    private final LocalJournal journal;
    private final LongTermStorage storage;
    private final Supplier<List<Problem>> problems;
    private final ExecutorService executor =
            Executors.newSingleThreadExecutor(DaemonThreads.factory("storage-compactor"));

    /** Results by run ID, oldest first. Guarded by this. */
    private final Map<String, CompletableFuture<JsonObject>> runs = new LinkedHashMap<>();

    /**
     * @param serverStart a time before this server wrote any file
     * @param problems supplies the server's current problems on any thread
     */
    public StorageCompactor(
            Instant serverStart,
            Path data,
            LocalJournal journal,
            LongTermStorage storage,
            PartitionEraser partitions,
            Supplier<List<Problem>> problems) {
        this.serverStart = serverStart;
        this.data = data;
        this.partitions = partitions;
        this.journal = journal;
        this.storage = storage;
        this.problems = problems;
    }

    /**
     * Starts a compaction unless one with this ID exists. Does not block.
     *
     * @return within a second, {@code done}, {@code retainedBytes} and, after a failure, {@code error}
     */
    public synchronized CompletionStage<JsonObject> poll(String id) {
        if (!runs.containsKey(id) && runs.size() == MAX_RUNS) {
            Iterator<CompletableFuture<JsonObject>> oldest = runs.values().iterator();
            if (!oldest.next().isDone()) {
                return CompletableFuture.completedStage(
                        failure(MAX_RUNS + " compactions are pending; wait for them to finish"));
            }
            oldest.remove();
        }
        return runs.computeIfAbsent(id, key -> CompletableFuture.supplyAsync(this::run, executor))
                .copy()
                .completeOnTimeout(status(false), RESPONSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private JsonObject run() {
        try {
            erase();
            return status(true);
        } catch (IOException | LogException | StorageException e) {
            return failure(e.getMessage());
        } catch (ExecutionException e) {
            return failure(Objects.requireNonNullElse(e.getCause(), e).getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return failure("the server is shutting down; run the command again after the restart");
        }
    }

    private void erase() throws IOException, ExecutionException, InterruptedException {
        journal.requireSpaceForErasure();
        // First, because the records that remove the names contain them.
        await(partitions.eraseDeletedNames());
        try (JournalErasure erasure = journal.logs().erase()) {
            // Afterwards, all earlier data is in chunks, and all earlier changes are in rows and snapshots.
            awaitErased(erasure);
            await(partitions.eraseTruncatedData());
            await(partitions.eraseRemovedRows());
            awaitChunkDeletions();
            Optional<RetainedFileManager> retained = storage.retainedFiles();
            if (retained.isPresent()) {
                retained.get().compact().get();
            } else if (storage.hasRetainedFiles()) {
                throw new IOException(
                        "another server manages the retained files of this storage; stop it and restart this one");
            }
            // A file may have been on its way back to the journal when the erasure started.
            awaitErased(erasure);
        }
        storage.deleteTemporaryFiles(serverStart);
        ChunkStorages.deleteTemporaryFiles(data.resolve(LocalJournal.CHECKPOINTS), serverStart);
    }

    private void await(CompletableFuture<Void> step) throws IOException, ExecutionException, InterruptedException {
        while (true) {
            try {
                step.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException e) {
                failIfBlocked();
            }
        }
    }

    private void awaitErased(JournalErasure erasure) throws IOException, InterruptedException {
        ProgressWaiter waiter = new ProgressWaiter();
        while (!erasure.poll()) {
            waiter.pause(erasure.remainingFiles(), "journal files");
        }
    }

    /** Waits until each partition has been without pending deletions once, which also happens under load. */
    private void awaitChunkDeletions() throws IOException, InterruptedException {
        Set<String> busy = new HashSet<>(storage.statuses().keySet());
        ProgressWaiter waiter = new ProgressWaiter();
        while (!busy.isEmpty()) {
            waiter.pause(
                    storage.statuses().values().stream()
                            .mapToLong(TierStatus::chunks)
                            .sum(),
                    "unused chunks");
            storage.statuses().forEach((partition, status) -> {
                if (!status.isDeleting()) {
                    busy.remove(partition);
                }
            });
        }
    }

    private void failIfBlocked() throws IOException {
        for (Problem problem : problems.get()) {
            if (BLOCKING.contains(problem.kind())) {
                throw new IOException(problem.subject() + ": " + problem.message());
            }
        }
    }

    /** Waits between polls, and gives up if the server has a blocking problem or the remaining work stops shrinking. */
    private final class ProgressWaiter {
        private long lowest = Long.MAX_VALUE;
        private long lastProgressNanos;

        void pause(long remaining, String items) throws IOException, InterruptedException {
            failIfBlocked();
            if (remaining < lowest) {
                lowest = remaining;
                lastProgressNanos = System.nanoTime();
            } else if (System.nanoTime() - lastProgressNanos > TimeUnit.MINUTES.toNanos(STALL_MINUTES)) {
                throw new IOException("deleting " + items + " made no progress for " + STALL_MINUTES
                        + " minutes; check the server log and the disk");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private JsonObject status(boolean isDone) {
        return new JsonObject()
                .put("done", isDone)
                .put(
                        "retainedBytes",
                        storage.retainedFiles().map(RetainedFileManager::bytes).orElse(0L));
    }

    private JsonObject failure(@Nullable String message) {
        return status(true).put("error", String.valueOf(message));
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
