/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.state.Layer;
import io.headrace.engine.state.StateBase;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Manages a partition's rows and checkpoints for one owner. Database writes and chunk transfers use separate queues, so
 * rows can be written while a checkpoint is being uploaded or other partitions are being restored, which can take
 * minutes.
 */
final class RocksPartitionCheckpoints implements PartitionCheckpoints {
    /** A stopping node has only a few seconds for its handovers. */
    private static final long MAX_LOOKUP_MILLIS = 1_000;

    private final String partition;

    private final Loop loop;
    private final BooleanSupplier mayEmbed;
    private final RocksSharedResources memory;
    private final CheckpointChunkStore chunks;
    private final Executor readers;
    private final Executor localRestores;
    private final LocalCheckpointCache cache;
    private final SerialQueue restoreQueue;
    private final SerialQueue writeQueue;
    private final SerialQueue uploadQueue;
    private final DatabaseDirectoryManager directory;
    private final CheckpointUploader uploads;
    private final CheckpointVerifier verifier;
    private final CheckpointEraser eraser;
    private final boolean isLocal;
    private final Optional<CheckpointReplicator> replicator;
    private final Map<String, RocksPartitionCheckpoints> owners;
    private volatile boolean closed;

    /** The corruption detected in a database file, or null. It can only be resolved by rebuilding the database. */
    private volatile @Nullable RocksDBException corruption;

    /** Accessed only on the event loop. */
    private StateBase base = StateBase.EMPTY;

    /** Changed only in the write queue. Null before the restore and after closing. */
    private volatile @Nullable RocksStateBase opened;

    RocksPartitionCheckpoints(
            String partition,
            long epoch,
            Loop loop,
            RocksCheckpointStore store,
            SerialQueue restoreQueue,
            SerialQueue writeQueue,
            SerialQueue uploadQueue) {
        this.partition = partition;

        this.loop = loop;
        this.mayEmbed = store::mayEmbed;
        this.memory = store.memory();
        this.chunks = store.chunks();
        this.readers = store.readers();
        this.localRestores = store.localRestores();
        this.cache = store.cache();
        this.restoreQueue = restoreQueue;
        this.writeQueue = writeQueue;
        this.uploadQueue = uploadQueue;
        this.directory = new DatabaseDirectoryManager(store.directory().resolve(partition), epoch);
        this.uploads = new CheckpointUploader(chunks, partition, epoch, () -> closed);
        this.verifier = new CheckpointVerifier(chunks, uploads, uploadQueue, () -> closed);
        this.eraser = new CheckpointEraser(uploads, this::runOnLoop, writeQueue::execute, uploadQueue::execute);
        this.owners = store.owners();
        this.isLocal = store.isLocal();
        this.replicator = store.replicator();
    }

