/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.Epochs;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.Chunks;
import io.headrace.engine.segments.OwnCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkName;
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
public final class ChunkDeletions {
    private static final int IN_FLIGHT = 8;
    private static final int PAGE = 500;
    private static final long FIRST_PAUSE_MILLIS = 60_000;
    private static final long LONGEST_PAUSE_MILLIS = 24 * 60 * 60_000;

    /** Maximum number of unused chunks queued per scan. */
    private static final int CHUNKS_PER_LOOKUP = 256;

    private final Chunks chunks;
    private final ChunkAccess access;
    private final StorageWriter writer;
    private final Backoff backoff = ChunkAccess.newBackoff();
    private final Deque<Chunk> unused = new ArrayDeque<>();
    private final Deque<String> orphans = new ArrayDeque<>();

    /** The frame that must be committed before the {@link #unused} chunks are deleted. */
    private long unusedIn;

    /** Start of the next scan for unused chunks, so that an undeletable chunk does not block later ones. */
    private long lookFrom;

    private boolean looking;
    private int inFlight;
    private boolean listing;
    private @Nullable String next;

    /** Time of the next directory listing, in epoch milliseconds. */
    private long lookMillis;

    private long pauseMillis = FIRST_PAUSE_MILLIS;

    public ChunkDeletions(Chunks chunks, ChunkAccess access, StorageWriter writer) {
        this.chunks = chunks;
        this.access = access;
        this.writer = writer;
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (backoff.isResting(turn.now())) {
            return;
        }
        if (unused.isEmpty() && inFlight == 0 && !looking && chunks.takeUnnoticed()) {
            looking = true;
            OwnCommand.StorageTask.begin(turn, this::look, () -> {
                looking = false;
                chunks.unnoticed();
            });
        }
        deleteNext(turn);
        boolean isTime = next != null || turn.now() >= lookMillis;
        if (isTime && !listing && orphans.isEmpty()) {
            list();
        }
    }

    /**
     * Queues the next unused chunks, including those whose deletion failed earlier. Called only when no deletion is in
     * flight.
     */
    private void look(Turn<SegmentCommand, SegmentReply> turn) {
        List<Chunk> found = chunks.rows().unused(lookFrom, CHUNKS_PER_LOOKUP);
        looking = false;
        unusedIn = chunks.unusedIn();
        for (Chunk chunk : found) {
            if (writer.isOpen(chunk.number()) || isNeededForRebuild(chunk, turn)) {
                chunks.unnoticed();
            } else {
                unused.add(chunk);
            }
        }
        boolean isLast = found.size() < CHUNKS_PER_LOOKUP;
        if (!isLast || lookFrom > 0) {
            // There may be more unused chunks before or after this range.
            chunks.unnoticed();
        }
        lookFrom = isLast ? 0 : found.get(CHUNKS_PER_LOOKUP - 1).number + 1;
    }

    /**
     * Returns whether a join source must be kept until a checkpoint references the target; a rebuild would otherwise
     * lose old data. A failing storage may be too full to store that checkpoint, so deletion takes priority in that
     * case.
     */
    private boolean isNeededForRebuild(Chunk chunk, Turn<SegmentCommand, SegmentReply> turn) {
        return chunks.joinedIn(chunk.number()) > turn.rebuildFrame() && !writer.isFailing();
    }

    /** Starts deletions up to the concurrency limit. Each successful deletion starts the next. */
    private void deleteNext(Turn<SegmentCommand, SegmentReply> turn) {
        while (inFlight < IN_FLIGHT && !unused.isEmpty() && unusedIn <= turn.committedFrame()) {
            delete(unused.remove());
        }
        while (inFlight < IN_FLIGHT && !orphans.isEmpty()) {
            deleteOrphan(orphans.remove());
        }
    }

    private void delete(Chunk chunk) {
        inFlight++;
        access.delete(
                chunk,
                (done, turn) -> {
                    inFlight--;
                    backoff.succeeded();
                    new TierRecord.ChunkDeleted(chunk.number()).logTo(turn);
                    deleteNext(turn);
                },
                (failure, turn) -> {
                    inFlight--;
                    backoff.failed(turn.now());
                    chunks.unnoticed();
                });
    }

    private void deleteOrphan(String name) {
        inFlight++;
        access.delete(
                name,
                (done, turn) -> {
                    inFlight--;
                    backoff.succeeded();
                    deleteNext(turn);
                },
                (failure, turn) -> {
                    inFlight--;
                    backoff.failed(turn.now());
                    // A later listing finds the orphan again. Requeuing it would block the listing of further pages.
                });
    }

    private void list() {
        listing = true;
        access.list(
                next,
                PAGE,
                (page, turn) -> {
                    backoff.succeeded();
                    OwnCommand.StorageTask.begin(turn, later -> listed(page, later.now()), () -> listing = false);
                },
                (failure, turn) -> {
                    listing = false;
                    backoff.failed(turn.now());
                });
    }

    private void listed(ChunkPage page, long now) {
        Map<String, Named> former = new LinkedHashMap<>();
        for (ChunkInfo info : page.chunks()) {
            Named named = named(info.chunk());
            if (named != null && Epochs.mayCollect(access.epoch(), named.epoch)) {
                former.put(info.chunk(), named);
            }
        }
        chunks.rows().need(former.values().stream().map(Named::number).toList());
        listing = false;
        former.forEach((name, named) -> {
            if (!chunks.knows(named.number, named.epoch)) {
                orphans.add(name);
            }
        });
        next = page.next();
        if (next == null) {
            lookMillis = now + pauseMillis;
            pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
        }
    }

    /** The components of a chunk name. */
    private record Named(long number, long epoch) {}

    /**
     * Parses a chunk name. Returns null if the name does not follow this partition's scheme; such files must not be
     * deleted.
     */
    private @Nullable Named named(String name) {
        String own = name.startsWith(access.prefix())
                ? name.substring(access.prefix().length())
                : "";
        if (own.endsWith(ChunkName.CHECKSUM_SUFFIX)) {
            own = own.substring(0, own.length() - ChunkName.CHECKSUM_SUFFIX.length());
        }
        int hyphen = own.indexOf('-');
        if (hyphen < 0) {
            return null;
        }
        try {
            return new Named(Long.parseLong(own.substring(0, hyphen)), Long.parseLong(own.substring(hyphen + 1)));
        } catch (NumberFormatException e) {
            return null;
        }
    }
}
