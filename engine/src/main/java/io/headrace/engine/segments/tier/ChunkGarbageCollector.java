/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.Epochs;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkCatalog;
import io.headrace.engine.segments.ChunkId;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkPage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Deletes unused chunks and orphans from storage. An unused chunk is deleted once the removal of its last reference is
 * committed. Orphans are chunks that previous owners created in the partition's directory but never logged. They are
 * found by listing the directory at startup and then at increasing intervals, because a stalled previous owner may keep
 * writing until the log fences it.
 *
 * <p>A chunk from an earlier epoch that is absent from the recovered state can never become referenced, since all of
 * its creator's records precede this epoch in the log. Even a replaced owner therefore never deletes live data.
 */
public final class ChunkGarbageCollector {
    private static final int MAX_IN_FLIGHT = 8;
    private static final int LIST_PAGE_SIZE = 500;
    private static final long INITIAL_LIST_INTERVAL_MILLIS = 60_000;
    private static final int LIST_INTERVAL_FACTOR = 16;
    private static final long MAX_LIST_INTERVAL_MILLIS = 24 * 60 * 60_000;

    /** Maximum number of unused chunks queued per scan. */
    private static final int CHUNKS_PER_SCAN = 256;

    private final ChunkCatalog chunks;
    private final ChunkStorageAdapter access;
    private final StorageWriter writer;
    private final Backoff backoff = ChunkStorageAdapter.newBackoff();
    private final Deque<Chunk> unused = new ArrayDeque<>();
    private final Deque<String> orphans = new ArrayDeque<>();

    /** The frame that must be committed before the {@link #unused} chunks are deleted. */
    private long requiredFrame;

    /** Start of the next scan for unused chunks, so that an undeletable chunk does not block later ones. */
    private long scanFrom;

    private boolean scanning;
    private int inFlight;
    private boolean listing;
    private @Nullable String nextPageToken;

    /** Time of the next directory listing, in epoch milliseconds. */
    private long nextListMillis;

    private long listIntervalMillis = INITIAL_LIST_INTERVAL_MILLIS;

    public ChunkGarbageCollector(ChunkCatalog chunks, ChunkStorageAdapter access, StorageWriter writer) {
        this.chunks = chunks;
        this.access = access;
        this.writer = writer;
    }

    /** Returns whether unused chunks or orphans may still await deletion. */
    boolean isBusy() {
        boolean isSearching = scanning || listing || nextPageToken != null || chunks.isUnusedScanRequested();
        // The chunks of a deleted segment become unused only when their join has ended.
        boolean isJoining = chunks.joins().stream().anyMatch(join -> join.segment() == 0);
        return isSearching
                || isJoining
                || backoff.isFailing()
                || inFlight > 0
                || !unused.isEmpty()
                || !orphans.isEmpty();
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (backoff.isBackingOff(turn.now())) {
            return;
        }
        if (unused.isEmpty() && inFlight == 0 && !scanning && chunks.pollUnusedScanRequest()) {
            scanning = true;
            InternalSegmentCommand.StorageTask.schedule(turn, this::scanUnused, () -> {
                scanning = false;
                chunks.requestUnusedScan();
            });
        }
        deleteNext(turn);
        boolean isDue = nextPageToken != null || turn.now() >= nextListMillis;
        if (isDue && !listing && orphans.isEmpty()) {
            list();
        }
    }

    /**
     * Queues the next unused chunks, including those whose deletion failed earlier. Called only when no deletion is in
     * flight.
     */
    private void scanUnused(Turn<SegmentCommand, SegmentReply> turn) {
        List<Chunk> found = chunks.rows().unused(scanFrom, CHUNKS_PER_SCAN);
        scanning = false;
        requiredFrame = chunks.lastUnusedFrame();
        for (Chunk chunk : found) {
            if (writer.isOpen(chunk.number()) || isNeededForRebuild(chunk, turn)) {
                chunks.requestUnusedScan();
            } else {
                unused.add(chunk);
            }
        }
        boolean isLast = found.size() < CHUNKS_PER_SCAN;
        if (!isLast || scanFrom > 0) {
            // There may be more unused chunks before or after this range.
            chunks.requestUnusedScan();
        }
        scanFrom = isLast ? 0 : found.get(CHUNKS_PER_SCAN - 1).number + 1;
    }

    /**
     * Returns whether a join source must be kept until a checkpoint references the target; a rebuild would otherwise
     * lose old data. A failing storage may be too full to store that checkpoint, so deletion takes priority in that
     * case.
     */
    private boolean isNeededForRebuild(Chunk chunk, Turn<SegmentCommand, SegmentReply> turn) {
        return chunks.joinFrame(chunk.number()) > turn.rebuildFrame() && !writer.isFailing();
    }

    /** Starts deletions up to the concurrency limit. Each successful deletion starts the next. */
    private void deleteNext(Turn<SegmentCommand, SegmentReply> turn) {
        while (inFlight < MAX_IN_FLIGHT && !unused.isEmpty() && requiredFrame <= turn.committedFrame()) {
            delete(unused.remove());
        }
        while (inFlight < MAX_IN_FLIGHT && !orphans.isEmpty()) {
            deleteOrphan(orphans.remove());
        }
    }

    private void delete(Chunk chunk) {
        inFlight++;
        access.delete(
                chunk,
                (done, turn) -> {
                    inFlight--;
                    backoff.reset();
                    new TierRecord.ChunkDeleted(chunk.number()).logTo(turn);
                    deleteNext(turn);
                },
                (failure, turn) -> {
                    inFlight--;
                    backoff.recordFailure(turn.now());
                    chunks.requestUnusedScan();
                });
    }

    private void deleteOrphan(String name) {
        inFlight++;
        access.delete(
                name,
                (done, turn) -> {
                    inFlight--;
                    backoff.reset();
                    deleteNext(turn);
                },
                (failure, turn) -> {
                    inFlight--;
                    backoff.recordFailure(turn.now());
                    // A later listing finds the orphan again. Requeuing it would block the listing of further pages.
                });
    }

    private void list() {
        listing = true;
        access.list(
                nextPageToken,
                LIST_PAGE_SIZE,
                (page, turn) -> {
                    backoff.reset();
                    InternalSegmentCommand.StorageTask.schedule(
                            turn, later -> onPageListed(page, later.now()), () -> listing = false);
                },
                (failure, turn) -> {
                    listing = false;
                    backoff.recordFailure(turn.now());
                });
    }

    private void onPageListed(ChunkPage page, long now) {
        Map<String, ChunkId> candidates = new LinkedHashMap<>();
        String prefix = access.prefix();
        for (ChunkInfo info : page.chunks()) {
            ChunkId.parse(info.chunk().startsWith(prefix) ? info.chunk().substring(prefix.length()) : "")
                    .filter(id -> Epochs.mayCollect(access.epoch(), id.epoch()))
                    .ifPresent(id -> candidates.put(info.chunk(), id));
        }
        chunks.rows()
                .requireLoaded(candidates.values().stream().map(ChunkId::number).toList());
        listing = false;
        candidates.forEach((name, parsed) -> {
            if (!chunks.contains(parsed.number(), parsed.epoch())) {
                orphans.add(name);
            }
        });
        nextPageToken = page.next();
        if (nextPageToken == null) {
            nextListMillis = now + listIntervalMillis;
            listIntervalMillis = Math.min(LIST_INTERVAL_FACTOR * listIntervalMillis, MAX_LIST_INTERVAL_MILLIS);
        }
    }
}
