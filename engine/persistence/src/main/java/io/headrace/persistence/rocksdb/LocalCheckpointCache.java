/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each partition's latest checkpoint on the local disk, so that this node can reopen the partition while long-term
 * storage is unavailable or has lost the checkpoint. Entries survive restarts. One is used only for the exact checkpoint that
 * the log names, so an outdated one is never served. Nothing is synced, because files are verified against their checksums
 * before use. Thread-safe; methods that change the cache block.
 *
 * <pre>
 * PARTITION-UUID/location   {@link Checkpoint#location} in UTF-8; written last
 *                manifest   the {@link ManifestChunk}
 *                snapshot
 *                *.sst      hard links
 * </pre>
 */
final class LocalCheckpointCache {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCheckpointCache.class);
    private static final String SNAPSHOT = "snapshot";
    private static final String MANIFEST = "manifest";
    private static final String LOCATION = "location";
    private static final Pattern ENTRY_NAME = Pattern.compile("(.+)-[0-9a-f-]{36}");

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

    /** The partitions whose entries are at best a fallback, because another node has taken a checkpoint since. */
    private final Set<String> superseded = ConcurrentHashMap.newKeySet();

    /** @param root the directory of the cache, or null to cache nothing */
    LocalCheckpointCache(@Nullable Path root) {
        this.root = root;
        if (root != null && Files.isDirectory(root)) {
            try (Stream<Path> directories = Files.list(root)) {
                directories.toList().forEach(this::load);
            } catch (IOException | UncheckedIOException e) {
                LOG.warn("Failed to list the local checkpoints in {}: {}", root, e.toString());
            }
        }
    }

    private void load(Path directory) {
        try {
            String location = Files.readString(directory.resolve(LOCATION));
            ManifestChunk content =
                    ManifestChunk.decode(Unpooled.wrappedBuffer(Files.readAllBytes(directory.resolve(MANIFEST))));
            Checkpoint checkpoint = new Checkpoint(location, content.manifest().frame());
            Matcher name = ENTRY_NAME.matcher(CheckpointChunkStore.fileName(directory));
            if (name.matches()) {
                put(checkpoint, new Entry(name.group(1), StoredCheckpoint.of(checkpoint, content), directory));
            }
        } catch (IOException | IllegalArgumentException | LogException e) {
            LOG.debug("Deleting the incomplete or corrupt local checkpoint {}", directory, e);
            DatabaseDirectoryManager.delete(directory);
        }
    }

    private void put(Checkpoint checkpoint, Entry entry) {
        superseded.remove(entry.partition);
        Entry previous = entries.put(checkpoint, entry);
        if (previous != null) {
            DatabaseDirectoryManager.delete(previous.directory);
        }
    }

    @Nullable
    Entry get(String partition, Checkpoint checkpoint) {
        Entry entry = entries.get(checkpoint);
        if (entry == null) {
            superseded.add(partition);
        }
        return entry;
    }

    Set<String> partitions() {
        return entries.values().stream()
                .map(Entry::partition)
                .filter(partition -> !superseded.contains(partition))
                .collect(Collectors.toSet());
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
            Map<String, ByteBuf> embedded = new HashMap<>();
            for (StoredFile file : stored.manifest().embeddedFiles()) {
                Path content = directory.resolve(file.name().isEmpty() ? SNAPSHOT : file.name());
                embedded.put(file.name(), Unpooled.wrappedBuffer(Files.readAllBytes(content)));
            }
            Files.write(
                    directory.resolve(MANIFEST),
                    ByteBufUtil.getBytes(new ManifestChunk(stored.manifest(), embedded).encode()));
            Files.writeString(directory.resolve(LOCATION), checkpoint.location());
            put(checkpoint, new Entry(partition, stored, directory));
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
