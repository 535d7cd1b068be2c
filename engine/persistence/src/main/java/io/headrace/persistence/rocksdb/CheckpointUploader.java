/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Epochs;
import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads and deletes checkpoints for one partition owner. Each chunk name starts with the owner's epoch, so two owners
 * never write the same chunk, and a stale owner never deletes its successor's chunks.
 *
 * <pre>
 * chunk      checkpoints/PARTITION/EPOCH-NUMBER.KIND, where KIND is sst, snapshot or manifest
 * copy       CHUNK.copy
 * location   STORAGE_IDENTITY:MANIFEST_CHUNK
 * </pre>
 *
 * <p>Methods block. Not thread-safe.
 */
final class CheckpointUploader {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointUploader.class);
    static final String ROOT = "checkpoints/";
    private static final String TABLE_SUFFIX = ".sst";
    private static final Pattern CHUNK_NAME = Pattern.compile("(\\d{1,18})-(\\d{1,18})\\.[a-z.]+");
    private static final Pattern OTHER_FILE = Pattern.compile("CURRENT|MANIFEST-\\d+");

    private final CheckpointChunkStore chunks;
    private final String prefix;
    private final long epoch;
    private final BooleanSupplier stopped;

    /** Table files that have already been uploaded, keyed by name. */
    private final Map<String, StoredFile> tables = new HashMap<>();

    /** Checkpoints that this owner has restored or stored. */
    private final Map<Checkpoint, Manifest> known = new HashMap<>();

    /** Chunks that may exist and that this owner is allowed to delete. Failed deletions are moved to the end. */
    private final Set<String> deletionCandidates = new LinkedHashSet<>();

    private @Nullable String identity;

    /** The checkpoint that was restored from local files, until its table files have been looked up in the storage. */
    private @Nullable Manifest unchecked;

    private long number;
    private boolean listed;

    /** @param stopped returns true once the partition is closed, which aborts the upload in progress */
    CheckpointUploader(CheckpointChunkStore chunks, String partition, long epoch, BooleanSupplier stopped) {
        this.chunks = chunks;
        this.prefix = ROOT + partition + "/";
        this.epoch = epoch;
        this.stopped = stopped;
    }

    private String identity() {
        String known = identity;
        if (known == null) {
            known = chunks.identity();
            identity = known;
        }
        return known;
    }

    /**
     * Reads a checkpoint's manifest.
     *
     * @throws LogException CORRUPT if the manifest is corrupt or missing, or UNAVAILABLE if the checkpoint is in a
     *     different storage
     */
    Manifest readManifest(Checkpoint checkpoint) {
        String chunk = manifestChunk(checkpoint);
        String checkpointStorage =
                checkpoint.location().substring(0, checkpoint.location().length() - chunk.length() - 1);
        if (!checkpointStorage.equals(identity())) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    checkpoint + " is in storage " + checkpointStorage + ", but the configured storage is " + identity()
                            + "; check the configured directory or bucket");
        }
        return CheckpointChunkStore.fromEitherCopy(chunk, copy -> load(copy, frame -> frame == checkpoint.frame()));
    }

    private Manifest load(String chunk, LongPredicate isExpectedFrame) {
        ByteBuf bytes = chunks.load(chunk);
        try {
            Manifest manifest = Manifest.decode(bytes);
            if (!isExpectedFrame.test(manifest.frame())) {
                throw new IllegalArgumentException("unexpected frame number " + manifest.frame());
            }
            return manifest;
        } catch (IllegalArgumentException e) {
            throw CheckpointChunkStore.corruptionException(chunk, String.valueOf(e.getMessage()));
        } finally {
            bytes.release();
        }
    }

    /** See {@link RocksCheckpointStore#discover}. */
    List<Checkpoint> discover(Consumer<String> corrupt) {
        List<String> manifests = chunks.list(prefix).stream()
                .map(chunk -> chunk.substring(prefix.length()).replace(StoredFile.COPY_SUFFIX, ""))
                .filter(name -> name.endsWith(".manifest"))
                .distinct()
                .map(CHUNK_NAME::matcher)
                .filter(Matcher::matches)
                .sorted(Comparator.comparingLong((Matcher name) -> Long.parseLong(name.group(1)))
                        .thenComparingLong(name -> Long.parseLong(name.group(2)))
                        .reversed())
                .map(name -> prefix + name.group())
                .toList();
        List<Checkpoint> found = new ArrayList<>();
        for (String chunk : manifests) {
            try {
                found.add(new Checkpoint(
                        identity() + ":" + chunk,
                        CheckpointChunkStore.fromEitherCopy(chunk, copy -> load(copy, frame -> true))
                                .frame()));
            } catch (LogException e) {
                CheckpointChunkStore.throwUnlessCorrupt(e);
                corrupt.accept(String.valueOf(e.getMessage()));
            }
        }
        return found;
    }

    long highestEpoch() {
        return chunks.list(prefix).stream()
                .map(chunk -> CHUNK_NAME.matcher(chunk.substring(prefix.length())))
                .filter(Matcher::matches)
                .mapToLong(name -> Long.parseLong(name.group(1)))
                .max()
                .orElse(0);
    }

    static long epochOf(Checkpoint checkpoint) {
        String location = checkpoint.location();
        return Long.parseLong(location.substring(location.lastIndexOf('/') + 1, location.lastIndexOf('-')));
    }

    private static String manifestChunk(Checkpoint checkpoint) {
        String location = checkpoint.location();
        int colon = location.indexOf(':');
        if (colon < 0) {
            throw new LogException(LogException.Kind.CORRUPT, "invalid checkpoint location \"" + location + "\"");
        }
        return location.substring(colon + 1);
    }

    /** Returns the checkpoint's table files for which both copies exist. These do not need to be uploaded again. */
    List<StoredFile> existingTables(Manifest manifest) {
        return manifest.tables().stream()
                .filter(table -> chunks.exists(table) && chunks.exists(table.copy()))
                .toList();
    }

    /**
     * Records that the database has been restored from a checkpoint.
     *
     * @param storedTables the table files that do not need to be uploaded again
     */
    void onRestored(Checkpoint checkpoint, Manifest manifest, List<StoredFile> storedTables) {
        known.put(checkpoint, manifest);
        storedTables.forEach(table -> tables.put(table.name(), table));
    }

    /** Records a restore from local files. The storage is not accessed before the next upload. */
    void onRestoredLocally(Checkpoint checkpoint, Manifest manifest) {
        known.put(checkpoint, manifest);
        unchecked = manifest;
    }

    /** Returns the manifest of a checkpoint that {@link #save} has just returned. */
    Manifest manifestOf(Checkpoint checkpoint) {
        return Objects.requireNonNull(known.get(checkpoint));
    }

    /** Returns the table files in a directory that have not been uploaded yet. */
    List<Path> newTables(Path files) throws IOException {
        if (unchecked != null) {
            existingTables(unchecked).forEach(table -> tables.put(table.name(), table));
            unchecked = null;
        }
        try (Stream<Path> all = Files.list(files)) {
            return all.filter(file -> {
                        String name = CheckpointChunkStore.fileName(file);
                        return name.endsWith(TABLE_SUFFIX) && !tables.containsKey(name);
                    })
                    .toList();
        }
    }

    /**
     * Uploads a checkpoint.
     *
     * @param files the directory that contains the database files, or null if there is no database
     */
    Checkpoint save(long frame, @Nullable Path files, ByteBuf snapshot) {
        // Fetch the identity first, because doing so verifies the storage claim.
        String storage = identity();
        Map<String, StoredFile> storedTables = new TreeMap<>();
        Map<String, ByteBuf> others = new TreeMap<>();
        if (files != null) {
            store(files, storedTables, others);
        }
        StoredFile stored = chunks.store(newChunk("snapshot"), snapshot);
        Manifest manifest = new Manifest(frame, stored, new ArrayList<>(storedTables.values()), others);
        String chunk = newChunk("manifest");
        chunks.store(chunk, manifest.encode());
        Checkpoint checkpoint = new Checkpoint(storage + ":" + chunk, frame);
        known.put(checkpoint, manifest);
        tables.keySet().retainAll(storedTables.keySet());
        return checkpoint;
    }

    private void store(Path files, Map<String, StoredFile> storedTables, Map<String, ByteBuf> others) {
        try (Stream<Path> all = Files.list(files)) {
            for (Path file : all.sorted().toList()) {
                if (stopped.getAsBoolean()) {
                    throw new LogException(LogException.Kind.UNAVAILABLE, "partition is closed");
                }
                String name = CheckpointChunkStore.fileName(file);
                if (name.endsWith(TABLE_SUFFIX)) {
                    StoredFile table = tables.get(name);
                    if (table == null) {
                        table = chunks.store(newChunk("sst"), file);
                        tables.put(name, table);
                    }
                    storedTables.put(name, table);
                } else if (OTHER_FILE.matcher(name).matches()) {
                    others.put(name, Unpooled.wrappedBuffer(Files.readAllBytes(file)));
                }
            }
        } catch (IOException e) {
            throw new LogException(LogException.Kind.LOCAL, "failed to read " + files + ": " + e, e);
        }
    }

    private String newChunk(String kind) {
        String chunk = prefix + epoch + "-" + ++number + "." + kind;
        deletionCandidates.add(chunk);
        deletionCandidates.add(chunk + StoredFile.COPY_SUFFIX);
        return chunk;
    }

    Set<Checkpoint> knownCheckpoints() {
        return Set.copyOf(known.keySet());
    }

    /** Returns the first copy of each file that this owner depends on. */
    Set<StoredFile> neededFiles() {
        // An uploaded table file that no checkpoint references yet will be part of the next one.
        Set<StoredFile> files = new LinkedHashSet<>(tables.values());
        known.forEach((checkpoint, manifest) -> {
            files.add(CheckpointChunkStore.describe(manifestChunk(checkpoint), manifest.encode()));
            files.add(manifest.snapshot());
            files.addAll(manifest.tables());
        });
        return files;
    }

    /** See {@link RocksCheckpointStore#findDamagedFiles}. */
    List<String> findDamagedFiles(List<Checkpoint> checkpoints) {
        checkpoints.forEach(checkpoint -> known.put(checkpoint, readManifest(checkpoint)));
        return neededFiles().stream()
                .flatMap(file -> Stream.of(file, file.copy()))
                .filter(file -> !chunks.isIntact(file, bytes -> {}))
                .map(StoredFile::chunk)
                .toList();
    }

    /** Stops reusing a file that has no intact copy. The next checkpoint uploads it again from the local database. */
    void discard(StoredFile file) {
        tables.values().remove(file);
    }

    /** Deletes all chunks that are not referenced by the currently published checkpoints. Returns false on failure. */
    boolean onPublished(List<Checkpoint> kept) {
        known.keySet().retainAll(kept);
        Set<String> needed = new HashSet<>();
        for (StoredFile file : neededFiles()) {
            needed.add(file.chunk());
            needed.add(file.copy().chunk());
        }
        try {
            if (!listed) {
                chunks.list(prefix).stream()
                        .filter(this::belongsToPreviousOwner)
                        .forEach(deletionCandidates::add);
                listed = true;
            }
            for (String chunk : List.copyOf(deletionCandidates)) {
                if (!needed.contains(chunk)) {
                    delete(chunk);
                }
            }
            return true;
        } catch (LogException e) {
            if (Thread.currentThread().isInterrupted()) {
                return false; // The store is closing; the next owner will clean up.
            }
            LOG.warn("Failed to delete obsolete checkpoint files in {}, will retry: {}", prefix, e.getMessage());
            return false;
        }
    }

    /**
     * Deletes a chunk. It is first moved to the end of the queue, so that an undeletable chunk cannot block the others.
     */
    private void delete(String chunk) {
        deletionCandidates.remove(chunk);
        deletionCandidates.add(chunk);
        chunks.delete(chunk);
        deletionCandidates.remove(chunk);
    }

    private boolean belongsToPreviousOwner(String chunk) {
        Matcher matcher = CHUNK_NAME.matcher(chunk.substring(prefix.length()));
        return matcher.matches() && Epochs.mayCollect(epoch, Long.parseLong(matcher.group(1)));
    }
}
