/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.client.internal.group.StoredGroupState;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.segments.ChunkCatalog;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.streams.SegmentInventory;
import io.headrace.engine.streams.StreamsMachine;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.partition.NodePartitions;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.verticles.cluster.ClusterMetadata;
import java.io.IOException;
import java.io.PrintStream;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Loads all partitions, repairs them in local copies, and prints a report. Nothing takes effect before {@link #commit}.
 *
 * <p>The checkpoints of different partitions were taken at different times. Stream metadata is authoritative, and segments are adjusted to it.
 */
final class RebuildPlan implements AutoCloseable {

    private final ClusterMetadata facts;
    private final Set<String> rebuilt;
    private final SyncChunkClient storage;
    private final RocksCheckpointStore checkpoints;
    private final @Nullable LogStore logs;
    private final PrintStream out;
    private final List<String> streamsNames;
    private final List<SegmentInventory> inventories = new ArrayList<>();
    private final Map<String, OfflinePartition> partitions = new LinkedHashMap<>();
    private final List<SegmentsRebuild> segments = new ArrayList<>();
    private final RebuildReport report = new RebuildReport();

    /** The streams partitions in which transactions were aborted or streams were forked. */
    private final Set<String> changed = new HashSet<>();

    /** The top-level directories of the storage, or null until they are needed. */
    private @Nullable Set<String> directories;

    /**
     * @param rebuilt the partitions whose logs are discarded
     * @param logs the logs of the remaining partitions; may be null if all are rebuilt
     */
    RebuildPlan(
            ClusterMetadata facts,
            Set<String> rebuilt,
            ChunkStorage storage,
            RocksCheckpointStore checkpoints,
            @Nullable LogStore logs,
            PrintStream out) {
        this.facts = facts;
        this.rebuilt = rebuilt;
        this.storage = new SyncChunkClient(storage);
        this.checkpoints = checkpoints;
        checkpoints.setEmbedding(false);
        this.logs = logs;
        this.out = out;
        this.streamsNames = NodePartitions.streamsNames(facts.streamsPartitions());
    }

    void prepare() {
        for (String name : streamsNames) {
            StreamsMachine machine = OfflinePartition.newStreamsMachine(inventories.size(), streamsNames.size());
            OfflinePartition partition = load(name, machine);
            inventories.add(machine.inventory(partition::call));
        }
        for (String name : NodePartitions.segmentsNames(facts.segmentsPartitions())) {
            SegmentsMachine machine = OfflinePartition.newSegmentsMachine();
            SegmentsRebuild rebuild =
                    new SegmentsRebuild(load(name, machine), machine, storage, () -> findTag(name), report);
            segments.add(rebuild);
            rebuild.recover(segment -> isOrphan(segment, rebuilt.contains(name)));
        }
        for (int i = 0; i < inventories.size(); i++) {
            boolean metadataRebuilt = rebuilt.contains(streamsNames.get(i));
            inventories
                    .get(i)
                    .forEachExpected(expected -> ownerOf(expected.name()).reconcile(expected, metadataRebuilt));
            abortIncompleteTransactions(i);
        }
        for (SegmentInventory inventory : inventories) {
            inventory.readerGroups().forEach((group, segment) -> report.addGroup(group, repairGroup(segment)));
        }
        for (int i = 0; i < inventories.size(); i++) {
            forkStreams(i);
        }
        inventories.stream()
                .flatMap(inventory -> inventory.combinedStreams().stream())
                .forEach(stream -> report.addCombinedStream(stream.scope(), stream.stream()));
        segments.forEach(SegmentsRebuild::finish);
        report.print(out);
    }

    private OfflinePartition load(String name, StateMachine<?, ?> machine) {

        try {
            OfflinePartition partition = new OfflinePartition(
                    name, machine, checkpoints, rebuilt.contains(name) ? null : Objects.requireNonNull(logs));
            partitions.put(name, partition);
            partition.load(problem -> report.addPartitionProblem(name, problem));
            return partition;
        } catch (LogException e) {
            throw CommandException.failed("cannot load " + name + ": " + e.getMessage()
                    + (rebuilt.contains(name)
                            ? ""
                            : ". Check the bookies and --bookies; if this log is lost too, add --partition " + name));
        }
    }

    private void abortIncompleteTransactions(int index) {
        inventories
                .get(index)
                .abortIncompleteTransactions(
                        (segment, isPrepared) -> ownerOf(segment).mayLackEvents(segment, isPrepared))
                .forEach((id, stream) -> {
                    changed.add(streamsNames.get(index));
                    report.addFinding(stream.toString(), "transaction " + id + " is aborted: it may lack events");
                });
    }

    /** Needs no feature level, because a rebuild raises the cluster to the latest. */
    private void forkStreams(int index) {
        String partition = streamsNames.get(index);
        if (inventories
                .get(index)
                .forkStreams(
                        rebuilt.contains(partition),
                        segment -> ownerOf(segment).isRebuilt(),
                        segment -> ownerOf(segment).recoveredEnd(segment),
                        new SecureRandom())) {
            changed.add(partition);
        }
    }

    private SegmentsRebuild ownerOf(String segment) {
        return segments.get(facts.segments().get(Slots.of(segment)));
    }

    /** Returns the tag of a partition's only chunk directory, or else a new tag. */
    private long findTag(String partition) {
        if (directories == null) {
            Set<String> found = new HashSet<>();
            storage.list("", name -> found.add(name.substring(0, name.indexOf('/') + 1)));
            directories = found;
        }
        long[] tags = directories.stream()
                .flatMapToLong(directory -> ChunkCatalog.parseTag(partition, directory).stream())
                .toArray();
        return tags.length == 1 && rebuilt.contains(partition) ? tags[0] : new SecureRandom().nextLong();
    }

    /** Makes a group's stored position valid if possible, and describes the result. */
    private String repairGroup(String stateSegment) {
        Optional<StoredGroupState> state = ownerOf(stateSegment).restoreGroup(stateSegment);
        if (state.isEmpty()) {
            return "RECREATE IT: no state has survived";
        }
        Map<String, Long> positions = state.get().highestOffsets();
        for (String segment : positions.keySet()) {
            if (isOrphan(segment, false)) {
                return "RECREATE IT: its segment " + segment + " is not in the stream metadata";
            }
        }
        positions.forEach((segment, offset) -> ownerOf(segment).reserveOffsets(segment, offset));
        return "continues at its last stored position";
    }

    /**
     * Segments created without the controller, such as the schema registry's tables, are named differently and are
     * never orphans.
     */
    private boolean isOrphan(String segment, boolean isRebuilt) {
        return SegmentName.parse(segment)
                .filter(name -> !name.scope().isEmpty() && segment.startsWith(name.qualified()))
                .map(name -> facts.streams().get(Slots.ofScope(name.scope())))
                .filter(index -> (isRebuilt || rebuilt.contains(streamsNames.get(index)))
                        && !inventories.get(index).contains(segment))
                .isPresent();
    }

    /** Stream metadata is committed last, so that an interrupted rebuild does not expose it next to unadjusted segments. */
    void commit(LogCreator newLogs) throws IOException, InterruptedException {
        boolean metadataRebuilt = streamsNames.stream().anyMatch(rebuilt::contains);
        for (String name : NodePartitions.names(facts)) {
            if (rebuilt.contains(name) || changed.contains(name) || (metadataRebuilt && !streamsNames.contains(name))) {
                Objects.requireNonNull(partitions.get(name)).commit(newLogs);
            }
        }
    }

    @Override
    public void close() {
        partitions.values().forEach(OfflinePartition::close);
    }
}
