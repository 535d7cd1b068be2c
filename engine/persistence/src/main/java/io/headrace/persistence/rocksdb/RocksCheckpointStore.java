/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.partition.Loop;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.SyncChunkClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores checkpoints as chunks, and keeps rows in RocksDB. */
public final class RocksCheckpointStore implements CheckpointStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RocksCheckpointStore.class);
    private static final int END_SECONDS = 3;

    private final Path directory;
    private final CheckpointChunks chunks;
    private final RocksMemory memory;
    private final Map<String, CheckpointVerifier> verifiers = new ConcurrentHashMap<>();
    private final ExecutorService readers;
    private final ExecutorService restores = threads("rows-restores", 2);
    private final ExecutorService changes = threads("rows-changes", 2);
    private final ExecutorService moves = threads("rows-checkpoints", 2);

    /**
     * Loads RocksDB's library ahead of time, which takes longest when the first store is made.
     *
     * @param directory the one that the store will be given
     */
    public static void loadLibrary(Path directory) {
        RocksMemory.loadLibrary(directory);
    }

    /**
     * Unpacks RocksDB's library into a directory, so that processes with this directory in {@code java.library.path} need not
     * do so.
     */
    public static void unpackLibrary(Path directory) throws IOException {
        RocksMemory.unpackLibrary(directory);
    }

    /**
     * A store that is ready for use.
     *
     * @param directory for databases; its content may be lost at any time, except while it is in use
     * @param chunks where checkpoints go; stays open when this is closed
     */
    public RocksCheckpointStore(Path directory, ChunkStorage chunks, RocksOptions options) {
        this.directory = directory;
        this.chunks = new CheckpointChunks(chunks);
        this.memory = new RocksMemory(options, directory);
        this.readers = threads("rows-readers", options.readers());
    }

    /** Deletes the local databases of a closed store. A failure is only logged. */
    public static void deleteDirectory(Path directory) {
        LocalDirectory.delete(directory);
    }

    private static ExecutorService threads(String name, int count) {
        AtomicInteger number = new AtomicInteger();
        return Executors.newFixedThreadPool(count, task -> {
            Thread thread = new Thread(task, name + "-" + number.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        });
    }

    @Override
    public PartitionCheckpoints open(String partition, long epoch, boolean withRows, Loop loop) {
        return new RocksPartition(
                partition,
                epoch,
                withRows,
                loop,
                this,
                new SerialQueue(restores),
                new SerialQueue(changes),
                new SerialQueue(moves));
    }

    /**
     * Reads both copies of each checkpoint file of an open partition, and repairs a corrupt or missing copy from the other. Blocks.
     *
     * @param bytesRead called on this thread after each read; it may sleep to limit the rate
     * @throws LogException UNAVAILABLE if the partition is not open here or the storage fails
     */
    public CheckpointVerification verify(String partition, LongConsumer bytesRead) {
        CheckpointVerifier verifier = verifiers.get(partition);
        if (verifier == null) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE, "partition " + partition + " is not open on this node");
        }
        return verifier.verify(bytesRead);
    }

    /**
     * Finds the checkpoints of a partition without its log descriptor, newest first. Blocks.
     *
     * @param corrupt receives an error message for each manifest that has no intact copy
     * @throws LogException UNAVAILABLE if the storage fails
     */
    public List<Checkpoint> discover(String partition, Consumer<String> corrupt) {
        return new CheckpointUploads(chunks, partition, 0, () -> false).discover(corrupt);
    }

    /** The partitions that have checkpoint files in a storage, sorted. Blocks. */
    public static Set<String> storedPartitions(ChunkStorage storage) {
        return new SyncChunkClient(storage)
                .list(CheckpointUploads.ROOT).stream()
                        .map(name -> name.split("/", 2)[0])
                        .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The highest epoch among the stored checkpoint files of a partition; 0 if there are none. Blocks. */
    public long highestEpoch(String partition) {
        return new CheckpointUploads(chunks, partition, 0, () -> false).highestEpoch();
    }

    /** By open partition, the checkpoint files that have no intact copy and have not been replaced yet. Thread-safe. */
    public Map<String, List<String>> lostFiles() {
        Map<String, List<String>> lost = new TreeMap<>();
        verifiers.forEach((partition, verifier) -> lost.put(partition, verifier.lostFiles()));
        return lost;
    }

    Map<String, CheckpointVerifier> verifiers() {
        return verifiers;
    }

    Path directory() {
        return directory;
    }

    CheckpointChunks chunks() {
        return chunks;
    }

    RocksMemory memory() {
        return memory;
    }

    Executor readers() {
        return readers;
    }

    /** Ends the work on checkpoints; those that are not published yet are abandoned. Blocks for a moment. */
    @Override
    public void close() {
        restores.shutdownNow();
        moves.shutdownNow();
        readers.shutdown();
        boolean ended = false;
        try {
            // Closing of databases that is under way goes on.
            ended = end(restores) && end(changes) && end(moves) && end(readers);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (ended) {
            memory.close();
        } else {
            LOG.warn(
                    "work on checkpoints has not ended within {} s and is left to the end of the process", END_SECONDS);
        }
    }

    private static boolean end(ExecutorService threads) throws InterruptedException {
        threads.shutdown();
        return threads.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
    }
}
