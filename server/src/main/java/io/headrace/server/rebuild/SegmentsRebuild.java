/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.client.ProtocolException;
import io.headrace.client.internal.group.StoredGroupState;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.engine.segments.ChunkId;
import io.headrace.engine.segments.ChunkInventory;
import io.headrace.engine.segments.ExpectedSegment;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.segments.SegmentsRepair;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Runs the repair steps of one offline {@code segments} partition, and reads the chunks that they need. */
final class SegmentsRebuild implements ChunkInventory.PieceSource {
    /** Readers compact a group's state long before it has this size. */
    private static final int MAX_GROUP_STATE_BYTES = 64 << 20;

    private final OfflinePartition partition;
    private final boolean isRebuilt;
    private final SyncChunkClient storage;
    private final RebuildReport report;
    private final SegmentsRepair repair;
    private final ChunkInventory inventory;
    private final String directory;

    /**
     * @param partition the loaded partition of {@code machine}
     * @param tag supplies the tag of the chunk directory if the state has none
     */
    SegmentsRebuild(
            OfflinePartition partition,
            SegmentsMachine machine,
            SyncChunkClient storage,
            LongSupplier tag,
            RebuildReport report) {
        this.partition = partition;
        this.isRebuilt = partition.isRebuilt();
        this.storage = storage;
        this.report = report;
        this.repair = new SegmentsRepair(machine, partition.epoch(), System.currentTimeMillis(), report::addFinding);
        this.inventory = new ChunkInventory(machine, partition.name());
        this.directory = repair.attachStorage(partition.name(), storage.identity(), tag);
    }

    /** Replaces the lost log, if any, with the data in chunks, and sets aside the segments that no stream has. */
    void recover(Predicate<String> isOrphan) {
        if (isRebuilt) {
            Set<String> stored = storage.list(directory);
            for (ChunkId chunk : repair.recovery().start(stored, partition.restoredEpoch())) {
                if (partition.call(() -> repair.recovery().mayHaveNewData(chunk))) {
                    repair.recovery().add(chunk, readLabels(directory + chunk.fileName()));
                }
            }
            forEachSegment(id -> repair.discardLog(id, stored::contains));
            repair.recovery().segments().forEach(name -> partition.run(() -> repair.recover(name)));
        }
        forEachSegment(id -> repair.renameIfOrphaned(id, isOrphan));
    }

    private List<ChunkLabel> readLabels(String chunk) {
        try {
            return storage.readLabels(chunk);
        } catch (StorageException e) {
            if (!e.isDamage()) {
                throw e;
            }
            report.addPartitionProblem(partition.name(), "cannot recover events: " + e.getMessage());
            return List.of();
        }
    }

    void reconcile(ExpectedSegment expected, boolean metadataRebuilt) {
        if (isRebuilt || metadataRebuilt) {
            partition.run(() -> repair.reconcile(expected, metadataRebuilt));
        }
    }

    /** Restores the newest intact state of a reader group. Returns empty if there is none. */
    Optional<StoredGroupState> restoreGroup(String segment) {
        Optional<StoredGroupState> state = readGroup(segment);
        if (isRebuilt) {
            state.ifPresent(found -> partition.run(() ->
                    repair.restoreSnapshot(segment, found.snapshotOffset(), found.endOffset(), RevisionLog.MARK)));
        }
        return state;
    }

    private Optional<StoredGroupState> readGroup(String segment) {
        try {
            return partition
                    .call(() -> inventory.readIntactRuns(segment, MAX_GROUP_STATE_BYTES, this))
                    .descendingMap()
                    .entrySet()
                    .stream()
                    .flatMap(run -> StoredGroupState.decode(run.getKey(), run.getValue()).stream())
                    .findFirst();
        } catch (StorageException | ProtocolException e) {
            if (e instanceof StorageException failure && !failure.isDamage()) {
                throw e;
            }
            report.addFinding(segment, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** Unless a transaction is prepared, it can have received events that nothing shows. */
    boolean mayLackEvents(String transactionSegment, boolean isPrepared) {
        return isRebuilt && !(isPrepared && partition.call(() -> repair.isIntact(transactionSegment)));
    }

    boolean isRebuilt() {
        return isRebuilt;
    }

    /** Returns the {@linkplain Lineage.Fork#end end} of a segment's recovered data. */
    long recoveredEnd(String segment) {
        return partition.call(() -> repair.recoveredEnd(segment, isRebuilt)).orElse(Lineage.Fork.COMPLETE);
    }

    void reserveOffsets(String segment, long position) {
        if (isRebuilt) {
            partition.run(() -> repair.reserveOffsets(segment, position));
        }
    }

    /** Adds the result of each segment to the report. */
    void finish() {
        forEachSegment(id -> report.addSegment(repair.finish(id)));
        for (String segment : repair.recovery().segments()) {
            long bytes = repair.recovery().unclaimedBytes(segment);
            if (bytes > 0) {
                report.addSegment(new SegmentsRepair.Outcome(segment, false, 0, 0, bytes, 0, false));
                report.addFinding(segment, bytes + " bytes are lost: the segment is not in the stream metadata");
            }
        }
    }

    private void forEachSegment(LongConsumer step) {
        for (long next = partition.call(() -> repair.nextSegment(0)); next != 0; ) {
            long id = next;
            partition.run(() -> step.accept(id));
            next = partition.call(() -> repair.nextSegment(id));
        }
    }

    @Override
    public byte[] readChunk(String chunk, long offset, int length) {
        return storage.read(chunk, offset, length);
    }

    @Override
    public byte[] readFrame(long frame, int position, int length) {
        return partition.readFrame(frame, position, length);
    }
}
