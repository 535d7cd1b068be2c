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
 * Fetches blocks of chunks into memory. A read that needs a missing block is deferred and executed again when the block is
 * there; all reads that wait for a block share one call of the storage. For a reader that goes on from block to block some
 * are fetched ahead, unless other fetches wait.
 *
 * <p>A fetch that fails is repeated until it succeeds, or until nothing refers to the chunk any more: an unreadable chunk
 * is never taken for a missing one. If the storage reports damage, the fetch shrinks to the intact bytes around the one that is
 * wanted. If that byte is damaged in two attempts, the read fails. Damage is not cached, so a restored chunk is readable at once.
 */
public final class ChunkReads {
    private static final int FETCHES_MAX = 8;
    private static final int BLOCKS_AHEAD = 8;

    /** Reads of less than this are copied: a reply that refers to a block keeps all of it in memory. */
    private static final int REFERRED_BYTES = BlockCache.BLOCK_BYTES / 4;

    /** Ends a waiting read without data. A client that still wants some asks again. */
    private static final SegmentReply.Data NOTHING = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, false, false);

    /** Executes a command that was deferred. Must not throw, since other commands wait behind it. */
    public interface Execution {
        void execute(
                SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn);
    }

    /** A read that waits for a fetch. */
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

    /** Consecutive blocks of a chunk that are being fetched, or will be when it is their turn or after a failure. */
    private static final class Fetch {
        final Chunk chunk;
        final int block;
        final boolean sequential;
        final ReadWindow window;
        int count;

        /** The blocks that are being filled; empty while nothing is read. */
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
    /** Fetches, by the key of each of their blocks. */
    private final Map<Long, Fetch> fetches = new HashMap<>();

    /** Reads that wait, by connection, the longest waiting first. */
    private final Map<Long, Set<Waiter>> waiting = new HashMap<>();

    private final Deque<Fetch> queue = new ArrayDeque<>();
    private final Set<Fetch> failed = new LinkedHashSet<>();
    private int reading;

    private long hits;
    private long misses;

    /** Whether reads that have waited are being executed again. They are not counted a second time. */
    private boolean repeats;

    /** Set while the reads that waited for a damaged fetch are executed again. */
    private @Nullable ChunkDamage damage;

    /** Chunk of the last block that was gathered for a sequential reader; null if there is none. */
    private @Nullable Chunk aheadOfChunk;

    private int aheadOfBlock;

    public ChunkReads(Chunks chunks, ChunkAccess access, BlockCache cache, Execution execution) {
        this.chunks = chunks;
        this.access = access;
        this.cache = cache;
        this.execution = execution;
    }

    /** Reads that found at least the beginning of their data in memory. */
    long hits() {
        return hits;
    }

    /** Reads that had to wait. */
    long misses() {
        return misses;
    }

    /** Whether a fetch has failed more than once. A single failure is no sign: the chunk may have been deleted meanwhile. */
    boolean isFailing() {
        return failed.stream().anyMatch(fetch -> fetch.backoff.hasFailedAgain());
    }

    /**
     * Adds bytes of a chunk to what is gathered, as far as they are in memory without a gap.
     *
     * @return how many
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
     * Reads ahead for the reader that has just been answered. Must not be called while blocks are being gathered: nothing
     * retains them yet, so their memory could be taken for the next ones.
     */
    public void readAhead() {
        Chunk chunk = aheadOfChunk;
        aheadOfChunk = null;
        if (chunk != null) {
            readAhead(chunk, aheadOfBlock);
        }
    }

    /**
     * Executes a read again, in a later turn, when the byte at an offset of a chunk is in memory. Throws
     * {@code NotInMemory} if the chunk's row is not. If too many reads of the connection wait, the oldest is answered
     * without data, as at the tail of a segment.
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

    /** The damage that the fetch for the current read has found at an offset of a chunk; null if there is none. */
    public @Nullable ChunkDamage damageAt(long chunk, int offset) {
        return damage != null && damage.chunk() == chunk && damage.from() <= offset && offset < damage.to()
                ? damage
                : null;
    }

    /** A connection has ended: gives up its reads. Their fetches go on. */
    public void disconnect(long connection) {
        Set<Waiter> reads = waiting.remove(connection);
        if (reads != null) {
            reads.forEach(waiter -> {
                waiter.fetch.waiters.remove(waiter);
                waiter.replyTo.lost("the connection has ended");
            });
        }
    }

    private Chunk existing(long number) {
        Chunk chunk = chunks.find(number);
        if (chunk == null) {
            throw new LogException(
                    LogException.Kind.CORRUPT, "a segment has data in chunk " + number + ", which does not exist");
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
     * Repeats a fetch that has failed. If no segment refers to the chunk any more, executes the waiting commands instead,
     * which then find that out.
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

    /** Has the blocks behind the given one fetched, unless enough of them are in memory or on their way. */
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
                // Nothing needs this block any more. The commands that wait for it find out in a turn of their own.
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
            // Repeated by a tick, and so only after the storage has proved its identity.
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
     * Takes memory for a fetch. If there is too little, the fetch covers fewer blocks, and commands that wait for the
     * others ask again.
     *
     * @param left bytes of the chunk from the first block on
     * @return a buffer to be filled; null if there is no memory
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

    /** Takes a read that is about to be executed from those that wait for its connection. */
    private void untie(Waiter waiter) {
        waiting.computeIfPresent(waiter.command.connection(), (connection, reads) -> {
            reads.remove(waiter);
            return reads.isEmpty() ? null : reads;
        });
    }
}
