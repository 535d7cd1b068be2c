/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.netty.buffer.ByteBuf;
import java.util.List;

/** A reply to a {@link TableRequest}. */
public sealed interface TableReply extends Reply {

    /**
     * Table segment metadata.
     *
     * @param keyLength the fixed key length in bytes, or 0 for variable-length keys
     */
    record TableSegmentInfo(
            long requestId, String segment, long startOffset, long length, long entryCount, int keyLength)
            implements TableReply {}

    /**
     * Confirms that the entries were stored.
     *
     * @param updatedVersions one version per entry, in request order
     */
    record TableEntriesUpdated(long requestId, List<Long> updatedVersions) implements TableReply {
        public TableEntriesUpdated {
            updatedVersions = List.copyOf(updatedVersions);
        }
    }

    record TableKeysRemoved(long requestId, String segment) implements TableReply {}

    /**
     * The result of a lookup. A missing key has version {@link TableKey#NOT_EXISTS} and an empty value.
     *
     * @param entries one entry per key, in request order
     */
    record TableRead(long requestId, String segment, List<TableEntry> entries) implements TableReply {
        public TableRead {
            entries = List.copyOf(entries);
        }
    }

    /** A page of keys. An empty page ends the iteration. */
    record TableKeysRead(long requestId, String segment, List<TableKey> keys, ByteBuf continuationToken)
            implements TableReply {
        public TableKeysRead {
            keys = List.copyOf(keys);
        }
    }

    /** A page of entries. An empty page ends the iteration. */
    record TableEntriesRead(long requestId, String segment, List<TableEntry> entries, ByteBuf continuationToken)
            implements TableReply {
        public TableEntriesRead {
            entries = List.copyOf(entries);
        }
    }

    /**
     * Entries that have changed since a position.
     *
     * @param shouldClear true if the requested position no longer exists and the client must discard its cached entries
     * @param lastPosition the start position for the next request
     */
    record TableEntriesDeltaRead(
            long requestId,
            String segment,
            List<TableEntry> entries,
            boolean shouldClear,
            boolean reachedEnd,
            long lastPosition)
            implements TableReply {
        public TableEntriesDeltaRead {
            entries = List.copyOf(entries);
        }
    }
}
