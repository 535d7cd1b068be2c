/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import io.headrace.client.TableConfiguration;
import io.headrace.client.TableRange;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The primary keys that a request selects: one key, a prefix or an inclusive range. Bounds match by prefix, so an empty
 * bound includes all keys. Immutable.
 */
public final class TableSelection {
    /** The names of the fields that {@link #parse} reads, separated by spaces. */
    public static final String FIELDS = "key keyBase64 prefix prefixBase64 from fromBase64 to toBase64";

    private final byte[] from;
    private final byte[] to;
    private final boolean isExact;

    private TableSelection(byte[] from, byte[] to, boolean isExact) {
        this.from = from;
        this.to = to;
        this.isExact = isExact;
    }

    /**
     * Reads {@code key}, {@code prefix}, or {@code from} and {@code to}. A prefix takes precedence over a range.
     *
     * @throws ProblemException if a field is invalid
     */
    public static TableSelection parse(JsonBody fields) {
        byte[] key = TableKeyJson.find(fields, "key");
        byte[] prefix = TableKeyJson.get(fields, "prefix");
        byte[] from = prefix.length > 0 ? prefix : TableKeyJson.get(fields, "from");
        byte[] to = prefix.length > 0 ? prefix : TableKeyJson.get(fields, "to");
        if (key == null) {
            return new TableSelection(from, to, false);
        }
        if (key.length == 0) {
            throw ProblemException.badField("key", "must not be empty");
        }
        if (from.length > 0 || to.length > 0) {
            throw ProblemException.badField("key", "cannot be combined with prefix, from or to");
        }
        return new TableSelection(key, key, true);
    }

    /** Returns the only selected key without padding, or null for a prefix or range. */
    public byte @Nullable [] key() {
        return isExact ? TableKeyJson.strip(from) : null;
    }

    /** Returns the keys that the caller must be allowed to use: the only key without padding, or the common prefix. */
    public KeySelection requiredKeys() {
        byte[] key = key();
        return key == null ? commonPrefix() : KeySelection.key(ByteBuffer.wrap(key));
    }

    /** Returns the longest prefix that all selected keys have. */
    KeySelection commonPrefix() {
        int mismatch = Arrays.mismatch(from, to);
        return KeySelection.prefix(ByteBuffer.wrap(from, 0, mismatch < 0 ? from.length : mismatch));
    }

    /**
     * Returns the selected range of a table's stored keys.
     *
     * @throws ProblemException if a bound is longer than the table's keys
     */
    public TableRange.Primaries rangeIn(TableConfiguration table) {
        int length = table.primaryKeyBytes();
        int longest = Math.max(from.length, to.length);
        if (longest > length) {
            throw ProblemException.badRequest((isExact ? "key" : "range bound")
                    + " must not exceed the primary key length of " + length + " bytes, got " + longest);
        }
        return new TableRange.Primaries(
                ByteBuffer.wrap(Arrays.copyOf(from, isExact ? length : from.length)),
                ByteBuffer.wrap(Arrays.copyOf(to, isExact ? length : to.length)));
    }

    /** Returns whether a stored primary key is selected. */
    public boolean contains(byte[] primary) {
        if (compare(primary, from) < 0 || compare(primary, to) > 0) {
            return false;
        }
        for (int i = from.length; isExact && i < primary.length; i++) {
            if (primary[i] != 0) {
                return false;
            }
        }
        return true;
    }

    private static int compare(byte[] primary, byte[] bound) {
        return Arrays.compareUnsigned(primary, 0, Math.min(primary.length, bound.length), bound, 0, bound.length);
    }
}
