/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.LayeredState;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of one segment. Up to {@link #MAX_INLINE} are stored inline in the segment row and are all held in
 * memory. Beyond that, the segment permanently switches to one row per attribute, and only recently used attributes are
 * cached.
 *
 * <p>Attributes of bound writers always stay in memory. If an append had to wait for the row with its writer's event
 * number, the next append could overtake it.
 */
final class Attributes {
    /** Maximum number of attributes stored inline in the segment row. */
    static final int MAX_INLINE = 32;

    /** Maximum number of cached attribute rows, excluding those of bound writers. */
    static final int MAX_KEPT = 1024;

    private final Segment segment;
    private @Nullable AttributeTable table;
    private @Nullable ByteMap rows;

    Attributes(Segment segment) {
        this.segment = segment;
    }

    /** Returns the ID of the map that stores a segment's attributes. */
    static long mapOf(long segment) {
        return Long.MIN_VALUE | segment;
    }

    boolean areRows() {
        return rows != null;
    }

    /** Returns the number of attributes in memory, which is the total if they are stored inline. */
    int inMemory() {
        return table == null ? 0 : table.count();
    }

    /** Visits the in-memory attributes in ascending ID order. */
    void forEach(AttributeTable.Visitor visitor) {
        if (table != null) {
            table.forEach(visitor);
        }
    }

    /** Returns the cached value without reading rows, or {@link SegmentCommand#NO_VALUE} if none is cached. */
    long inMemory(long idHigh, long idLow) {
        return table == null ? SegmentCommand.NO_VALUE : table.get(idHigh, idLow);
    }

    /**
     * Returns the value, or {@link SegmentCommand#NO_VALUE} if the attribute is not set.
     *
     * @throws io.headrace.engine.state.NotInMemory if the attribute's row is not in memory
     */
    long get(long idHigh, long idLow) {
        long value = inMemory(idHigh, idLow);
        ByteMap stored = rows;
        if (value == SegmentCommand.NO_VALUE && stored != null) {
            byte[] row = stored.get(key(idHigh, idLow));
            if (row != null) {
                value = ByteBuffer.wrap(row).getLong();
                keep(idHigh, idLow, value);
            }
        }
        return value;
    }

    /** Sets a value; {@link SegmentCommand#NO_VALUE} removes the attribute. Reads no rows. */
    void put(long idHigh, long idLow, long value, LayeredState state) {
        ByteMap stored = rows;
        if (stored == null) {
            keep(idHigh, idLow, value);
            if (inMemory() > MAX_INLINE) {
                ByteMap begun = becomeRows(state);
                forEach((high, low, each) -> store(high, low, each, begun));
            }
        } else {
            store(idHigh, idLow, value, stored);
            keep(idHigh, idLow, value);
        }
    }

    private static void store(long idHigh, long idLow, long value, ByteMap stored) {
        if (value == SegmentCommand.NO_VALUE) {
            stored.remove(key(idHigh, idLow));
        } else {
            stored.put(
                    key(idHigh, idLow),
                    ByteBuffer.allocate(Long.BYTES).putLong(value).array());
        }
    }

    /** Switches to one row per attribute without writing any rows. */
    ByteMap becomeRows(LayeredState state) {
        ByteMap map = state.map(mapOf(segment.id));
        rows = map;
        return map;
    }

    /** Drops the attribute rows when the segment is removed. */
    void drop(LayeredState state) {
        if (rows != null) {
            state.drop(mapOf(segment.id));
        }
    }

    private void keep(long idHigh, long idLow, long value) {
        AttributeTable all = table;
        if (all == null) {
            if (value == SegmentCommand.NO_VALUE) {
                return;
            }
            all = new AttributeTable();
            table = all;
        }
        all.put(idHigh, idLow, value);
        if (rows != null && all.count() > MAX_KEPT + 2 * boundWriters()) {
            AttributeTable some = new AttributeTable();
            all.forEach((high, low, each) -> {
                if (isBound(high, low) || (high == idHigh && low == idLow)) {
                    some.put(high, low, each);
                }
            });
            table = some;
        }
    }

    private int boundWriters() {
        Attached attached = segment.attached;
        return attached == null ? 0 : attached.writers.size();
    }

    private boolean isBound(long idHigh, long idLow) {
        Attached attached = segment.attached;
        return attached != null && attached.writers.containsKey(new UUID(idHigh, idLow));
    }

    private static byte[] key(long idHigh, long idLow) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(idHigh)
                .putLong(idLow)
                .array();
    }
}
