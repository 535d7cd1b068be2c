/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.BindingRegistry;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkCatalog;
import io.headrace.engine.segments.ChunkDamage;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentCommand.Read;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.tier.BlockCache.Block;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Fetches chunk blocks into the cache. A read that misses the cache is deferred until its block is loaded, and all
 * reads waiting for the same block share one storage call. {@link ReadAhead} adds fetches for sequential readers unless
 * other fetches are queued.
 *
 * <p>A failed fetch is retried until it succeeds or the chunk is no longer referenced, so an unavailable chunk is never
 * mistaken for a missing one. If the storage reports a damaged range, the fetch shrinks to the intact bytes around the
 * requested byte. If that byte is corrupt or missing in two attempts, the read fails. Failures are not cached, so a
 * restored chunk is readable immediately.
 */
public final class ChunkFetcher {
    private static final int MAX_FETCHES = 8;

    /** Maximum number of blocks in one storage call. */
    static final int MAX_FETCH_BLOCKS = 8;

    /** Smaller reads are copied, because a slice would pin the whole block. */
    private static final int MIN_SLICE_BYTES = BlockCache.BLOCK_BYTES / 4;

    /** Completes a waiting read without data. The client retries if it is still reading. */
    private static final SegmentReply.Data EMPTY_REPLY = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, false, false);

    /** Executes a deferred command. Must not throw, since other commands are queued after it. */
    public interface CommandExecutor {
        void execute(
                SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn);
    }

    /** A read waiting for a fetch. */
    private static final class Waiter {
        final Fetch fetch;
        final Read command;
        final ReplyTo<? super SegmentReply> replyTo;

        Waiter(Fetch fetch, Read command, ReplyTo<? super SegmentReply> replyTo) {
            this.fetch = fetch;
            this.command = command;
            this.replyTo = replyTo;
        }
    }

    /** A fetch of consecutive blocks of a chunk that is queued, in flight or awaiting a retry. */
    private static final class Fetch {
        final Chunk chunk;
        final int block;
        final boolean sequential;
        final ReadWindow window;
        int count;

        /** The blocks being filled; empty unless the fetch is in flight. */
        List<ByteBuf> memory = List.of();

        final Set<Waiter> waiters = new LinkedHashSet<>();
        final Backoff backoff = ChunkStorageAdapter.newBackoff();

        Fetch(Chunk chunk, int offset, int count, boolean sequential) {
            this.chunk = chunk;
            this.block = offset / BlockCache.BLOCK_BYTES;
            this.window = new ReadWindow(
                    chunk, offset, block * BlockCache.BLOCK_BYTES, (long) (block + count) * BlockCache.BLOCK_BYTES);
            this.count = count;
            this.sequential = sequential;
        }
    }

    private final ChunkCatalog chunks;
    private final ChunkStorageAdapter access;
    private final BlockCache cache;
    private final CommandExecutor executor;
    private final ReadAhead readAhead;
    /** Pending fetches, indexed by each of their block keys. */
    private final Map<Long, Fetch> fetches = new HashMap<>();

    /** Waiting reads by connection, oldest first. */
    private final Map<Long, Set<Waiter>> waiting = new HashMap<>();

    private final Deque<Fetch> queue = new ArrayDeque<>();
    private final Set<Fetch> failed = new LinkedHashSet<>();
    private int inFlight;

    private long hits;
    private long misses;

    /** Set while deferred reads are re-executed, so that they are not counted twice. */
    private boolean reExecuting;

    /** Set while re-executing the reads whose fetch found a damaged range. */
    private @Nullable ChunkDamage damage;

    /** The number of sequentially fetched blocks that the current read has gathered to their end. */
    private int finishedBlocks;

    public ChunkFetcher(ChunkCatalog chunks, ChunkStorageAdapter access, BlockCache cache, CommandExecutor executor) {
        this.chunks = chunks;
        this.access = access;
        this.cache = cache;
        this.executor = executor;
        this.readAhead = new ReadAhead(chunks, cache, this);
    }

    /** Returns the number of reads whose first bytes were cached. */
    long hits() {
        return hits;
    }

    /** Returns the number of reads that waited for a fetch. */
    long misses() {
        return misses;
    }

    /**
     * Returns whether a fetch has failed repeatedly. A single failure may just mean that the chunk was deleted
     * concurrently.
     */
    boolean isFailing() {
        return failed.stream().anyMatch(fetch -> fetch.backoff.hasFailedRepeatedly());
    }

    /**
     * Gathers contiguous cached bytes of a chunk.
     *
     * @return the number of bytes gathered
     */
    public int gather(long chunk, int offset, int length, BufferGatherer target) {
        int position = offset;
        int end = offset + length;
        boolean isFirst = target.isEmpty();
        while (position < end && !target.isFull()) {
            int number = position / BlockCache.BLOCK_BYTES;
            int blockOffset = position % BlockCache.BLOCK_BYTES;
            Block block = cache.get(BlockCache.key(chunk, number));
            if (block == null || blockOffset < block.from() || block.bytes().readableBytes() <= blockOffset) {
                break;
            }
            int count = Math.min(end - position, block.bytes().readableBytes() - blockOffset);
            target.add(block.bytes(), blockOffset, count);
            position += count;
            if (block.sequential() && blockOffset + count == block.bytes().readableBytes()) {
                finishedBlocks++;
            }
        }
        if (position > offset && length < MIN_SLICE_BYTES) {
            target.forceCopy();
        }
        if (isFirst && position > offset && !reExecuting) {
            hits++;
        }
        return position - offset;
    }

    /**
     * Starts read-ahead for the read that was just served. Must not be called while gathering, because the blocks are
     * not retained yet and their memory could be reused.
     *
     * @param offset the segment offset at which the read ended
     */
    public void readAhead(
            ExtentList extents, long offset, long segmentLength, Turn<SegmentCommand, SegmentReply> turn) {
        int finished = finishedBlocks;
        finishedBlocks = 0;
        if (finished > 0 && offset < segmentLength) {
            readAhead.extend(extents, offset, segmentLength, finished, turn);
        }
    }

    /**
     * Defers a read until the byte at a chunk offset is cached. Throws {@code NotInMemory} if the chunk's row is not in
     * memory. As with tail reads, if the connection has too many waiting reads, the oldest receives an empty reply.
     */
    public void executeWhenLoaded(
            long chunk,
            int offset,
            Read command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        int block = offset / BlockCache.BLOCK_BYTES;
        Fetch fetch = fetches.get(BlockCache.key(chunk, block));
        if (fetch == null) {
            boolean sequential = block == 0 || cache.contains(BlockCache.key(chunk, block - 1));
            fetch = fetch(requireChunk(chunk), offset, sequential);
        }
        if (!reExecuting) {
            misses++;
        }
        readNext();
        Set<Waiter> others = waiting.get(command.connection());
        if (others != null && others.size() >= BindingRegistry.MAX_WAITING_READS) {
            Waiter oldest = others.iterator().next();
            others.remove(oldest);
            oldest.fetch.waiters.remove(oldest);
            turn.reply(oldest.replyTo, EMPTY_REPLY);
        }
        Waiter waiter = new Waiter(fetch, command, replyTo);
        fetch.waiters.add(waiter);
        waiting.computeIfAbsent(command.connection(), id -> new LinkedHashSet<>())
                .add(waiter);
    }

    /** Returns the damaged range that the current read's fetch found at a chunk offset, or null if there is none. */
    public @Nullable ChunkDamage damageAt(long chunk, int offset) {
        return damage != null && damage.chunk() == chunk && damage.from() <= offset && offset < damage.to()
                ? damage
                : null;
    }

    /** Fails the waiting reads of a closed connection. Their fetches continue. */
    public void disconnect(long connection) {
        Set<Waiter> reads = waiting.remove(connection);
        if (reads != null) {
            reads.forEach(waiter -> {
                waiter.fetch.waiters.remove(waiter);
                waiter.replyTo.lost("connection closed");
            });
        }
    }

    private Chunk requireChunk(long number) {
        Chunk chunk = chunks.find(number);
        if (chunk == null) {
            throw new LogException(
                    LogException.Kind.CORRUPT, "segment references chunk " + number + ", which does not exist");
        }
        return chunk;
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (Fetch fetch : List.copyOf(failed)) {
            if (!fetch.backoff.isBackingOff(turn.now())) {
                failed.remove(fetch);
                InternalSegmentCommand.StorageTask.schedule(
                        turn, later -> retry(fetch, later), () -> failed.add(fetch));
            }
        }
        cache.tick();
        readNext();
    }

    /**
     * Retries a failed fetch. If the chunk is no longer referenced, re-executes the waiting reads against the current
     * state instead.
     */
    private void retry(Fetch fetch, Turn<SegmentCommand, SegmentReply> turn) {
        long number = fetch.chunk.number();
        if (chunks.find(number) == null || chunks.rows().isUnused(number)) {
            complete(fetch, turn);
        } else {
            queue.add(fetch);
            readNext();
        }
    }

    public void onPartitionLost(String reason) {
        new LinkedHashSet<>(fetches.values()).forEach(this::releaseBlocks);
        fetches.clear();
        queue.clear();
        failed.clear();
        waiting.values().forEach(reads -> reads.forEach(waiter -> waiter.replyTo.lost(reason)));
        waiting.clear();
        cache.release();
    }

    /** Returns whether another prefetch leaves enough storage calls and cache blocks for other reads. */
    boolean canPrefetch() {
        return queue.isEmpty() && inFlight < MAX_FETCHES / 2 && cache.hasRoomForReadAhead();
    }

    /** Starts a fetch at a chunk offset whose block is neither cached nor pending, and returns its number of blocks. */
    int prefetch(Chunk chunk, int offset) {
        Fetch fetch = fetch(chunk, offset, true);
        readNext();
        return fetch.count;
    }

    boolean isCachedOrPending(long chunk, int block) {
        long key = BlockCache.key(chunk, block);
        return cache.contains(key) || fetches.containsKey(key);
    }

    private Fetch fetch(Chunk chunk, int offset, boolean sequential) {
        int block = offset / BlockCache.BLOCK_BYTES;
        int maxBlocks = sequential && queue.isEmpty() ? MAX_FETCH_BLOCKS : 1;
        int last = BlockCache.lastBlock(chunk);
        int count = 1;
        while (count < maxBlocks && block + count <= last && !isCachedOrPending(chunk.number(), block + count)) {
            count++;
        }
        Fetch fetch = new Fetch(chunk, offset, count, sequential);
        for (int i = 0; i < count; i++) {
            fetches.put(BlockCache.key(chunk.number(), block + i), fetch);
        }
        queue.add(fetch);
        return fetch;
    }

    private void readNext() {
        while (inFlight < MAX_FETCHES && !queue.isEmpty()) {
            Fetch fetch = queue.element();
            Chunk chunk = fetch.chunk;
            long offset = (long) fetch.block * BlockCache.BLOCK_BYTES;
            if (chunk.length() <= offset) {
                // The block is no longer needed. Its waiting reads are re-executed in a separate turn.
                queue.remove();
                failed.add(fetch);
                continue;
            }
            ByteBuf target = allocateBlocks(fetch, fetch.window.to() - (int) offset);
            if (target == null) {
                return;
            }
            queue.remove();
            inFlight++;
            fetch.window.limit((int) offset + target.capacity());
            access.read(
                    chunk,
                    fetch.window.from(),
                    target.writerIndex(fetch.window.from() - (int) offset),
                    (bytes, turn) -> {
                        bytes.release();
                        onLoaded(fetch, turn);
                    },
                    (failure, turn) -> {
                        inFlight--;
                        releaseBlocks(fetch);
                        onReadFailed(fetch, failure, turn);
                        readNext();
                    });
        }
    }

    private void onReadFailed(Fetch fetch, StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
        boolean isDamage = failure.isDamage();
        if (isDamage && fetch.window.shrink(failure)) {
            queue.add(fetch);
            return;
        }
        damage = isDamage ? fetch.window.confirm(failure, access.name(fetch.chunk)) : null;
        if (damage == null) {
            // Retry from a tick, which ensures that the storage identity has been verified first.
            fetch.backoff.recordFailure(turn.now());
            failed.add(fetch);
            return;
        }
        try {
            complete(fetch, turn);
        } finally {
            damage = null;
        }
    }

    /**
     * Allocates blocks for a fetch. If memory is short, the fetch is shortened and reads of the omitted blocks are
     * retried.
     *
     * @param length the number of bytes to fetch, counted from the start of the first block
     * @return the buffer to fill, or null if no memory is available
     */
    private @Nullable ByteBuf allocateBlocks(Fetch fetch, int length) {
        List<ByteBuf> blocks = new ArrayList<>(fetch.count);
        CompositeByteBuf target = Unpooled.compositeBuffer(fetch.count);
        for (int position = 0; blocks.size() < fetch.count && position < length; position += BlockCache.BLOCK_BYTES) {
            ByteBuf block = cache.acquireBlock();
            if (block == null) {
                break;
            }
            blocks.add(block.writerIndex(Math.min(BlockCache.BLOCK_BYTES, length - position)));
            target.addComponent(block.retain());
        }
        if (blocks.isEmpty()) {
            target.release();
            return null;
        }
        fetch.memory = blocks;
        while (fetch.count > blocks.size()) {
            fetch.count--;
            fetches.remove(BlockCache.key(fetch.chunk.number(), fetch.block + fetch.count), fetch);
        }
        return target;
    }

    private void releaseBlocks(Fetch fetch) {
        fetch.memory.forEach(cache::releaseBlock);
        fetch.memory = List.of();
    }

    private void onLoaded(Fetch fetch, Turn<SegmentCommand, SegmentReply> turn) {
        inFlight--;
        int block = fetch.block;
        for (ByteBuf content : fetch.memory) {
            int from = Math.max(0, fetch.window.from() - block * BlockCache.BLOCK_BYTES);
            cache.put(BlockCache.key(fetch.chunk.number(), block), new Block(content, from, fetch.sequential));
            block++;
        }
        fetch.memory = List.of();
        complete(fetch, turn);
        readNext();
    }

    private void complete(Fetch fetch, Turn<SegmentCommand, SegmentReply> turn) {
        for (int i = 0; i < fetch.count; i++) {
            fetches.remove(BlockCache.key(fetch.chunk.number(), fetch.block + i), fetch);
        }
        fetch.waiters.forEach(this::removeWaiter);
        reExecuting = true;
        try {
            fetch.waiters.forEach(waiter -> executor.execute(waiter.command, waiter.replyTo, turn));
        } finally {
            reExecuting = false;
        }
    }

    /** Removes a read from its connection's waiting set before it is executed. */
    private void removeWaiter(Waiter waiter) {
        waiting.computeIfPresent(waiter.command.connection(), (connection, reads) -> {
            reads.remove(waiter);
            return reads.isEmpty() ? null : reads;
        });
    }
}
