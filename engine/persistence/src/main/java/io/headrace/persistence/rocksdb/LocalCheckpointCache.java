/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Checkpoint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each partition's latest checkpoint on the local disk, so that this process can reopen the partition while
 * long-term storage is unavailable. Table files are hard links. Nothing is synced: the cache ends with the process, and
 * files are verified against their checksums before use. Thread-safe; methods that change the cache block.
 */
final class LocalCheckpointCache {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCheckpointCache.class);
    private static final String SNAPSHOT = "snapshot";

    /** A checkpoint whose snapshot and table files are in {@code directory}. */
    record Entry(String partition, StoredCheckpoint stored, Path directory) {
        /** Returns the snapshot, or empty if its file is corrupt or missing. */
        Optional<ByteBuf> readSnapshot() {
            try {
                StoredFile expected = stored.manifest().snapshot();
                return Optional.of(Unpooled.wrappedBuffer(Files.readAllBytes(directory.resolve(SNAPSHOT))))
                        .filter(bytes -> CheckpointChunkStore.describe(expected.chunk(), bytes)
                                .equals(expected));
            } catch (IOException e) {
                LOG.debug("Failed to read the snapshot in {}", directory, e);
                return Optional.empty();
            }
        }
    }

    private final @Nullable Path root;
    private final Map<Checkpoint, Entry> entries = new ConcurrentHashMap<>();

    /** @param root the directory of the cache, whose content is deleted; null to cache nothing */
    LocalCheckpointCache(@Nullable Path root) {
        this.root = root;
        if (root != null) {
            DatabaseDirectoryManager.delete(root);
        }
    }

    @Nullable
    Entry get(Checkpoint checkpoint) {
        return entries.get(checkpoint);
    }

    Set<String> partitions() {
        return entries.values().stream().map(Entry::partition).collect(Collectors.toSet());
    }

    /**
     * Adds a checkpoint, unless the disk fails.
     *
     * @param tables the directory of the table files
     */
    void add(String partition, Checkpoint checkpoint, StoredCheckpoint stored, Path tables, ByteBuf snapshot) {
        if (root == null) {
            return;
        }
        Path directory = root.resolve(partition + "-" + UUID.randomUUID());
        try {
            Files.createDirectories(directory);
            try (OutputStream out = Files.newOutputStream(directory.resolve(SNAPSHOT))) {
                snapshot.getBytes(snapshot.readerIndex(), out, snapshot.readableBytes());
            }
            for (StoredFile table : stored.manifest().tables()) {
                Files.createLink(directory.resolve(table.name()), tables.resolve(table.name()));
            }
            Entry previous = entries.put(checkpoint, new Entry(partition, stored, directory));
            if (previous != null) {
                DatabaseDirectoryManager.delete(previous.directory);
            }
        } catch (IOException e) {
            LOG.warn(
                    "Failed to keep a local checkpoint, so reopening {} requires long-term storage: {}",
                    partition,
                    e.toString());
            DatabaseDirectoryManager.delete(directory);
        }
    }

    /** Deletes all other checkpoints of a partition. */
    void retainOnly(String partition, @Nullable Checkpoint kept) {
        entries.forEach((checkpoint, entry) -> {
            if (entry.partition.equals(partition) && !checkpoint.equals(kept) && entries.remove(checkpoint, entry)) {
                DatabaseDirectoryManager.delete(entry.directory);
            }
        });
    }
}
