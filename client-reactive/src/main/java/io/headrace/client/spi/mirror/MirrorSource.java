/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi.mirror;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.Successor;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Provides the streams, reader groups and tables of a running server or an archive. Requests for missing resources fail
 * with {@link NotFoundException}. Confined to the mirror's event loop.
 */
public interface MirrorSource {
    /** Returns the names of all streams in a scope, including internal streams. */
    Future<List<String>> streams(String scope);

    Future<StreamConfiguration> configuration(StreamName stream);

    Future<StreamIdentity> identity(StreamName stream);

    /** Returns the segments of a stream's first epoch. */
    Future<List<StreamSegment>> firstSegments(StreamName stream);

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

    /** Returns a segment's bounds, or empty if it has been deleted. */
    Future<Optional<SegmentBounds>> bounds(StreamName stream, long segment);

    /** Returns a segment's creation time in Unix milliseconds, or 0 if unknown. */
    Future<Long> creationTime(StreamName stream, long segment);

    /** See {@link ByteRangeReader#read}. */
    Future<ByteBuf> read(StreamName stream, long segment, long from, int maxBytes);

    /** Returns the marked offset of a revisioned stream, or {@link Long#MIN_VALUE} if no mark is set. */
    Future<Long> mark(StreamName stream, long segment);

    /** Seals a stream against further writes. */
    Future<Void> seal(StreamName stream);

    Future<GroupDefinition> group(String scope, String group);

    Future<List<TableName>> tables(String scope);

    Future<TableConfiguration> configuration(TableName table);

    Future<StreamIdentity> identity(TableName table);

    /** Returns a table's segment IDs, ordered by key range. */
    Future<List<Long>> segments(TableName table);

    /** Returns a value that changes whenever the table segment is modified. */
    Future<Long> segmentVersion(TableName table, long segment);

    /** Returns a page of a table segment's entries in key order, starting at a key, or an empty list at the end. */
    Future<List<TableEntry>> entries(TableName table, long segment, byte[] from);
}
