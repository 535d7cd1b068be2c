/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkDamage;
import io.headrace.engine.segments.Chunks;
import io.headrace.engine.segments.Connections;
import io.headrace.engine.segments.OwnCommand;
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
 * reads waiting for the same block share one storage call. Sequential readers trigger read-ahead unless other fetches
 * are queued.
 *
 * <p>A failed fetch is retried until it succeeds or the chunk is no longer referenced, so an unavailable chunk is never
 * mistaken for a missing one. If the storage reports a damaged range, the fetch shrinks to the intact bytes around the
 * requested byte. If that byte is corrupt or missing in two attempts, the read fails. Failures are not cached, so a
 * restored chunk is readable immediately.
 */
public final class ChunkReads {
    private static final int FETCHES_MAX = 8;
    private static final int BLOCKS_AHEAD = 8;

    /** Smaller reads are copied, because a slice would pin the whole block. */
    private static final int REFERRED_BYTES = BlockCache.BLOCK_BYTES / 4;

    /** Completes a waiting read without data. The client retries if it is still reading. */
    private static final SegmentReply.Data NOTHING = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, false, false);

    /** Executes a deferred command. Must not throw, since other commands are queued after it. */
    public interface Execution {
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
        final Backoff backoff = ChunkAccess.newBackoff();

        Fetch(Chunk chunk, int offset, int count, boolean sequential) {
            this.chunk = chunk;
            this.block = offset / BlockCache.BLOCK_BYTES;
            this.window = new ReadWindow(
                    chunk, offset, block * BlockCache.BLOCK_BYTES, (long) (block + count) * BlockCache.BLOCK_BYTES);
            this.count = count;
            this.sequential = sequential;
        }
    }

    private final Chunks chunks;
    private final ChunkAccess access;
    private final BlockCache cache;
    private final Execution execution;
    /** Pending fetches, indexed by each of their block keys. */
    private final Map<Long, Fetch> fetches = new HashMap<>();

    /** Waiting reads by connection, oldest first. */
    private final Map<Long, Set<Waiter>> waiting = new HashMap<>();

    private final Deque<Fetch> queue = new ArrayDeque<>();
    private final Set<Fetch> failed = new LinkedHashSet<>();
    private int reading;

    private long hits;
    private long misses;

    /** Set while deferred reads are re-executed, so that they are not counted twice. */
    private boolean repeats;

    /** Set while re-executing the reads whose fetch found a damaged range. */
    private @Nullable ChunkDamage damage;

    /** Chunk of the last block served to a sequential reader, or null if none. */
    private @Nullable Chunk aheadOfChunk;

    private int aheadOfBlock;

    public ChunkReads(Chunks chunks, ChunkAccess access, BlockCache cache, Execution execution) {
        this.chunks = chunks;
        this.access = access;
        this.cache = cache;
        this.execution = execution;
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
        return failed.stream().anyMatch(fetch -> fetch.backoff.hasFailedAgain());
    }

    /**
     * Gathers contiguous cached bytes of a chunk.
     *
     * @return the number of bytes gathered
     */
    public int gather(long chunk, int offset, int length, Gathering into) {
        int at = offset;
        int end = offset + length;
        boolean isFirst = into.isEmpty();
        if (length < REFERRED_BYTES) {
            into.copy();
        }
        while (at < end && !into.isFull()) {
            int number = at / BlockCache.BLOCK_BYTES;
            int within = at % BlockCache.BLOCK_BYTES;
            Block block = cache.get(BlockCache.key(chunk, number));
            if (block == null || within < block.from() || block.bytes().readableBytes() <= within) {
                break;
            }
            int count = Math.min(end - at, block.bytes().readableBytes() - within);
            into.add(block.bytes(), within, count);
            at += count;
            if (block.sequential()) {
                aheadOfChunk = block.chunk();
                aheadOfBlock = number;
            }
        }
        if (isFirst && at > offset && !repeats) {
            hits++;
        }
        return at - offset;
    }

    /**
     * Starts read-ahead for the read that was just served. Must not be called while gathering, because the blocks are
     * not retained yet and their memory could be reused.
     */
    public void readAhead() {
        Chunk chunk = aheadOfChunk;
        aheadOfChunk = null;
        if (chunk != null) {
            readAhead(chunk, aheadOfBlock);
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
            boolean sequential = block == 0 || cache.has(BlockCache.key(chunk, block - 1));
            fetch = fetch(existing(chunk), offset, sequential);
        }
        if (!repeats) {
            misses++;
        }
        readNext();
        Set<Waiter> others = waiting.get(command.connection());
        if (others != null && others.size() >= Connections.MAX_WAITING_READS) {
            Waiter oldest = others.iterator().next();
            others.remove(oldest);
            oldest.fetch.waiters.remove(oldest);
            turn.reply(oldest.replyTo, NOTHING);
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

    private Chunk existing(long number) {
        Chunk chunk = chunks.find(number);
        if (chunk == null) {
            throw new LogException(
                    LogException.Kind.CORRUPT, "segment references chunk " + number + ", which does not exist");
        }
        return chunk;
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (Fetch fetch : List.copyOf(failed)) {
            if (!fetch.backoff.isResting(turn.now())) {
                failed.remove(fetch);
                OwnCommand.StorageTask.begin(turn, later -> again(fetch, later), () -> failed.add(fetch));
            }
        }
        cache.tick();
        readNext();
    }

    /**
     * Retries a failed fetch. If the chunk is no longer referenced, re-executes the waiting reads against the current
     * state instead.
     */
    private void again(Fetch fetch, Turn<SegmentCommand, SegmentReply> turn) {
        long number = fetch.chunk.number();
        if (chunks.find(number) == null || chunks.rows().isUnused(number)) {
            end(fetch, turn);
        } else {
            queue.add(fetch);
            readNext();
        }
    }

    public void lost(String reason) {
        new LinkedHashSet<>(fetches.values()).forEach(this::giveBack);
        fetches.clear();
        queue.clear();
        failed.clear();
        waiting.values().forEach(reads -> reads.forEach(waiter -> waiter.replyTo.lost(reason)));
        waiting.clear();
        cache.release();
    }

    /** Prefetches the blocks after the given one, unless enough of them are cached or in flight. */
    private void readAhead(Chunk chunk, int block) {
        if (!queue.isEmpty() || reading >= FETCHES_MAX / 2) {
            return;
        }
        int next = block + 1;
        while (next <= block + BLOCKS_AHEAD && isKnown(chunk.number(), next)) {
            next++;
        }
        if (next <= block + BLOCKS_AHEAD / 2 && (long) next * BlockCache.BLOCK_BYTES < chunk.length()) {
            fetch(chunk, next * BlockCache.BLOCK_BYTES, true);
            readNext();
        }
    }

    private boolean isKnown(long chunk, int block) {
        long key = BlockCache.key(chunk, block);
        return cache.has(key) || fetches.containsKey(key);
    }

    private Fetch fetch(Chunk chunk, int offset, boolean sequential) {
        int block = offset / BlockCache.BLOCK_BYTES;
        int most = sequential && queue.isEmpty() ? BLOCKS_AHEAD : 1;
        int last = BlockCache.lastBlock(chunk);
        int count = 1;
        while (count < most && block + count <= last && !isKnown(chunk.number(), block + count)) {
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
        while (reading < FETCHES_MAX && !queue.isEmpty()) {
            Fetch fetch = queue.element();
            Chunk chunk = fetch.chunk;
            long offset = (long) fetch.block * BlockCache.BLOCK_BYTES;
            if (chunk.length() <= offset) {
                // The block is no longer needed. Its waiting reads are re-executed in a separate turn.
                queue.remove();
                failed.add(fetch);
                continue;
            }
            ByteBuf into = take(fetch, fetch.window.to() - (int) offset);
            if (into == null) {
                return;
            }
            queue.remove();
            reading++;
            fetch.window.limit((int) offset + into.capacity());
            access.read(
                    chunk,
                    fetch.window.from(),
                    into.writerIndex(fetch.window.from() - (int) offset),
                    (bytes, turn) -> {
                        bytes.release();
                        loaded(fetch, turn);
                    },
                    (failure, turn) -> {
                        reading--;
                        giveBack(fetch);
                        readFailed(fetch, failure, turn);
                        readNext();
                    });
        }
    }

    private void readFailed(Fetch fetch, StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
        boolean isDamage = access.isDamage(fetch.chunk, failure);
        if (isDamage && fetch.window.shrink(failure)) {
            queue.add(fetch);
            return;
        }
        damage = isDamage ? fetch.window.confirm(failure, access.name(fetch.chunk)) : null;
        if (damage == null) {
            // Retry from a tick, which ensures that the storage identity has been verified first.
            fetch.backoff.failed(turn.now());
            failed.add(fetch);
            return;
        }
        try {
            end(fetch, turn);
        } finally {
            damage = null;
        }
    }

    /**
     * Allocates blocks for a fetch. If memory is short, the fetch is shortened and reads of the omitted blocks are
     * retried.
     *
     * @param left the number of bytes to fetch, counted from the start of the first block
     * @return the buffer to fill, or null if no memory is available
     */
    private @Nullable ByteBuf take(Fetch fetch, int left) {
        List<ByteBuf> taken = new ArrayList<>(fetch.count);
        CompositeByteBuf into = Unpooled.compositeBuffer(fetch.count);
        for (int at = 0; taken.size() < fetch.count && at < left; at += BlockCache.BLOCK_BYTES) {
            ByteBuf block = cache.take();
            if (block == null) {
                break;
            }
            taken.add(block.writerIndex(Math.min(BlockCache.BLOCK_BYTES, left - at)));
            into.addComponent(block.retain());
        }
        if (taken.isEmpty()) {
            into.release();
            return null;
        }
        fetch.memory = taken;
        while (fetch.count > taken.size()) {
            fetch.count--;
            fetches.remove(BlockCache.key(fetch.chunk.number(), fetch.block + fetch.count), fetch);
        }
        return into;
    }

    private void giveBack(Fetch fetch) {
        fetch.memory.forEach(cache::giveBack);
        fetch.memory = List.of();
    }

    private void loaded(Fetch fetch, Turn<SegmentCommand, SegmentReply> turn) {
        reading--;
        int block = fetch.block;
        for (ByteBuf content : fetch.memory) {
            int from = Math.max(0, fetch.window.from() - block * BlockCache.BLOCK_BYTES);
            cache.put(
                    BlockCache.key(fetch.chunk.number(), block),
                    new Block(content, from, fetch.chunk, fetch.sequential));
            block++;
        }
        fetch.memory = List.of();
        end(fetch, turn);
        readNext();
    }

    private void end(Fetch fetch, Turn<SegmentCommand, SegmentReply> turn) {
        for (int i = 0; i < fetch.count; i++) {
            fetches.remove(BlockCache.key(fetch.chunk.number(), fetch.block + i), fetch);
        }
        fetch.waiters.forEach(this::untie);
        repeats = true;
        try {
            fetch.waiters.forEach(waiter -> execution.execute(waiter.command, waiter.replyTo, turn));
        } finally {
            repeats = false;
        }
    }

    /** Removes a read from its connection's waiting set before it is executed. */
    private void untie(Waiter waiter) {
        waiting.computeIfPresent(waiter.command.connection(), (connection, reads) -> {
            reads.remove(waiter);
            return reads.isEmpty() ? null : reads;
        });
    }
}
