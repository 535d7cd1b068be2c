/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.ScanLimitReached;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of one segment. Up to {@link #MAX_INLINE} are stored inline in the segment row and are all held in
 * memory. Beyond that, the segment permanently switches to one row per attribute, and only recently used attributes are
 * cached.
 *
 * <p>Attributes of bound writers always stay in memory. If an append had to wait for the row with its writer's event
 * number, the next append could overtake it.
 *
 * <p>Durable row format: {@code i64 value}, followed by {@code i64 time | i64 offset} if the attribute may expire; see
 * {@link AttributeCleaner}. Rows without these two fields never expire. Neither do values that
 * were set while the attributes were inline.
 */
final class SegmentAttributes {
    /** Maximum number of attributes stored inline in the segment row. */
    static final int MAX_INLINE = 32;

    /** Maximum number of cached attribute rows, excluding those of bound writers. */
    static final int MAX_CACHED = 1024;

    private static final int ROWS_PER_LISTING = 4096;
    private static final int EXPIRING_ROW_BYTES = 3 * Long.BYTES;

    private final Segment segment;
    private @Nullable AttributeTable table;
    private @Nullable ByteMap rows;

    SegmentAttributes(Segment segment) {
        this.segment = segment;
    }

    /** Returns the ID of the map that stores a segment's attributes. */
    static long mapId(long segment) {
        return Long.MIN_VALUE | segment;
    }

    boolean usesRows() {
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

    /**
     * Visits a bounded number of attributes, starting at an ID. Returns the ID at which to continue, or null at the end.
     *
     * @throws NotInMemory if the first row is not in memory
     */
    @Nullable
    UUID scan(UUID from, AttributeTable.Visitor visitor) {
        if (rows == null) {
            forEach(visitor);
            return null;
        }
        // Each step repeats the last ID of the previous one, so it must visit at least two to make progress.
        UUID last = from;
        try (ByteScan scan = rows.scan(key(from.getMostSignificantBits(), from.getLeastSignificantBits()))) {
            for (int left = ROWS_PER_LISTING; left > 0; left--) {
                if (!scan.next()) {
                    return null;
                }
                ByteBuffer key = ByteBuffer.wrap(scan.key());
                last = new UUID(key.getLong(), key.getLong());
                visitor.visit(
                        last.getMostSignificantBits(),
                        last.getLeastSignificantBits(),
                        ByteBuffer.wrap(scan.value()).getLong());
            }
        } catch (NotInMemory miss) {
            if (last.equals(from)) {
                throw miss;
            }
        }
        return last;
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
                cache(idHigh, idLow, value);
            }
        }
        return value;
    }

    /** Sets a value that never expires; {@link SegmentCommand#NO_VALUE} removes the attribute. Reads no rows. */
    void put(long idHigh, long idLow, long value, LayeredState state) {
        ByteMap stored = rows;
        if (stored == null) {
            cache(idHigh, idLow, value);
            if (inMemory() > MAX_INLINE) {
                ByteMap newRows = switchToRows(state);
                forEach((high, low, entryValue) -> store(high, low, entryValue, newRows));
            }
        } else {
            store(idHigh, idLow, value, stored);
            cache(idHigh, idLow, value);
        }
    }

    /** Applies an explicit update at the given time. */
    void set(long idHigh, long idLow, long value, long millis, LayeredState state) {
        if (value != SegmentCommand.NO_VALUE && AttributeLifetime.isEphemeral(idHigh)) {
            putExpiring(idHigh, idLow, value, millis, 0, state);
        } else {
            put(idHigh, idLow, value, state);
        }
    }

    /** Records the event number of the append with which the segment now ends. */
    void setEventNumber(long idHigh, long idLow, long number, long millis, LayeredState state) {
        if (AttributeLifetime.isRandom(idHigh, idLow, segment.name)) {
            putExpiring(idHigh, idLow, number, millis, segment.length, state);
        } else {
            set(idHigh, idLow, number, millis, state);
        }
    }

    /** @param offset the start offset that the segment must reach before the attribute expires */
    private void putExpiring(long idHigh, long idLow, long value, long millis, long offset, LayeredState state) {
        ByteMap stored = rows;
        if (stored == null) {
            put(idHigh, idLow, value, state);
        } else {
            stored.put(
                    key(idHigh, idLow),
                    ByteBuffer.allocate(EXPIRING_ROW_BYTES)
                            .putLong(value)
                            .putLong(millis)
                            .putLong(offset)
                            .array());
            cache(idHigh, idLow, value);
        }
    }

    /**
     * Examines up to {@code limit} rows, starting at an ID, and adds those that have expired to {@code expired}.
     *
     * @param beforeMillis the time before which an attribute must have been set
     * @return the unused part of the limit
     * @throws io.headrace.engine.state.NotInMemory if the rows are not in memory
     */
    int findExpired(UUID from, int limit, long beforeMillis, Set<UUID> expired) {
        ByteMap stored = rows;
        if (stored == null || limit == 0) {
            return 0;
        }
        int remaining = limit;
        try (ByteScan scan = stored.scan(
                key(from.getMostSignificantBits(), from.getLeastSignificantBits()), LoadedRows.MAX_RANGE_ROWS)) {
            for (; remaining > 0 && scan.next(); remaining--) {
                ByteBuffer key = ByteBuffer.wrap(scan.key());
                long idHigh = key.getLong();
                long idLow = key.getLong();
                if (hasExpired(ByteBuffer.wrap(scan.value()), beforeMillis) && !isBound(idHigh, idLow)) {
                    expired.add(new UUID(idHigh, idLow));
                }
            }
            return remaining;
        } catch (ScanLimitReached e) {
            return 0; // this range was cleaned recently
        }
    }

    private boolean hasExpired(ByteBuffer row, long beforeMillis) {
        return row.remaining() == EXPIRING_ROW_BYTES
                && row.getLong(Long.BYTES) < beforeMillis
                && row.getLong(2 * Long.BYTES) <= segment.startOffset;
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
    ByteMap switchToRows(LayeredState state) {
        ByteMap map = state.map(mapId(segment.id));
        rows = map;
        return map;
    }

    /** Drops the attribute rows when the segment is removed. */
    void drop(LayeredState state) {
        if (rows != null) {
            state.drop(mapId(segment.id));
        }
    }

    private void cache(long idHigh, long idLow, long value) {
        AttributeTable cached = table;
        if (cached == null) {
            if (value == SegmentCommand.NO_VALUE) {
                return;
            }
            cached = new AttributeTable();
            table = cached;
        }
        cached.put(idHigh, idLow, value);
        if (rows != null && cached.count() > MAX_CACHED + 2 * boundWriters()) {
            AttributeTable retained = new AttributeTable();
            cached.forEach((high, low, entryValue) -> {
                if (isBound(high, low) || (high == idHigh && low == idLow)) {
                    retained.put(high, low, entryValue);
                }
            });
            table = retained;
        }
    }

    private int boundWriters() {
        SegmentBindings attached = segment.bindings;
        return attached == null ? 0 : attached.writers.size();
    }

    private boolean isBound(long idHigh, long idLow) {
        SegmentBindings attached = segment.bindings;
        return attached != null && attached.writers.containsKey(new UUID(idHigh, idLow));
    }

    private static byte[] key(long idHigh, long idLow) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(idHigh)
                .putLong(idLow)
                .array();
    }
}
