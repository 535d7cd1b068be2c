/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.segments.ChunkInventory;
import io.headrace.engine.segments.ChunkInventory.StoredRange;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.persistence.journal.CorruptJournalException;
import io.headrace.persistence.journal.ReadOnlyJournal;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.rocksdb.RocksOptions;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.DataDirectory;
import io.headrace.server.storage.LocalClaims;
import io.headrace.server.storage.LocalJournal;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.claim.GuardedStorage;
import io.headrace.tiering.claim.StorageClaim;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/**
 * Checks that a standalone server could start from a data directory and read all of its data. It recovers each partition
 * into a temporary directory, and opens everything else read-only.
 */
public final class BackupVerifier {
    private static final int READ_BYTES = 4 << 20;

    /**
     * The outcome of a verification.
     *
     * @param journalBytes the size of the intact frames
     * @param chunkBytes the size of the intact segment data in long-term storage
     * @param problems the number of reported problems
     */
    public record Result(long journalBytes, long chunkBytes, long problems) {}

    private final Path data;
    private final Settings settings;
    private final Consumer<String> problemListener;
    private final StartedComponents started = new StartedComponents();
    private Optional<SyncChunkClient> longTerm = Optional.empty();
    private long journalBytes;
    private long chunkBytes;
    private long problems;

    /** @param problemListener receives each problem as it is found */
    public BackupVerifier(Path data, Settings settings, Consumer<String> problemListener) {
        this.data = data;
        this.settings = settings;
        this.problemListener = problemListener;
    }

    /**
     * Runs the verification. May be called once.
     *
     * @throws StartException if the directory is in use or is not a data directory
     */
    public Result run() {
        if (!Files.isRegularFile(data.resolve(PartitionCounts.NAME))) {
            throw new StartException(data + " has no " + PartitionCounts.NAME
                    + ", so it is not the data directory of a standalone server");
        }
        try {
            verify();
        } catch (CorruptJournalException | StorageException e) {
            report(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            report(IoErrorMessages.describe(e));
        } finally {
            started.stop();
        }
        return new Result(journalBytes, chunkBytes, problems);
    }

    private void verify() throws IOException {
        DataDirectory.openReadOnly(data).ifPresent(lock -> started.add("data directory", lock, DataDirectory::close));
        PartitionCounts counts = PartitionCounts.readOrCreate(data, settings);
        ReadOnlyJournal journal =
                started.add("journal", ReadOnlyJournal.open(data.resolve("journal")), ReadOnlyJournal::close);
        ChunkStorage chunks = open(data.resolve(LocalJournal.CHECKPOINTS).toUri());
        ChunkStorage tokens = open(data.resolve(LocalClaims.JOURNAL_TOKENS).toUri());
        StorageClaim.findConflict(chunks, LocalClaims.checkpointIssuer(data, tokens, chunks))
                .ifPresent(this::report);
        openLongTermStorage(chunks);
        Path rows = started.add(
                "temporary directory",
                Files.createTempDirectory("headrace-verify"),
                RocksCheckpointStore::deleteDirectory);
        RocksCheckpointStore checkpoints = started.add(
                "rows", new RocksCheckpointStore(rows, chunks, RocksOptions.DEFAULT), RocksCheckpointStore::close);
        for (int i = 0; i < counts.streamsPartitions(); i++) {
            verifyPartition(
                    NodePartitions.streamsName(i),
                    OfflinePartition.newStreamsMachine(i, counts.streamsPartitions()),
                    journal,
                    checkpoints);
        }
        for (String name : NodePartitions.segmentsNames(counts.segmentsPartitions())) {
            verifyPartition(name, OfflinePartition.newSegmentsMachine(), journal, checkpoints);
        }
    }

    private void openLongTermStorage(ChunkStorage checkpoints) {
        Path inside = data.resolve("tier2");
        Optional<URI> address = settings.get(Settings.TIER2);
        if (address.isPresent() || Files.exists(inside)) {
            ChunkStorage storage = open(address.orElse(inside.toUri()));
            StorageClaim.findConflict(storage, LocalClaims.longTermIssuer(checkpoints, storage, Optional.empty()))
                    .ifPresent(this::report);
            longTerm = Optional.of(new SyncChunkClient(storage));
        }
    }

    private ChunkStorage open(URI address) {
        return started.add(
                "storage", GuardedStorage.readOnly(ChunkStorages.openExisting(address)), ChunkStorage::close);
    }

    private void verifyPartition(
            String name, StateMachine<?, ?> machine, ReadOnlyJournal journal, RocksCheckpointStore checkpoints) {
        try (OfflinePartition partition = new OfflinePartition(name, machine, checkpoints, journal)) {
            journalBytes += journal.verify(name);
            checkpoints
                    .findDamagedFiles(name, journal.checkpoints(name))
                    .forEach(file -> report(LocalJournal.CHECKPOINTS + "/" + file + " is corrupt or missing"));
            partition.load(source -> {});
            if (machine instanceof SegmentsMachine segments) {
                verifyChunks(name, partition, new ChunkInventory(segments, name));
            }
        } catch (LogException e) {
            report(name + ": " + e.getMessage());
        }
    }

    private void verifyChunks(String name, OfflinePartition partition, ChunkInventory inventory) {
        Optional<String> needed = inventory.storage();
        if (needed.isPresent() && !needed.equals(longTerm.map(SyncChunkClient::identity))) {
            report(name + " has data in long-term storage " + needed.get()
                    + ": pass the copy of that storage as --tier2");
            return;
        }
        LongUnaryOperator next = id -> partition.call(() -> inventory.nextSegment(id));
        for (long id = next.applyAsLong(0); id != 0; id = next.applyAsLong(id)) {
            verifySegment(partition, inventory, id);
        }
    }

    private void verifySegment(OfflinePartition partition, ChunkInventory inventory, long id) {
        Optional<StoredRange> next = partition.call(() -> inventory.nextRange(id, 0));
        while (next.isPresent()) {
            StoredRange range = next.get();
            verifyRange(range);
            next = partition.call(() -> inventory.nextRange(id, range.from() + range.length()));
        }
    }

    private void verifyRange(StoredRange range) {
        try {
            for (long done = 0; done < range.length(); done += READ_BYTES) {
                int length = (int) Math.min(READ_BYTES, range.length() - done);
                longTerm.orElseThrow().verify(range.chunk(), range.chunkOffset() + done, length);
                chunkBytes += length;
            }
        } catch (StorageException e) {
            if (!e.isDamage()) {
                throw e;
            }
            report(range.segment() + ": " + e.getMessage());
        }
    }

    private void report(String problem) {
        problems++;
        problemListener.accept(problem);
    }
}
