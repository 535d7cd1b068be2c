/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import static io.headrace.engine.segments.tier.BlockCache.BLOCK_BYTES;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkCatalog;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.InternalSegmentCommand.StorageTask;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.state.NotInMemory;
import org.jspecify.annotations.Nullable;

/**
 * Keeps up to 8 MiB of blocks cached ahead of a sequential reader, following the segment's pieces from chunk to chunk.
 * It keeps no state per reader: each read that finishes a block scans the window after it.
 *
 * <p>A read prefetches about twice what it consumed, so a reader that stops early wastes little. The scan also marks
 * the window's blocks as recently used. Otherwise, the cache would evict them before the blocks behind the reader.
 */
final class ReadAhead {
    private static final int WINDOW_BLOCKS = (8 << 20) / BLOCK_BYTES;
    private static final int GROWTH_FACTOR = 2;

    private final ChunkCatalog chunks;
    private final BlockCache cache;
    private final ChunkFetcher fetcher;
    private boolean isLoadingRow;

    /** The chunk of the last prefetch, which saves a row lookup for each further fetch from it. */
    private @Nullable Chunk lastChunk;

    ReadAhead(ChunkCatalog chunks, BlockCache cache, ChunkFetcher fetcher) {
        this.chunks = chunks;
        this.cache = cache;
        this.fetcher = fetcher;
    }

    /**
     * Extends the window of a reader.
     *
     * @param offset the reader's next segment offset, below {@code segmentLength}
     * @param consumedBlocks the number of blocks that the reader has just finished
     */
    void extend(
            ExtentList extents,
            long offset,
            long segmentLength,
            int consumedBlocks,
            Turn<SegmentCommand, SegmentReply> turn) {
        int allowance = GROWTH_FACTOR * consumedBlocks;
        int piece = extents.indexOf(offset);
        long position = offset;
        for (int room = WINDOW_BLOCKS; room > 0 && position < segmentLength && extents.isInChunk(piece); room--) {
            long number = extents.chunk(piece);
            int chunkOffset = extents.chunkOffset(piece) + (int) (position - extents.offset(piece));
            if (extents.isInline(piece)) {
                position = extents.end(piece++, segmentLength);
                continue;
            }
            if (fetcher.isCachedOrPending(number, chunkOffset / BLOCK_BYTES)) {
                cache.touch(BlockCache.key(number, chunkOffset / BLOCK_BYTES));
            } else {
                boolean isDue = allowance > 0 && room >= ChunkFetcher.MAX_FETCH_BLOCKS && fetcher.canPrefetch();
                Chunk chunk = isDue ? findOrDefer(number, chunkOffset, turn) : null;
                if (chunk == null) {
                    return;
                }
                allowance -= fetcher.prefetch(chunk, chunkOffset);
            }
            long pieceEnd = extents.end(piece, segmentLength);
            position = Math.min(pieceEnd, position + BLOCK_BYTES - chunkOffset % BLOCK_BYTES);
            if (position == pieceEnd) {
                piece++;
            }
        }
    }

    /** Returns a chunk if its row is in memory. Otherwise, prefetches in a separate turn, so that the read does not wait. */
    private @Nullable Chunk findOrDefer(long number, int offset, Turn<SegmentCommand, SegmentReply> turn) {
        try {
            if (lastChunk == null || lastChunk.number() != number || lastChunk.length() <= offset) {
                lastChunk = chunks.find(number);
            }
            return lastChunk;
        } catch (NotInMemory e) {
            if (!isLoadingRow) {
                isLoadingRow = true;
                StorageTask.schedule(turn, later -> prefetchAfterLoad(number, offset), () -> isLoadingRow = false);
            }
            return null;
        }
    }

    private void prefetchAfterLoad(long number, int offset) {
        Chunk chunk = chunks.find(number);
        isLoadingRow = false;
        if (chunk != null && !fetcher.isCachedOrPending(number, offset / BLOCK_BYTES) && fetcher.canPrefetch()) {
            fetcher.prefetch(chunk, offset);
        }
    }
}
