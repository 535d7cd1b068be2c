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
import java.util.Optional;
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
    private static final String SNAPSHOT_NAME = "";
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
    private final Map<Checkpoint, StoredCheckpoint> known = new HashMap<>();

    /** Chunks that may exist and that this owner is allowed to delete. Failed deletions are moved to the end. */
    private final Set<String> deletionCandidates = new LinkedHashSet<>();

    private @Nullable String identity;

    /** The checkpoint that was restored from local files, until its table files have been looked up in the storage. */
    private @Nullable Manifest unchecked;

    /** The published checkpoint that precedes the restored one, until it has been read or replaced. */
    private @Nullable Checkpoint fallback;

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
    ManifestChunk read(Checkpoint checkpoint) {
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

    private ManifestChunk load(String chunk, LongPredicate isExpectedFrame) {
        ByteBuf bytes = chunks.load(chunk);
        try {
            ManifestChunk content = ManifestChunk.decode(bytes);
            Manifest manifest = content.manifest();
            if (!isExpectedFrame.test(manifest.frame())) {
                throw new IllegalArgumentException("unexpected frame number " + manifest.frame());
            }
            return content;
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
                                .manifest()
                                .frame()));
            } catch (LogException e) {
                CheckpointChunkStore.throwUnlessCorrupt(e);
                corrupt.accept(String.valueOf(e.getMessage()));
            }
        }
        return found;
    }

    Set<String> storedChunks() {
        return Set.copyOf(chunks.list(prefix));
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

    static String manifestChunk(Checkpoint checkpoint) {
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
                .filter(table -> !table.isEmbedded() && chunks.exists(table) && chunks.exists(table.copy()))
                .toList();
    }

    /**
     * Records that the database has been restored from a checkpoint.
     *
     * @param storedTables the table files that do not need to be uploaded again
     */
    void onRestored(Checkpoint checkpoint, StoredCheckpoint stored, List<StoredFile> storedTables) {
        known.put(checkpoint, stored);
        storedTables.forEach(table -> tables.put(table.name(), table));
    }

    /** Records a restore from local files, without accessing the storage. */
    void onRestoredLocally(Checkpoint checkpoint, StoredCheckpoint stored) {
        known.put(checkpoint, stored);
        unchecked = stored.manifest();
    }

    void setFallback(Checkpoint checkpoint) {
        fallback = checkpoint;
    }

    /** Adds the fallback checkpoint to the {@link #neededFiles}. Returns its manifest's chunk if that has no intact copy. */
    Optional<StoredFile> loadFallback() {
        Checkpoint older = fallback;
        if (older != null) {
            try {
                known.put(older, StoredCheckpoint.of(older, read(older)));
                fallback = null;
            } catch (LogException e) {
                CheckpointChunkStore.throwUnlessCorrupt(e);
                return Optional.of(new StoredFile("", manifestChunk(older), 0, 0));
            }
        }
        return Optional.empty();
    }

    /** Describes a checkpoint that {@link #save} has just returned. */
    StoredCheckpoint describe(Checkpoint checkpoint) {
        return Objects.requireNonNull(known.get(checkpoint));
    }

    /** Returns the table files in a directory that have no chunk of their own. */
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
     * @param files the directory that contains the database files
     * @param mayEmbed whether small files go into the manifest's chunk
     */
    Checkpoint save(long frame, Path files, ByteBuf snapshot, boolean mayEmbed) throws IOException {
        // Fetch the identity first, because doing so verifies the storage claim.
        String storage = identity();
        Map<String, ByteBuf> embedded = mayEmbed ? readSmallFiles(files, snapshot) : Map.of();
        Map<String, StoredFile> storedTables = new TreeMap<>();
        Map<String, ByteBuf> others = new TreeMap<>();
        store(files, embedded, storedTables, others);
        StoredFile storedSnapshot = embedded.containsKey(SNAPSHOT_NAME)
                ? StoredFile.embedded(SNAPSHOT_NAME, snapshot)
                : chunks.store(newChunk("snapshot", true), snapshot, true);
        Manifest manifest = new Manifest(frame, storedSnapshot, new ArrayList<>(storedTables.values()), others);
        boolean withCopy = chunks.hasCopy(manifest);
        StoredFile file =
                chunks.store(newChunk("manifest", withCopy), new ManifestChunk(manifest, embedded).encode(), withCopy);
        Checkpoint checkpoint = new Checkpoint(storage + ":" + file.chunk(), frame);
        known.put(checkpoint, new StoredCheckpoint(manifest, file));
        tables.keySet().retainAll(storedTables.keySet());
        return checkpoint;
    }

    /** Selects the files to embed: the snapshot, and then the smallest table files that have no chunk of their own. */
    private Map<String, ByteBuf> readSmallFiles(Path files, ByteBuf snapshot) throws IOException {
        Map<String, ByteBuf> embedded = new HashMap<>();
        long remaining = chunks.maxEmbeddedBytes();
        if (snapshot.readableBytes() <= remaining) {
            embedded.put(SNAPSHOT_NAME, Unpooled.copiedBuffer(snapshot));
            remaining -= snapshot.readableBytes();
        }
        List<Path> candidates = new ArrayList<>(newTables(files));
        candidates.sort(Comparator.comparingLong(file -> file.toFile().length()));
        for (Path file : candidates) {
            remaining -= Files.size(file);
            if (remaining >= 0) {
                embedded.put(CheckpointChunkStore.fileName(file), Unpooled.wrappedBuffer(Files.readAllBytes(file)));
            }
        }
        return embedded;
    }

    private void store(
            Path files,
            Map<String, ByteBuf> embedded,
            Map<String, StoredFile> storedTables,
            Map<String, ByteBuf> others) {
        try (Stream<Path> all = Files.list(files)) {
            for (Path file : all.sorted().toList()) {
                if (stopped.getAsBoolean()) {
                    throw new LogException(LogException.Kind.UNAVAILABLE, "partition is closed");
                }
                String name = CheckpointChunkStore.fileName(file);
                ByteBuf content = embedded.get(name);
                if (content != null) {
                    storedTables.put(name, StoredFile.embedded(name, content));
                } else if (name.endsWith(TABLE_SUFFIX)) {
                    StoredFile table = tables.get(name);
                    if (table == null) {
                        table = chunks.store(newChunk("sst", true), file);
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

    private String newChunk(String kind, boolean withCopy) {
        String chunk = prefix + epoch + "-" + ++number + "." + kind;
        deletionCandidates.add(chunk);
        if (withCopy) {
            deletionCandidates.add(chunk + StoredFile.COPY_SUFFIX);
        }
        return chunk;
    }

    Set<Checkpoint> knownCheckpoints() {
        return Set.copyOf(known.keySet());
    }

    /** Returns the first copy of each file that this owner depends on. */
    Set<StoredFile> neededFiles() {
        // An uploaded table file that no checkpoint references yet will be part of the next one.
        Set<StoredFile> files = new LinkedHashSet<>(tables.values());
        for (StoredCheckpoint stored : known.values()) {
            files.add(stored.file());
            files.addAll(stored.manifest().files());
        }
        files.removeIf(StoredFile::isEmbedded);
        return files;
    }

    /** Returns all copies of each of the {@link #neededFiles}. */
    List<List<StoredFile>> neededCopies() {
        List<StoredFile> single = known.values().stream()
                .filter(stored -> !chunks.hasCopy(stored.manifest()))
                .map(StoredCheckpoint::file)
                .toList();
        return neededFiles().stream()
                .map(file -> single.contains(file) ? List.of(file) : List.of(file, file.copy()))
                .toList();
    }

    /** See {@link RocksCheckpointStore#findDamagedFiles}. */
    List<String> findDamagedFiles(List<Checkpoint> checkpoints) {
        checkpoints.forEach(checkpoint -> known.put(checkpoint, StoredCheckpoint.of(checkpoint, read(checkpoint))));
        return neededCopies().stream()
                .flatMap(List::stream)
                .filter(file -> !chunks.isIntact(file, bytes -> {}))
                .map(StoredFile::chunk)
                .toList();
    }

    /** Stops reusing a file that has no intact copy. The next checkpoint uploads it again from the local database. */
    void discard(StoredFile file) {
        tables.values().remove(file);
    }

    /** Makes the next checkpoint upload all of its files. */
    void discardAll() {
        tables.clear();
    }

    /** Deletes all chunks that are not referenced by the currently published checkpoints. Returns false on failure. */
    boolean onPublished(List<Checkpoint> kept) {
        known.keySet().retainAll(kept);
        fallback = null;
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
