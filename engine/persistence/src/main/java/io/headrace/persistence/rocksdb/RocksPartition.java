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
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Manages a partition's rows and checkpoints for one owner. Database writes and chunk transfers use separate queues, so
 * rows can be written while a checkpoint is being uploaded or other partitions are being restored, which can take
 * minutes.
 */
final class RocksPartition implements PartitionCheckpoints {
    private final String partition;
    private final boolean withRows;
    private final Loop loop;
    private final RocksMemory memory;
    private final CheckpointChunks chunks;
    private final Executor readers;
    private final SerialQueue restores;
    private final SerialQueue changes;
    private final SerialQueue moves;
    private final LocalDirectory directory;
    private final CheckpointUploads uploads;
    private final CheckpointVerifier verifier;
    private final Map<String, CheckpointVerifier> verifiers;
    private volatile boolean closed;

    /** The corruption detected in a database file, or null. It can only be resolved by rebuilding the database. */
    private volatile @Nullable RocksDBException damage;

    /** Accessed only on the event loop. */
    private StateBase base = StateBase.EMPTY;

    /** Accessed only from the write queue. Null before the restore, or if the partition has no rows. */
    private @Nullable RocksBase opened;

    RocksPartition(
            String partition,
            long epoch,
            boolean withRows,
            Loop loop,
            RocksCheckpointStore store,
            SerialQueue restores,
            SerialQueue changes,
            SerialQueue moves) {
        this.partition = partition;
        this.withRows = withRows;
        this.loop = loop;
        this.memory = store.memory();
        this.chunks = store.chunks();
        this.readers = store.readers();
        this.restores = restores;
        this.changes = changes;
        this.moves = moves;
        this.directory = new LocalDirectory(store.directory().resolve(partition), epoch);
        this.uploads = new CheckpointUploads(chunks, partition, epoch, () -> closed);
        this.verifier = new CheckpointVerifier(chunks, uploads, moves, () -> closed);
        this.verifiers = store.verifiers();
    }

