/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.table;

import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKey;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.client.internal.write.KeyRangeMap;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * Maps a table's keys to partitions and defines the stored key format: the primary key followed by the secondary key.
 *
 * @param isPadded see {@link io.headrace.client.TableKeySerializer#isPadded}
 * @param deduplicatesUpdates see {@link TableCalls.Description}
 */
record TableLayout(
        TableConfiguration settings, KeyRangeMap<Partition> partitions, boolean isPadded, boolean deduplicatesUpdates) {

    /** A table segment. */
    record Partition(long id, String segment) {}

    /** An inclusive range of stored keys, and the partitions that may contain them. */
    static final class KeyBounds {
        private final byte[] from;
        private final byte[] to;
        private final List<Partition> partitions;

        KeyBounds(byte[] from, byte[] to, Collection<Partition> partitions) {
            this.from = from;
            this.to = to;
            this.partitions = List.copyOf(partitions);
        }

        byte[] from() {
            return from.clone();
        }

        byte[] to() {
            return to.clone();
        }

        List<Partition> partitions() {
            return partitions;
        }
    }

    static Future<TableLayout> of(LoopResources resources, TableName table, boolean isPadded) {
        TableCalls calls = new TableCalls(resources.controller());
        return calls.describe(table)
                .compose(description -> calls.segments(table)
                        .map(segments -> new TableLayout(
                                description.settings(),
                                KeyRangeMap.of(segments, segment -> partition(table, segment.id())),
                                isPadded,
                                description.deduplicatesUpdates())));
    }

    private static Partition partition(TableName table, long id) {
        return new Partition(
                id,
                SegmentName.of(table.scope(), Names.tableStream(table.name()), id)
                        .qualified());
    }

    /** Returns the partition that holds the given primary key. */
    Partition partitionOf(byte[] primary) {
        return partitions.ownerAt(RoutingKeyHash.tableKeyPosition(primary));
    }

    /**
     * Encodes a key in its stored form.
     *
     * @throws IllegalArgumentException if the key lengths do not match the table configuration
     */
    byte[] encodeKey(TableKey key) {
        return concat(primary(key.primary()), encodePart("secondary", key.secondary(), settings.secondaryKeyBytes()));
    }

    private byte[] primary(ByteBuffer primary) {
        return encodePart("primary", primary, settings.primaryKeyBytes());
    }

    private byte[] encodePart(String name, ByteBuffer part, int length) {
        byte[] bytes = bytes(part);
        if (isPadded ? bytes.length > length : bytes.length != length) {
            throw new IllegalArgumentException(
                    name + " key must be " + (isPadded ? "at most " : "") + length + " bytes, got " + bytes.length);
        }
        if (isPadded && bytes.length > 0 && bytes[bytes.length - 1] == 0) {
            throw new IllegalArgumentException(
                    name + " key must not end in a zero byte, which is reserved for padding");
        }
        return bytes.length == length ? bytes : Arrays.copyOf(bytes, length);
    }

    /** Splits a stored key into its primary and secondary parts. */
    TableKey decodeKey(byte[] stored) {
        int primary = settings.primaryKeyBytes();
        return new TableKey(decodePart(stored, 0, primary), decodePart(stored, primary, stored.length));
    }

    private ByteBuffer decodePart(byte[] stored, int from, int to) {
        int end = to;
        while (isPadded && end > from && stored[end - 1] == 0) {
            end--;
        }
        return ByteBuffer.wrap(stored, from, end - from).slice();
    }

    /**
     * Converts a range to stored key bounds.
     *
     * @throws IllegalArgumentException if a bound exceeds the key length
     */
    KeyBounds bounds(TableRange range) {
        int length = settings.primaryKeyBytes() + settings.secondaryKeyBytes();
        if (range instanceof TableRange.Secondaries secondaries) {
            byte[] primary = primary(secondaries.primary());
            return new KeyBounds(
                    pad(concat(primary, bytes(secondaries.from())), length, (byte) 0),
                    pad(concat(primary, bytes(secondaries.to())), length, (byte) -1),
                    List.of(partitionOf(primary)));
        }
        TableRange.Primaries primaries = (TableRange.Primaries) range;
        checkBound(primaries.from());
        checkBound(primaries.to());
        return new KeyBounds(
                pad(bytes(primaries.from()), length, (byte) 0),
                pad(bytes(primaries.to()), length, (byte) -1),
                partitions.values());
    }

    private void checkBound(ByteBuffer bound) {
        if (bound.remaining() > settings.primaryKeyBytes()) {
            throw new IllegalArgumentException("range bound must not exceed the primary key length of "
                    + settings.primaryKeyBytes() + " bytes, got " + bound.remaining());
        }
    }

    private static byte[] pad(byte[] bound, int length, byte padding) {
        if (bound.length > length) {
            throw new IllegalArgumentException(
                    "range bound must not exceed the key length of " + length + " bytes, got " + bound.length);
        }
        byte[] padded = Arrays.copyOf(bound, length);
        Arrays.fill(padded, bound.length, length, padding);
        return padded;
    }

    private static byte[] concat(byte[] first, byte[] second) {
        byte[] joined = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, joined, first.length, second.length);
        return joined;
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
