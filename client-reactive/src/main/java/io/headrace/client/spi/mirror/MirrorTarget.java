/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The destination of a mirror. All operations are idempotent. An operation fails with {@link ConflictException} and has
 * no effect if the stream is not owned by this mirror or is not in the expected state. Confined to the mirror's event
 * loop.
 */
public interface MirrorTarget {
    /** Returns a view of the target's contents, including resources that are not mirrored. */
    MirrorSource contents();

    Future<Void> createScope(String scope);

    /**
     * Returns a mirrored stream's current epoch number, or empty if the stream does not exist. Fails with
     * {@link ConflictException} if this mirror does not own the stream.
     */
    Future<Optional<Integer>> epoch(StreamName stream);

    /** Creates an empty mirrored stream with the segments of the last epoch in {@code history}. */
    Future<Void> createStream(StreamName stream, StreamConfiguration settings, List<StreamEpoch> history);

    Future<Void> configure(StreamName stream, StreamConfiguration settings);

    /** Starts the next epoch and seals the segments that it replaces. */
    Future<Void> advance(StreamName stream, StreamEpoch next);

    /** Moves a segment's start and end offsets to {@code to} if the segment is shorter than that. */
    Future<Void> skip(StreamName stream, long segment, long to);

    /**
     * Atomically appends a range and returns the new segment length. If the range is too large, only a prefix ending at
     * an event boundary is appended. The range must start at the current end of the segment.
     */
    Future<Long> append(StreamName stream, ByteRange range, ByteRangeReader reader);

    /** Sets the offset returned by {@link MirrorSource#mark}. */
    Future<Void> setMark(StreamName stream, long segment, long offset);

    Future<Void> truncate(StreamName stream, Map<Long, Long> cut);

    Future<Void> seal(StreamName stream);

    /** Converts a mirrored stream to a regular stream that accepts any writer. */
    Future<Void> release(StreamName stream);

    /** Deletes a stream if it exists. Deleting a reader group's state stream also deletes the group. */
    Future<Void> delete(StreamName stream);

    /** Stores a reader group, preserving its ID and generation. Its state stream is mirrored like any other stream. */
    Future<Void> putGroup(String scope, String group, GroupDefinition config);

    /**
     * Creates a table if necessary. A table owned by this mirror is replaced if its configuration differs. Fails with
     * {@link ConflictException} if an unowned table exists and has entries or a different configuration.
     */
    Future<Void> createTable(TableName table, TableConfiguration settings);

    /** Deletes a table. Fails with {@link ConflictException} if this mirror does not own it. */
    Future<Void> deleteTable(TableName table);

    /** Releases this mirror's ownership of a table. */
    Future<Void> release(TableName table);

    /** Synchronizes a target table segment with the given source entries. Returns true if any entries differed. */
    Future<Boolean> copy(TableName table, long segment, TablePageReader entries);

    /** Reports the replication lag of each stream. Called every few seconds. */
    default Future<Void> reportLags(List<Lag> lags) {
        return Future.succeededFuture();
    }

    /** Called when the target has caught up with the source as of the start of a sync pass. */
    Future<Void> complete();
}