    @Override
    public void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored) {
        restores.execute(() -> {
            try {
                Fetched fetched = checkpoint == null ? nothing() : fetch(checkpoint);
                changes.execute(() -> begin(fetched, restored));
            } catch (IOException | RuntimeException | Error e) {
                answer(() -> restored.failed(failure("restore rows", e)));
            }
        });
    }

    private void begin(Fetched fetched, Callback<ByteBuf> restored) {
        ByteBuf snapshot = fetched.snapshot;
        try {
            // A database opened after close() would be leaked.
            if (!closed) {
                open(fetched);
            }
        } catch (RuntimeException | Error e) {
            snapshot.release();
            answer(() -> restored.failed(failure("restore rows", e)));
            return;
        }
        RocksBase rows = opened;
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
            verifiers.put(partition, verifier);
            restored.done(snapshot);
        });
    }

    /**
     * The initial state for a new owner.
     *
     * @param rows the database directory, or null if the partition has no rows
     * @param what describes the database's origin in error messages
     * @param whenOpen runs once the database is open
     */
    private record Fetched(ByteBuf snapshot, @Nullable Path rows, String what, Runnable whenOpen) {}

    private Fetched nothing() throws IOException {
        return new Fetched(
                Unpooled.EMPTY_BUFFER, withRows ? directory.fresh("rows") : null, "an empty database", () -> {});
    }

    private Fetched fetch(Checkpoint checkpoint) throws IOException {
        Manifest manifest = uploads.open(checkpoint);
        ByteBuf snapshot = chunks.load(manifest.snapshot());
        boolean complete = false;
        try {
            Path rows = withRows ? directory.build(manifest, chunks) : null;
            List<StoredFile> present = uploads.present(manifest);
            complete = true;
            return new Fetched(
                    snapshot, rows, checkpoint.toString(), () -> uploads.restored(checkpoint, manifest, present));
        } finally {
            if (!complete) {
                snapshot.release();
            }
        }
    }

    private void open(Fetched fetched) {
        closeDatabase();
        Path path = fetched.rows;
        if (path != null) {
            open(path, fetched.what);
        }
        fetched.whenOpen.run();
    }

    private void open(Path path, String what) {
        try {
            opened = new RocksBase(partition, new Database(memory, path), loop, readers);
            directory.keepOnly(path);
        } catch (RocksDBException e) {
            if (Database.isFull(e)) {
                directory.keepOnly(path);
            } else {
                LocalDirectory.delete(path);
            }
            throw new LogException(
                    Database.isDamage(e) ? LogException.Kind.CORRUPT : LogException.Kind.LOCAL,
                    "failed to open rows from " + what + ": " + e.getMessage(),
                    e);
        }
    }

    private void closeDatabase() {
        RocksBase rows = opened;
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
        changes.execute(() -> {
            RocksBase rows = opened;
            if (closed || rows == null) {
                return;
            }
            try {
                RocksDBException found = damage;
                if (found != null) {
                    throw found;
                }
                rows.database().write(layer);
                answer(() -> written.done(Done.DONE));
            } catch (RocksDBException e) {
                answer(() -> written.failed(new LogException(
                        Database.isFull(e) ? LogException.Kind.LOCAL : LogException.Kind.CORRUPT,
                        "failed to write rows of " + partition + ": " + e.getMessage(),
                        e)));
            } catch (RuntimeException | Error e) {
                answer(() -> written.failed(failure("write rows", e)));
            }
        });
    }

    /**
     * Wraps any failure, even an {@link OutOfMemoryError}, for delivery to a callback. Otherwise the partition would
     * wait indefinitely.
     */
    private LogException failure(String what, Throwable cause) {
        if (cause instanceof LogException known) {
            return known;
        }
        boolean isDisk = cause instanceof IOException
                || cause instanceof UncheckedIOException
                || cause instanceof RocksDBException;
        return new LogException(
                isDisk ? LogException.Kind.LOCAL : LogException.Kind.UNAVAILABLE,
                "failed to " + what + " of " + partition + ": " + cause,
                cause);
    }

    @Override
    public void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved) {
        changes.execute(() -> {
            RocksBase rows = opened;
            Path files = null;
            try {
                if (rows != null) {
                    rows.database().flush();
                    files = directory.fresh("checkpoint");
                    rows.database().checkpoint(files);
                }
            } catch (RocksDBException | IOException | RuntimeException | Error e) {
                snapshot.release();
                answer(() -> saved.failed(failure("checkpoint rows", e)));
                return;
            }
            Path links = files;
            moves.execute(() -> upload(frame, links, snapshot, saved));
        });
    }

    private void upload(long frame, @Nullable Path files, ByteBuf snapshot, Callback<Checkpoint> saved) {
        try {
            if (files != null) {
                verify(files);
            }
            Checkpoint checkpoint = uploads.save(frame, files, snapshot);
            answer(() -> saved.done(checkpoint));
        } catch (RocksDBException | IOException | RuntimeException | Error e) {
            answer(() -> saved.failed(failure("store a checkpoint", e)));
        } finally {
            snapshot.release();
            if (files != null) {
                LocalDirectory.delete(files);
            }
        }
    }

    /**
     * Verifies files before upload. A file corrupted on disk would otherwise be stored with a matching checksum, and
     * two checkpoints later its rows would have neither an intact copy nor a log to replay them from.
     */
    private void verify(Path files) throws RocksDBException, IOException {
        try {
            Database.verify(files, uploads.newTables(files));
        } catch (RocksDBException e) {
            if (Database.isDamage(e)) {
                damage = e;
            }
            throw e;
        }
    }

    @Override
    public void published(List<Checkpoint> kept, List<Checkpoint> dropped) {
        moves.execute(() -> {
            if (!closed) {
                uploads.published(kept);
                verifier.published();
            }
        });
    }

    @Override
    public boolean isCorrupt() {
        return verifier.hasLostFiles();
    }

    @Override
    public void close() {
        closed = true;
        verifiers.remove(partition, verifier);
        if (base instanceof RocksBase rows) {
            rows.stop();
        }
        changes.execute(this::closeDatabase);
    }

    /** Runs a task on the event loop unless this instance is closed, in which case the loop may have shut down too. */
    private void answer(Runnable answer) {
        if (!closed) {
            loop.execute(() -> {
                if (!closed) {
                    answer.run();
                }
            });
        }
    }
}
