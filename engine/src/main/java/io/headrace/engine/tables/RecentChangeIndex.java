/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.headrace.engine.partition.NodeBudget;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The recently changed keys of one partition's tables, in the order of their changes. It is not stored: replay adds the
 * changes since the checkpoint. The oldest changes are evicted first, so each table's changes always reach its end.
 *
 * <p>Changes are packed into blocks. They live long enough to be copied by the garbage collector, so an object for each
 * would slow down tables that have no watchers.
 */
public final class RecentChangeIndex {
    /** Approximate heap usage of a table without its blocks, in bytes. */
    private static final int TABLE_BYTES = 112;

    /** Approximate heap usage of a block without its changes, in bytes. */
    private static final int BLOCK_BYTES = 176;

    /** Each block of a table is larger than the last, up to this size, so that rarely changed tables waste little. */
    private static final int MAX_BLOCK_CAPACITY_BYTES = 4_096;

    private final NodeBudget.Share share;

    /** Each table's blocks, by the position of their first change. */
    private final Map<Long, NavigableMap<Long, Block>> byTable = new HashMap<>();

    /** All blocks, in the order of their last changes. */
    private final Set<Block> evictionOrder = new LinkedHashSet<>();

    private long blockBytes;

    /** A put or a removal. Valid until the index is modified. */
    static final class Change {
        final byte[] key;
        /** The table's length before the change. */
        final long position;
        /** The table's modification time before the change. */
        final long previousMillis;

        private final Block block;
        private final int index;

        private Change(Block block, int index) {
            this.block = block;
            this.index = index;
            this.key = Arrays.copyOfRange(block.keys, index * block.keyLength, (index + 1) * block.keyLength);
            this.position = block.positions[index];
            this.previousMillis = block.previousMillis[index];
        }

        /** Returns the table's next change, or null if this is the last. */
        @Nullable
        Change next() {
            if (index + 1 < block.size) {
                return new Change(block, index + 1);
            }
            return block.next == null ? null : new Change(block.next, 0);
        }
    }

    /** One or more consecutive changes of a table. */
    private static final class Block {
        final long table;
        final int keyLength;
        final byte[] keys;
        final long[] positions;
        final long[] previousMillis;
        int size;

        @Nullable
        Block next;

        Block(long table, int keyLength, int capacity) {
            this.table = table;
            this.keyLength = keyLength;
            this.keys = new byte[capacity * keyLength];
            this.positions = new long[capacity];
            this.previousMillis = new long[capacity];
        }

        boolean isFull() {
            return size == positions.length;
        }

        void add(byte[] key, long position, long millis) {
            System.arraycopy(key, 0, keys, size * keyLength, keyLength);
            positions[size] = position;
            previousMillis[size] = millis;
            size++;
        }

        int heapBytes() {
            return BLOCK_BYTES + positions.length * changeBytes(keyLength);
        }
    }

    /** @param share limits the heap usage, in bytes */
    public RecentChangeIndex(NodeBudget.Share share) {
        this.share = share;
    }

    /**
     * Adds a change. Call {@link #trim} afterwards.
     *
     * @param key the key, which has the same length in all changes of the table
     * @param position the table's length before the change
     * @param previousMillis the table's modification time before the change
     */
    public void add(long table, byte[] key, long position, long previousMillis) {
        NavigableMap<Long, Block> blocks = byTable.computeIfAbsent(table, id -> new TreeMap<>());
        Block last = blocks.isEmpty() ? null : blocks.lastEntry().getValue();
        if (last == null || last.isFull()) {
            int maxCapacity = Math.max(1, MAX_BLOCK_CAPACITY_BYTES / changeBytes(key.length));
            Block added = new Block(table, key.length, Math.min(blocks.size() + 1, maxCapacity));
            if (last != null) {
                last.next = added;
            }
            blocks.put(position, added);
            blockBytes += added.heapBytes();
            last = added;
        }
        last.add(key, position, previousMillis);
        evictionOrder.remove(last);
        evictionOrder.add(last);
    }

    private static int changeBytes(int keyLength) {
        return keyLength + 2 * Long.BYTES;
    }

    /** Evicts the oldest changes until the index fits its share. */
    public void trim() {
        long limit = share.limit();
        while (heapBytes() > limit) {
            evict(evictionOrder.iterator().next());
        }
        share.setUsed(heapBytes());
    }

    private long heapBytes() {
        return blockBytes + (long) TABLE_BYTES * byTable.size();
    }

    private void evict(Block block) {
        evictionOrder.remove(block);
        blockBytes -= block.heapBytes();
        if (block.next == null) {
            byTable.remove(block.table);
        } else {
            Objects.requireNonNull(byTable.get(block.table)).remove(block.positions[0]);
            // A dead block in the old generation would keep all later ones alive.
            block.next = null;
        }
    }

    /** Returns the change at a position, or null if there is none or it has been evicted. */
    @Nullable
    Change at(long table, long position) {
        NavigableMap<Long, Block> blocks = byTable.get(table);
        Map.Entry<Long, Block> floor = blocks == null ? null : blocks.floorEntry(position);
        if (floor == null) {
            return null;
        }
        Block block = floor.getValue();
        int index = Arrays.binarySearch(block.positions, 0, block.size, position);
        return index < 0 ? null : new Change(block, index);
    }

    /** Returns the memory to the node's budget. */
    public void close() {
        share.close();
    }
}
