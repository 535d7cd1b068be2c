/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * Commands for an existing table segment. Keys and values are read only during the call. Any command may be rejected
 * with {@link TableReply.BadArgument}, in which case the table is unchanged.
 */
public sealed interface TableCommand {

    /** Disables the table length condition. */
    long ANY_LENGTH = -1;

    /** A command that modifies the table atomically. Never executed on a sealed table. */
    sealed interface Change extends TableCommand {
        /** Returns the required table length, or {@link #ANY_LENGTH}. */
        long expectedLength();
    }

    /**
     * Stores entries, each with its own version condition. For duplicate keys, all conditions are checked against the
     * version before the command, and the last value wins. The reply is {@link TableReply.Stored}.
     */
    record Put(List<TableEntry> entries, long expectedLength) implements Change {
        /** Returns the versions that the entries have received, given that of the first. */
        public List<Long> versionsFrom(long first) {
            List<Long> versions = new ArrayList<>(entries.size());
            long position = first;
            for (TableEntry entry : entries) {
                versions.add(position);
                position += Table.entryBytes(
                        entry.key().readableBytes(), entry.value().readableBytes());
            }
            return versions;
        }
    }

    /**
     * Removes keys, each with its own version condition. Unconditional removal of an absent key is a no-op. The reply
     * is {@link TableReply.Removed}.
     */
    record Remove(List<TableKey> keys, long expectedLength) implements Change {}

    /** Reads the given keys. The reply is {@link TableReply.Entries}. */
    record Get(List<ByteBuf> keys) implements TableCommand {}

    /**
     * Reads one page in ascending key order. The table may change between pages. The reply is {@link TableReply.Page}.
     *
     * @param withValues whether to include values
     * @param token the previous page's continuation token; empty for the first page, and always empty for fixed-length
     *     keys
     * @param from the first key (inclusive), or empty for no lower bound; fixed-length keys only
     * @param to the last key (inclusive), or empty for no upper bound; fixed-length keys only
     * @param limit the maximum number of entries; 0 or less returns an empty page
     */
    record ReadPage(boolean withValues, ByteBuf token, ByteBuf from, ByteBuf to, int limit) implements TableCommand {}

    /**
     * Reads the live entries stored at or after a position, in write order. Supported only for variable-length keys.
     * The reply is {@link TableReply.Changes}.
     *
     * @param from the start position, between 0 and the table length
     * @param limit see {@link ReadPage}
     */
    record ReadChanges(long from, int limit) implements TableCommand {}

    /** Reads the table's metadata. The reply is {@link TableReply.Info}. */
    record GetInfo() implements TableCommand {}
}
