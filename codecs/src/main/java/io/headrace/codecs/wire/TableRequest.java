/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A table segment request. A {@code tableSegmentOffset} of -1 disables the table length check. */
public sealed interface TableRequest extends Request {

    /**
     * Creates an empty table.
     *
     * @param sortedDeprecated ignored
     * @param keyLength the fixed key length in bytes, or 0 for variable-length keys
     * @param rolloverSizeBytes the chunk size in long-term storage, or 0 for the default
     */
    record CreateTableSegment(
            long requestId,
            String segment,
            String delegationToken,
            boolean sortedDeprecated,
            int keyLength,
            long rolloverSizeBytes)
            implements TableRequest {}

    record DeleteTableSegment(long requestId, String segment, boolean mustBeEmpty, String delegationToken)
            implements TableRequest {}

    record GetTableSegmentInfo(long requestId, String segment, String delegationToken) implements TableRequest {}

    /**
     * Stores entries atomically.
     *
     * @param updateId null if the server is to execute every attempt
     */
    record UpdateTableEntries(
            long requestId,
            String segment,
            String delegationToken,
            List<TableEntry> entries,
            long tableSegmentOffset,
            @Nullable UpdateId updateId)
            implements TableRequest {
        public UpdateTableEntries {
            entries = List.copyOf(entries);
        }

        /** Creates the request of a Pravega client. */
        public UpdateTableEntries(
                long requestId,
                String segment,
                String delegationToken,
                List<TableEntry> entries,
                long tableSegmentOffset) {
            this(requestId, segment, delegationToken, entries, tableSegmentOffset, null);
        }
    }

    /**
     * Removes keys atomically.
     *
     * @param updateId null if the server is to execute every attempt
     */
    record RemoveTableKeys(
            long requestId,
            String segment,
            String delegationToken,
            List<TableKey> keys,
            long tableSegmentOffset,
            @Nullable UpdateId updateId)
            implements TableRequest {
        public RemoveTableKeys {
            keys = List.copyOf(keys);
        }

        /** Creates the request of a Pravega client. */
        public RemoveTableKeys(
                long requestId, String segment, String delegationToken, List<TableKey> keys, long tableSegmentOffset) {
            this(requestId, segment, delegationToken, keys, tableSegmentOffset, null);
        }
    }

    /**
     * Identifies the attempts of one update, so that the server applies it at most once. This is a Headrace extension: it follows
     * Pravega's fields, where other servers ignore it, and starts with "headrace" in ASCII to tell it from future fields.
     *
     * @param writer a random ID, which has at most one update in flight per segment
     * @param sequence not negative, and higher than that of the writer's previous update
     */
    record UpdateId(UUID writer, long sequence) {}

    /** Looks up keys. Key versions in the request are ignored. */
    record ReadTable(long requestId, String segment, String delegationToken, List<TableKey> keys)
            implements TableRequest {
        public ReadTable {
            keys = List.copyOf(keys);
        }
    }

    record ReadTableKeys(
            long requestId, String segment, String delegationToken, int suggestedKeyCount, IteratorArgs args)
            implements TableRequest {}

    record ReadTableEntries(
            long requestId, String segment, String delegationToken, int suggestedEntryCount, IteratorArgs args)
            implements TableRequest {}

    record ReadTableEntriesDelta(
            long requestId, String segment, String delegationToken, long fromPosition, int suggestedEntryCount)
            implements TableRequest {}

    /**
     * The position and bounds of an iteration.
     *
     * @param continuationToken the token from the previous page; empty for the first page and for fixed-length keys
     * @param fromKey the first key, inclusive; empty if unbounded
     * @param toKey the last key, inclusive; empty if unbounded
     */
    record IteratorArgs(ByteBuf continuationToken, ByteBuf fromKey, ByteBuf toKey) {}

    /**
     * A key with its actual or expected version.
     *
     * @param version a non-negative version, {@link #NO_VERSION} or {@link #NOT_EXISTS}
     */
    record TableKey(ByteBuf data, long version) {
        /** Makes a request unconditional. */
        public static final long NO_VERSION = Long.MIN_VALUE;

        /** In a request, requires the key to be absent. In a reply, indicates that the key is absent. */
        public static final long NOT_EXISTS = -1;
    }

    record TableEntry(TableKey key, ByteBuf value) {}
}
