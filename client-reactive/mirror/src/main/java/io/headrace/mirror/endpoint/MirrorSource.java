/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.headrace.client.NotFoundException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.Successor;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;

/**
 * Provides the streams, reader groups and tables of a running server or an archive. Requests for missing resources fail
 * with {@link NotFoundException}. Confined to the mirror's event loop.
 */
public interface MirrorSource {
    Future<Boolean> hasScope(String scope);

    /** Returns the ID that distinguishes a scope from others of the same name, or empty if the source has none. */
    Future<Optional<UUID>> scopeId(String scope);

    /** Returns a scope's settings, which are the defaults if the source has none. */
    Future<ScopeConfiguration> settings(String scope);

    /** Lists the names of all streams in a scope, including internal streams. */
    NamePageReader streams(String scope);

    Future<StreamConfiguration> configuration(StreamName stream);

    Future<StreamIdentity> identity(StreamName stream);

    /** Returns the segments of a stream's first epoch. */
    Future<List<StreamSegment>> firstSegments(StreamName stream);

    /** Returns the oldest epoch that has not expired from a stream's history. Its creation time may be missing. */
    Future<StreamEpoch> oldestEpoch(StreamName stream);

    /** Returns the segments of the current epoch, or an empty list if the stream is sealed. */
    Future<List<StreamSegment>> currentSegments(StreamName stream);

    /**
     * Returns the offsets of the oldest retained data, keyed by segment ID. The offset is -1 for a segment that comes
     * after the others.
     */
    Future<SortedMap<Long, Long>> head(StreamName stream);

    /**
     * Returns a segment's successors, created in the epoch that sealed it, or an empty list if it has not been
     * replaced.
     */
    Future<List<Successor>> successors(StreamName stream, long segment);

    /** Returns a segment's bounds, or empty if it does not exist. A truncated segment may exist without data. */
    Future<Optional<SegmentBounds>> bounds(StreamName stream, long segment);

    /** Returns a segment's creation time in Unix milliseconds, or 0 if unknown. */
    Future<Long> creationTime(StreamName stream, long segment);

    /** See {@link ByteRangeReader#read}. */
    Future<ByteBuf> read(StreamName stream, long segment, long from, int maxBytes);

    /** Returns the marked offset of a revisioned stream, or {@link Long#MIN_VALUE} if no mark is set. */
    Future<Long> mark(StreamName stream, long segment);

    /** Returns the attributes in which numbered producers keep their state, or empty if the source cannot list them. */
    Future<Optional<Map<UUID, Long>>> producerAttributes(StreamName stream, long segment);

    /** Seals a stream against further writes. */
    Future<Void> seal(StreamName stream);

    Future<GroupDefinition> group(String scope, String group);

    Future<List<TableName>> tables(String scope);

    Future<TableConfiguration> configuration(TableName table);

    Future<StreamIdentity> identity(TableName table);

    /** Returns the qualified names of a table's segments, ordered by key range. */
    Future<List<String>> segments(TableName table);

    /**
     * Returns the qualified names of a scope's table segments that belong to no key-value table, or empty if the source
     * cannot list them. This can be expensive.
     */
    Future<Optional<List<String>>> tableSegments(String scope);

    /**
     * Returns false if the last {@link #tableSegments} could not include segments that are named like those of a key-value
     * table, in which Pravega's Rust-based clients keep their reader groups.
     */
    default boolean listsGroupSegments() {
        return true;
    }

    /** Returns the state of a table segment, which may belong to a key-value table. */
    Future<TableSegmentState> tableState(String segment);

    /** Returns a reader for the entries of a table segment, given its recent state. */
    TablePageReader entries(String segment, TableSegmentState state);

    /** Returns whether a stream has open or prepared transactions, or false if the source cannot tell. */
    default Future<Boolean> hasOpenTransactions(StreamName stream) {
        return Future.succeededFuture(false);
    }

    /** Returns whether a stream has acknowledged commits that are not yet readable, or false if the source cannot tell. */
    default Future<Boolean> hasCommittingTransactions(StreamName stream) {
        return Future.succeededFuture(false);
    }

    /** Returns whether this source is a past state of a server, whose clients may have seen later events. */
    default boolean isBackup() {
        return false;
    }

    /** Returns the names last passed to {@link MirrorTarget#setIncomplete} for a scope, if this source is an archive. */
    default Set<String> incomplete(String scope) {
        return Set.of();
    }
}
