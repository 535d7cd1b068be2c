/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.Successor;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Has streams, reader groups and tables: a running server, or an archive. Questions about what does not exist fail with {@link
 * NotFoundException}. On the mirror's loop.
 */
public interface Source {
    /** Names of all streams of a scope, the system's own included. */
    Future<List<String>> streams(String scope);

    Future<StreamConfiguration> configuration(StreamName stream);

    /** The segments with which a stream began. Another stream that has got its name has others. */
    Future<List<StreamSegment>> firstSegments(StreamName stream);

    /** The segments of the current epoch; none if the stream is sealed. */
    Future<List<StreamSegment>> currentSegments(StreamName stream);

    /** Where the oldest data begins, by segment id; -1 for a segment that lies behind the others. */
    Future<SortedMap<Long, Long>> head(StreamName stream);

    /** The segments that take over from one: those of the epoch that sealed it. None if it has not been replaced. */
    Future<List<Successor>> successors(StreamName stream, long segment);

    /** Empty if the segment is gone. */
    Future<Optional<SegmentBounds>> bounds(StreamName stream, long segment);

    /** When a segment was created, in milliseconds since 1970; 0 if that is not known. */
    Future<Long> created(StreamName stream, long segment);

    /** See {@link Reader#read}. */
    Future<ByteBuf> read(StreamName stream, long segment, long from, int most);

    /** The offset that a revisioned stream has marked in its segment; {@link Long#MIN_VALUE} if it has not. */
    Future<Long> mark(StreamName stream, long segment);

    /** Lets a stream take no more writers. */
    Future<Void> seal(StreamName stream);

    Future<GroupConfig> group(String scope, String group);

    Future<List<TableName>> tables(String scope);

    Future<TableConfiguration> configuration(TableName table);

    /** Ids of the segments of a table, in the order of their key ranges. Another table that has got its name has others. */
    Future<List<Long>> segments(TableName table);

    /** A number that is another one after each change of a table's segment. */
    Future<Long> changes(TableName table, long segment);

    /** The next entries of a table's segment in the order of their keys, from a key on; none at the end. */
    Future<List<TableEntry>> entries(TableName table, long segment, byte[] from);
}
