/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.persistence.journal.JournalLogStore;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.StartException;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.ClusterLabel;
import io.headrace.server.storage.DataDirectory;
import io.headrace.server.storage.LocalClaims;
import io.headrace.server.storage.LocalJournal;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.server.storage.StandaloneLabel;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.claim.GuardedStorage;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.verticles.cluster.ClusterMetadata;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the data directory of a standalone server from its long-term storage. */
public final class StandaloneRebuild extends Rebuild {
    private static final Logger LOG = LoggerFactory.getLogger(StandaloneRebuild.class);

    /** Marks a directory that a rebuild may overwrite. Renaming it to {@link PartitionCounts#NAME} completes the rebuild. */
    private static final String INCOMPLETE = "rebuild-incomplete";

    private static final long STARTUP_CHECK_MILLIS = 10_000;

    private final Optional<String> selected;
    private final Path data;

    /**
     * Creates a rebuild.
     *
     * @param selected the server's ID; may be empty unless servers share the storage
     * @param apply false for a preview, which only reads long-term storage
     */
    public StandaloneRebuild(Settings settings, Optional<String> selected, boolean apply, PrintStream out) {
        super(settings, Set.of(), apply, out);
        this.selected = selected;
        this.data = settings.get(Settings.DATA).toAbsolutePath();
    }

    /**
     * Checks a starting server's data directory before it is initialized, which would make it unfit for a rebuild. Blocks.
     *
     * @throws StartException if a rebuild is incomplete, or if the directory is new and the storage is not
     */
    public static void requireNotNeeded(Settings settings) {
        Path data = settings.get(Settings.DATA);
        if (Files.exists(data.resolve(INCOMPLETE))) {
            throw new StartException("the rebuild of " + data + " is incomplete: repeat headrace rebuild with --apply");
        }
        Optional<URI> address = LongTermStorage.configuredAddress(settings);
        if (address.isEmpty() || StorageInspector.holdsServerData(data)) {
            return;
        }
        try {
            if (StorageInspector.contents(
                            address.get(), StorageOptions.DEFAULTS.withDeadlineMillis(STARTUP_CHECK_MILLIS))
                    != StorageInspector.Contents.EMPTY) {
                throw new StartException(StorageClaim.USED_BY_ANOTHER_SERVER);
            }
        } catch (CommandException e) {
            LOG.debug("The storage claim repeats this check once the storage responds", e);
        }
    }

    @Override
    String processes() {
        return "the server";
    }

    @Override
    Source openSource(URI address) {
        if (apply) {
            requireNoServerData();
        }
        if (StorageInspector.contents(address) == StorageInspector.Contents.EMPTY) {
            throw CommandException.failed(address + " contains no server data: mount it, or correct --tier2");
        }
        ChunkStorage storage =
                started.add("long-term storage", ChunkStorages.openExisting(address), ChunkStorage::close);
        ChunkStorage readOnly = GuardedStorage.readOnly(storage);
        String id = selectServer(readOnly, address);
        StandaloneLabel label = new StandaloneLabel(readOnly, id);
        ClusterMetadata layout = label.layout().orElseGet(() -> layoutFromSettings(id, readOnly, label));
        out.println("server " + id);
        return new Source(layout, storage, storage, label.directory());
    }

    private void requireNoServerData() {
        if (StorageInspector.holdsServerData(data)) {
            throw CommandException.failed(
                    data + " holds a server's data: move it aside, or choose an empty directory with --data");
        }
    }

    private String selectServer(ChunkStorage storage, URI address) {
        List<String> servers = StandaloneLabel.servers(new SyncChunkClient(storage));
        if (servers.isEmpty()) {
            throw CommandException.failed(
                    address
                            + (new ClusterLabel(storage).id().isPresent()
                                    ? " belongs to a cluster: use headrace cluster rebuild"
                                    : " has no checkpoints, which only a server later than 0.3.0 with --tier2 stores there: restore a backup"));
        }
        if (selected.map(servers::contains).orElse(servers.size() == 1)) {
            return selected.orElse(servers.get(0));
        }
        throw CommandException.badUsage(
                "the storage holds the data of " + String.join(", ", servers) + ": choose one with --server-id");
    }

    private ClusterMetadata layoutFromSettings(String id, ChunkStorage storage, StandaloneLabel label) {
        Set<String> stored = RocksCheckpointStore.storedPartitions(storage, label.directory());
        return settings.get(Settings.SEGMENTS_PARTITIONS)
                .flatMap(segments -> settings.get(Settings.STREAMS_PARTITIONS)
                        .map(streams -> new PartitionCounts(segments, streams).layout(id)))
                .filter(layout -> stored.equals(Set.copyOf(NodePartitions.names(layout))))
                .orElseThrow(() -> CommandException.failed(
                        "the layout file in " + label.directory() + " is missing or corrupt: pass the"
                                + " server's --segments-partitions and --streams-partitions. The storage has checkpoints for "
                                + stored));
    }

    @Override
    Target openTarget(Source source) throws IOException, InterruptedException {
        ClusterMetadata layout = source.layout();
        ChunkStorage storage = source.storage();
        lockDirectory();
        out.printf("checking for up to %d s that no server uses the storage%n", StorageInspector.WATCH_SECONDS);
        if (StorageInspector.isInUse(storage, layout.id()::equals)) {
            throw CommandException.failed("a running server uses this storage: correct --tier2, or stop that server");
        }
        new PartitionCounts(layout.segmentsPartitions(), layout.streamsPartitions()).write(data.resolve(INCOMPLETE));
        Path journal = recreate("journal");
        ChunkStorage local = started.add(
                "chunks", ChunkStorages.open(recreate(LocalJournal.CHECKPOINTS).toUri()), ChunkStorage::close);
        return new Target(LocalClaims.takeOver(layout.id(), local, storage), null, (plan, checkpoints) -> {
            // The server would never delete files of an earlier era from its directory.
            checkpoints.stopSharingFiles();
            plan.commit((partition, epoch, checkpoint) -> JournalLogStore.createLog(
                    journal, partition, epoch, checkpoints.copy(partition, checkpoint, local)));
            AtomicFileWriter.syncDirectory(data);
            Files.move(data.resolve(INCOMPLETE), data.resolve(PartitionCounts.NAME), StandardCopyOption.ATOMIC_MOVE);
            AtomicFileWriter.syncDirectory(data);
        });
    }

    private void lockDirectory() throws IOException {
        if (Files.isDirectory(data) && DataDirectory.hasUnknownFiles(data, INCOMPLETE)) {
            throw CommandException.failed(
                    data + " is not empty: move it aside, or choose an empty directory with --data");
        }
        started.add("data directory", DataDirectory.open(data, INCOMPLETE), DataDirectory::close);
    }

    /** Discards what an interrupted run has left in a subdirectory. */
    private Path recreate(String name) throws IOException {
        RocksCheckpointStore.deleteDirectory(data.resolve(name));
        return Files.createDirectory(data.resolve(name));
    }
}