    @Override
    public void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> callback) {
        Callback<ByteBuf> restored = Callback.of(
                snapshot -> {
                    replicator.ifPresent(copies -> copies.onRestored(partition, checkpoint));
                    // Only now, because recovery could have needed the local copy of the previous checkpoint.
                    uploadQueue.execute(() -> {
                        if (!closed) {
                            cache.retainOnly(partition, checkpoint);
                        }
                    });
                    callback.done(snapshot);
                },
                callback::failed);
        localRestores.execute(() -> runRestoreStep(restored, () -> {
            if (checkpoint == null) {
                return emptyState();
            }
            InitialState local = loadLocal(checkpoint);
            if (local == null) {
                restoreQueue.execute(() -> runRestoreStep(restored, () -> fetch(checkpoint)));
            }
            return local;
        }));
    }

    private interface RestoreStep {
        /** Returns null if a later step completes the restore. */
        @Nullable
        InitialState run() throws IOException;
    }

    private void runRestoreStep(Callback<ByteBuf> restored, RestoreStep step) {
        try {
            InitialState state = closed ? null : step.run();
            if (state != null) {
                writeQueue.execute(() -> completeRestore(state, restored));
            }
        } catch (IOException | RuntimeException | Error e) {
            runOnLoop(() -> restored.failed(toLogException("restore rows", e)));
        }
    }

    private void completeRestore(InitialState fetched, Callback<ByteBuf> restored) {
        ByteBuf snapshot = fetched.snapshot;
        try {
            // A database opened after close() would be leaked.
            if (!closed) {
                open(fetched);
            }
        } catch (RuntimeException | Error e) {
            snapshot.release();
            runOnLoop(() -> restored.failed(toLogException("restore rows", e)));
            return;
        }
        RocksStateBase rows = opened;
        if (closed) {
            snapshot.release();
            return;
        }
        loop.execute(() -> {
            if (closed) {
                snapshot.release();
                return;
            }
            base = rows == null ? StateBase.EMPTY : rows;
            owners.put(partition, this);
            restored.done(snapshot);
        });
    }

    /**
     * The initial state for a new owner.
     *
     * @param rows the database directory
     * @param description describes the database's origin in error messages
     * @param onOpen runs once the database is open
     */
    private record InitialState(ByteBuf snapshot, Path rows, String description, Runnable onOpen) {}

    private InitialState emptyState() throws IOException {
        return new InitialState(Unpooled.EMPTY_BUFFER, directory.newPath("rows"), "an empty database", () -> {});
    }

    private @Nullable InitialState loadLocal(Checkpoint checkpoint) throws IOException {
        LocalCheckpointCache.Entry cached = cache.get(partition, checkpoint);
        ByteBuf snapshot = cached == null ? null : cached.readSnapshot().orElse(null);
        if (cached == null || snapshot == null) {
            return null;
        }
        Path rows = directory.build(cached.stored().manifest(), List.of(cached.directory()), (table, target) -> {
            if (table.isEmbedded()) {
                uploads.read(checkpoint).loadTable(table, target, chunks);
            } else {
                chunks.load(table, target);
            }
        });
        return new InitialState(snapshot, rows, checkpoint.toString(), () -> {
            uploads.onRestoredLocally(checkpoint, cached.stored());
            uploadQueue.execute(verifier::findMissingFiles);
        });
    }

    private InitialState fetch(Checkpoint checkpoint) throws IOException {
        ManifestChunk content = uploads.read(checkpoint);
        Manifest manifest = content.manifest();
        StoredCheckpoint stored = StoredCheckpoint.of(checkpoint, content);
        ByteBuf snapshot = content.loadSnapshot(chunks);
        boolean complete = false;
        try {
            Path rows =
                    directory.build(manifest, List.of(), (table, target) -> content.loadTable(table, target, chunks));
            List<StoredFile> existingTables = uploads.existingTables(manifest);
            cache.add(partition, checkpoint, stored, rows, snapshot);
            complete = true;
            return new InitialState(
                    snapshot,
                    rows,
                    checkpoint.toString(),
                    () -> uploads.onRestored(checkpoint, stored, existingTables));
        } finally {
            if (!complete) {
                snapshot.release();
            }
        }
    }

    private void open(InitialState fetched) {
        closeDatabase();
        open(fetched.rows, fetched.description);
        fetched.onOpen.run();
    }

    private void open(Path path, String description) {
        try {
            opened = new RocksStateBase(partition, new RowDatabase(memory, path), loop, readers);
            directory.deleteAllExcept(path);
        } catch (RocksDBException e) {
            if (RowDatabase.isDiskFull(e)) {
                directory.deleteAllExcept(path);
            } else {
                DatabaseDirectoryManager.delete(path);
            }
            throw new LogException(
                    RowDatabase.isCorruption(e) ? LogException.Kind.CORRUPT : LogException.Kind.LOCAL,
                    "failed to open rows from " + description + ": " + e.getMessage(),
                    e);
        }
    }

    private void closeDatabase() {
        RocksStateBase rows = opened;
        opened = null;
        if (rows != null) {
            rows.close();
        }
    }

    @Override
    public StateBase base() {
        return base;
    }

    @Override
    public void write(Layer layer, Callback<Done> written) {
        writeQueue.execute(() -> {
            RocksStateBase rows = opened;
            if (closed || rows == null) {
                return;
            }
            try {
                RocksDBException found = corruption;
                if (found != null) {
                    throw found;
                }
                rows.database().write(layer);
                runOnLoop(() -> written.done(Done.DONE));
            } catch (RocksDBException e) {
                runOnLoop(() -> written.failed(new LogException(
                        RowDatabase.isDiskFull(e) ? LogException.Kind.LOCAL : LogException.Kind.CORRUPT,
                        "failed to write rows of " + partition + ": " + e.getMessage(),
                        e)));
            } catch (RuntimeException | Error e) {
                runOnLoop(() -> written.failed(toLogException("write rows", e)));
            }
        });
    }

    /**
     * Wraps any failure, even an {@link OutOfMemoryError}, for delivery to a callback. Otherwise the partition would
     * wait indefinitely.
     */
    private LogException toLogException(String description, Throwable cause) {
        if (cause instanceof LogException logException) {
            return logException;
        }
        boolean isDiskError = cause instanceof IOException
                || cause instanceof UncheckedIOException
                || cause instanceof RocksDBException;
        return new LogException(
                isDiskError ? LogException.Kind.LOCAL : LogException.Kind.UNAVAILABLE,
                "failed to " + description + " of " + partition + ": " + cause,
                cause);
    }

    @Override
    public void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved) {
        writeQueue.execute(() -> {
            RocksStateBase rows = opened;
            if (rows == null) {
                snapshot.release();
                return;
            }
            Path files;
            try {
                rows.database().flush();
                files = directory.newPath("checkpoint");
                rows.database().checkpoint(files);
            } catch (RocksDBException | IOException | RuntimeException | Error e) {
                snapshot.release();
                runOnLoop(() -> saved.failed(toLogException("checkpoint rows", e)));
                return;
            }

            uploadQueue.execute(() -> upload(frame, files, snapshot, saved));
        });
    }

    private void upload(long frame, Path files, ByteBuf snapshot, Callback<Checkpoint> saved) {
        try {
            verify(files);
            Checkpoint checkpoint = uploads.save(frame, files, snapshot, mayEmbed.getAsBoolean());
            cache.add(partition, checkpoint, uploads.describe(checkpoint), files, snapshot);
            runOnLoop(() -> saved.done(checkpoint));
        } catch (RocksDBException | IOException | RuntimeException | Error e) {
            runOnLoop(() -> saved.failed(toLogException("store a checkpoint", e)));
        } finally {
            snapshot.release();
            DatabaseDirectoryManager.delete(files);
        }
    }

    /**
     * Verifies files before upload. A file corrupted on disk would otherwise be stored with a matching checksum, and
     * two checkpoints later its rows would have neither an intact copy nor a log to replay them from.
     */
    private void verify(Path files) throws RocksDBException, IOException {
        try {
            RowDatabase.verify(files, uploads.newTables(files));
        } catch (RocksDBException e) {
            if (RowDatabase.isCorruption(e)) {
                corruption = e;
            }
            throw e;
        }
    }

    @Override
    public void published(List<Checkpoint> kept, List<Checkpoint> dropped) {
        replicator.ifPresent(copies -> copies.onPublished(partition, kept));
        uploadQueue.execute(() -> {
            if (!closed) {
                cache.retainOnly(partition, kept.get(0));
                eraser.onPublished(kept, uploads.onPublished(kept));
                verifier.onPublished();
            }
        });
    }

    @Override
    public void setFallback(Checkpoint fallback) {
        uploadQueue.execute(() -> uploads.setFallback(fallback));
    }

    @Override
    public void findMissingFiles(Runnable done) {
        var unused = CompletableFuture.runAsync(verifier::findMissingFiles, uploadQueue::execute)
                .orTimeout(MAX_LOOKUP_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((result, cause) -> runOnLoop(done));
    }

    @Override
    public boolean needsReplacement() {
        return verifier.hasLostFiles() || eraser.needsCheckpoint();
    }

    @Override
    public long rebuildFrame(List<Checkpoint> published) {
        if (replicator.isPresent()) {
            return replicator.get().copiedFrame(partition);
        }
        return isLocal ? Long.MAX_VALUE : PartitionCheckpoints.super.rebuildFrame(published);
    }

    void stopSharingFiles() {
        uploadQueue.execute(uploads::discardAll);
    }

    CheckpointVerifier verifier() {
        return verifier;
    }

    /** See {@link RocksCheckpointStore#erase}. */
    CompletableFuture<Done> erase() {
        if (eraser.isRunning()) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "an earlier compaction is still replacing the checkpoints of " + partition + "; retry later");
        }
        RocksStateBase rows = opened;
        CompletableFuture<Done> result = rows == null ? eraser.start(() -> {}, () -> {}) : erase(rows);
        if (closed) {
            failErasure();
        }
        return result;
    }

    private CompletableFuture<Done> erase(RocksStateBase rows) {
        try {
            rows.compact();
        } catch (RocksDBException e) {
            throw toLogException("compact rows", e);
        }
        return eraser.start(
                () -> {
                    if (!closed) {
                        rows.reopen(memory, directory.newPath("rows"));
                    }
                },
                rows::deleteReplaced);
    }

    private void failErasure() {
        eraser.fail("partition " + partition + " was closed; run the command again");
    }

    @Override
    public void close() {
        closed = true;
        owners.remove(partition, this);
        failErasure();
        if (base instanceof RocksStateBase rows) {
            rows.stop();
        }
        writeQueue.execute(this::closeDatabase);
    }

    /** Runs a task on the event loop unless this instance is closed, in which case the loop may have shut down too. */
    private void runOnLoop(Runnable task) {
        if (!closed) {
            loop.execute(() -> {
                if (!closed) {
                    task.run();
                }
            });
        }
    }
}
