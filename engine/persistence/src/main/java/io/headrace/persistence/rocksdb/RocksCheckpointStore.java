/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.partition.Loop;
import io.headrace.platform.DaemonThreads;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.SyncChunkClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link CheckpointStore} that keeps rows in RocksDB and stores checkpoints as chunks. */
public final class RocksCheckpointStore implements CheckpointStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RocksCheckpointStore.class);
    private static final int SHUTDOWN_TIMEOUT_SECONDS = 3;

    private final Path directory;
    private final CheckpointChunkStore chunks;
    private final RocksSharedResources memory;
    private final Map<String, RocksPartitionCheckpoints> owners = new ConcurrentHashMap<>();
    private final ExecutorService readers;
    private final ExecutorService restoreExecutor;
    private final ExecutorService writeExecutor;
    private final ExecutorService uploadExecutor;
    private final LocalCheckpointCache cache;

    /** Restores from local files, so that these restores do not queue behind downloads from an unresponsive storage. */
    private final ExecutorService localRestoreExecutor;

    private volatile boolean mayEmbed = true;
    private volatile boolean isLocal;
    private volatile Optional<CheckpointReplicator> replicator = Optional.empty();

    /**
     * Loads the RocksDB native library for other users of RocksDB in this process, such as a bookie.
     *
     * @param directory the directory to unpack the library into, if it is not on the library path
     */
    public static void loadLibrary(Path directory) {
        RocksSharedResources.loadLibrary(directory);
    }

    /**
     * Extracts the RocksDB native library to a directory, so that processes with that directory on
     * {@code java.library.path} can skip extraction.
     */
    public static void unpackLibrary(Path directory) throws IOException {
        RocksSharedResources.unpackLibrary(directory);
    }

    /**
     * Creates a store.
     *
     * @param directory the directory for local databases; its content is disposable while the store is not in use
     * @param chunks the storage for checkpoints; not closed by this store
     */
    public RocksCheckpointStore(Path directory, ChunkStorage chunks, RocksOptions options) {
        this(directory, chunks, "", options);
    }

    /** Creates a store whose checkpoints are below {@code root}, which is empty or ends with a slash. */
    public RocksCheckpointStore(Path directory, ChunkStorage chunks, String root, RocksOptions options) {
        this(directory, new CheckpointChunkStore(chunks, root), options, new LocalCheckpointCache(null));
    }

    /** Creates a store that can reopen its partitions while {@code chunks} is unavailable. */
    public static RocksCheckpointStore withLocalCopies(Path directory, ChunkStorage chunks, RocksOptions options) {
        return new RocksCheckpointStore(
                directory,
                new CheckpointChunkStore(chunks),
                options,
                new LocalCheckpointCache(directory.resolve("checkpoints")));
    }

    private RocksCheckpointStore(
            Path directory, CheckpointChunkStore chunks, RocksOptions options, LocalCheckpointCache cache) {
        this.cache = cache;
        this.directory = directory;
        this.chunks = chunks;
        this.memory = new RocksSharedResources(options, directory);
        this.readers = newThreadPool("rows-readers", options.threads());
        this.restoreExecutor = newThreadPool("rows-restores", options.threads());
        this.localRestoreExecutor = newThreadPool("rows-local-restores", options.threads());
        this.writeExecutor = newThreadPool("rows-changes", options.threads());
        this.uploadExecutor = newThreadPool("rows-checkpoints", options.threads());
    }

    /** Deletes the local databases of a closed store. Failures are logged and ignored. */
    public static void deleteDirectory(Path directory) {
        DatabaseDirectoryManager.delete(directory);
    }

    private static ExecutorService newThreadPool(String name, int count) {
        return Executors.newFixedThreadPool(count, DaemonThreads.factory(name));
    }

    /**
     * Sets whether small checkpoints are stored as one chunk, which is the default. They rely on the previous checkpoint and
     * the log for redundancy, so a rebuild, which leaves neither, must disable this.
     */
    public void setEmbedding(boolean isEnabled) {
        mayEmbed = isEnabled;
    }

    /**
     * Declares that the chunks are in a data directory. Must precede {@link #open}.
     *
     * @param toLongTermStorage copies the checkpoints; empty if the server cannot be rebuilt
     */
    public void setLocal(Optional<CheckpointReplicator> toLongTermStorage) {
        isLocal = true;
        replicator = toLongTermStorage;
    }

    boolean isLocal() {
        return isLocal;
    }

    /** Returns the replicator that was passed to {@link #setLocal}, if any. */
    public Optional<CheckpointReplicator> replicator() {
        return replicator;
    }

    /** Makes the next checkpoint of each open partition share no file with earlier ones. */
    public void stopSharingFiles() {
        owners.values().forEach(RocksPartitionCheckpoints::stopSharingFiles);
    }

    /**
     * Copies a checkpoint to another storage, and returns the copy. Blocks.
     *
     * @throws LogException if the checkpoint is corrupt, or a storage fails
     */
    public Checkpoint copy(String partition, Checkpoint checkpoint, ChunkStorage storage) {
        CheckpointChunkStore target = new CheckpointChunkStore(storage);
        new CheckpointCopier(partition, chunks, target).copyNewest(List.of(checkpoint));
        return new Checkpoint(
                target.identity() + ":" + CheckpointUploader.manifestChunk(checkpoint), checkpoint.frame());
    }

    boolean mayEmbed() {
        return mayEmbed;
    }

    @Override
    public PartitionCheckpoints open(String partition, long epoch, Loop loop) {
        return new RocksPartitionCheckpoints(
                partition,
                epoch,
                loop,
                this,
                new SerialQueue(restoreExecutor),
                new SerialQueue(writeExecutor),
                new SerialQueue(uploadExecutor));
    }

    /**
     * Verifies all copies of each checkpoint file of an open partition, and repairs a corrupt or missing copy from the
     * other. This method blocks.
     *
     * @param bytesRead called on the calling thread after each read; may sleep to limit the read rate
     * @throws LogException UNAVAILABLE if the partition is not open on this node or the storage fails
     */
    public CheckpointVerification verify(String partition, LongConsumer bytesRead) {
        return owner(partition).verifier().verify(bytesRead);
    }

    /**
     * Erases everything that an open partition had removed before its latest checkpoint from its database and its
     * checkpoint files. Blocks while the database is compacted. Calls for one partition must not overlap.
     *
     * @return completes once the owner has replaced its checkpoints
     * @throws LogException if the partition is not open on this node, or the disk fails
     */
    public CompletableFuture<Done> erase(String partition) {
        return owner(partition).erase();
    }

    private RocksPartitionCheckpoints owner(String partition) {
        RocksPartitionCheckpoints owner = owners.get(partition);
        if (owner == null) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE, "partition " + partition + " is not open on this node");
        }
        return owner;
    }

    /**
     * Finds a partition's checkpoints without using its log descriptor, newest first. This method blocks.
     *
     * @param corrupt receives an error message for each manifest that has no intact copy
     * @throws LogException UNAVAILABLE if the storage fails
     */
    public List<Checkpoint> discover(String partition, Consumer<String> corrupt) {
        return new CheckpointUploader(chunks, partition, 0, () -> false).discover(corrupt);
    }

    /**
     * Returns the corrupt or missing chunks of checkpoints, without opening the partition or repairing them. Blocks.
     *
     * @throws LogException if a manifest has no intact copy, or the storage fails
     */
    public List<String> findDamagedFiles(String partition, List<Checkpoint> checkpoints) {
        return new CheckpointUploader(chunks, partition, 0, () -> false).findDamagedFiles(checkpoints);
    }

    /** Returns the epoch of the owner that took a checkpoint. */
    public static long epochOf(Checkpoint checkpoint) {
        return CheckpointUploader.epochOf(checkpoint);
    }

    /** Returns the sorted names of the partitions that have checkpoint files below a root. This method blocks. */
    public static Set<String> storedPartitions(ChunkStorage storage, String root) {
        return new SyncChunkClient(storage)
                .list(root + CheckpointUploader.ROOT).stream()
                        .map(name -> name.split("/", 2)[0])
                        .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns the highest epoch among a partition's stored checkpoint files, or 0 if there are none. This method
     * blocks.
     */
    public long highestEpoch(String partition) {
        return new CheckpointUploader(chunks, partition, 0, () -> false).highestEpoch();
    }

    /**
     * Returns the checkpoint files that have no intact copy and have not been replaced yet, keyed by open partition.
     * Thread-safe.
     */
    public Map<String, List<String>> lostFiles() {
        Map<String, List<String>> lost = new TreeMap<>();
        owners.forEach(
                (partition, owner) -> lost.put(partition, owner.verifier().lostFiles()));
        return lost;
    }

    Map<String, RocksPartitionCheckpoints> owners() {
        return owners;
    }

    /** Returns the partitions that have a local checkpoint, which another node may have superseded. Does not block. */
    public Set<String> cachedPartitions() {
        return cache.partitions();
    }

    LocalCheckpointCache cache() {
        return cache;
    }

    Executor localRestores() {
        return localRestoreExecutor;
    }

    Path directory() {
        return directory;
    }

    CheckpointChunkStore chunks() {
        return chunks;
    }

    RocksSharedResources memory() {
        return memory;
    }

    Executor readers() {
        return readers;
    }

    /** Stops all checkpoint tasks and abandons unpublished checkpoints. Blocks briefly. */
    @Override
    public void close() {
        restoreExecutor.shutdownNow();
        localRestoreExecutor.shutdownNow();
        uploadExecutor.shutdownNow();
        readers.shutdown();
        boolean terminated = false;
        try {
            // Let pending database closes finish.
            terminated = shutdownAndAwait(localRestoreExecutor)
                    && shutdownAndAwait(restoreExecutor)
                    && shutdownAndAwait(writeExecutor)
                    && shutdownAndAwait(uploadExecutor)
                    && shutdownAndAwait(readers);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (terminated) {
            memory.close();
        } else {
            LOG.warn(
                    "Checkpoint tasks did not stop within {} s; leaving them running until the process" + " exits",
                    SHUTDOWN_TIMEOUT_SECONDS);
        }
    }

    private static boolean shutdownAndAwait(ExecutorService executor) throws InterruptedException {
        executor.shutdown();
        return executor.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
