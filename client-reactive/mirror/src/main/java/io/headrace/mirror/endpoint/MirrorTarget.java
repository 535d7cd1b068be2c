/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.headrace.client.ConflictException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The destination of a mirror. All operations are idempotent. An operation fails with {@link ConflictException} and has
 * no effect if the stream is not owned by this mirror or is not in the expected state. Confined to the mirror's event
 * loop.
 */
public interface MirrorTarget {
    /** The error message for a server that lacks a call that this mirror needs. */
    String TOO_OLD = "the target must be Headrace 0.4 or later; upgrade it, or use the mirror command of its version";

    /** Returns a view of the target's contents, including resources that are not mirrored. */
    MirrorSource contents();

    Future<Void> createScope(String scope);

    /** Stores the source's settings of a scope. On a server, they take effect with {@link #releaseScope}. */
    Future<Void> configureScope(String scope, ScopeConfiguration settings);

    /**
     * Applies the stored settings. It must precede the release of the scope's streams. Returns false if the settings were
     * discarded instead, because their combined stream has not been copied.
     *
     * @param isRecovery whether the copy may lack streams
     */
    default Future<Boolean> releaseScope(String scope, boolean isRecovery) {
        return Future.succeededFuture(true);
    }

    /** Returns the {@linkplain MirrorSource#scopeId ID} of the scope from which a scope was copied, if it is known. */
    Optional<UUID> origin(String scope);

    /** Records a scope's {@link #origin}. An archive stores it; for a server, it lasts as long as this object. */
    void setOrigin(String scope, UUID id);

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

    /** Drops the data before {@code to}. A shorter segment becomes empty, starting at that offset. */
    Future<Void> skip(StreamName stream, long segment, long to);

    /**
     * Atomically appends a range and returns the new segment length. If the range is too large, only a prefix ending at
     * an event boundary is appended. The range must start at the current end of the segment.
     */
    Future<Long> append(StreamName stream, ByteRange range, ByteRangeReader reader);

    /** Sets the offset returned by {@link MirrorSource#mark}. */
    Future<Void> setMark(StreamName stream, long segment, long offset);

    /** Replaces the attributes returned by {@link MirrorSource#producerAttributes}. */
    Future<Void> setProducerAttributes(StreamName stream, long segment, Map<UUID, Long> attributes);

    Future<Void> truncate(StreamName stream, Map<Long, Long> cut);

    /**
     * Deletes a replaced segment that the source no longer has. The copy may be shorter than the original was, and a
     * reader at its end would not learn that it has missed events.
     */
    Future<Void> deleteSegment(StreamName stream, long segment);

    /** Drops the epochs before the given one. Has no effect on a server, which expires its history itself. */
    default Future<Void> expireHistory(StreamName stream, int epoch) {
        return Future.succeededFuture();
    }

    Future<Void> seal(StreamName stream);

    /** Seals one segment and leaves its stream open, as the writer of a byte stream does. */
    Future<Void> sealSegment(StreamName stream, long segment);

    /** Records on a segment whether its source is sealed for the cutover only. Has no effect on an archive. */
    default Future<Void> keepOpen(StreamName stream, long segment, boolean isKeptOpen) {
        return Future.succeededFuture();
    }

    /** Returns whether any process has called {@link #keepOpen} for a segment. */
    default Future<Boolean> isKeptOpen(StreamName stream, long segment) {
        return Future.succeededFuture(false);
    }

    /**
     * Converts a mirrored stream to a regular stream that accepts any writer.
     *
     * @param isRecovery whether the copy may lack events, so that the stream must start a new history
     */
    Future<Void> release(StreamName stream, boolean isRecovery);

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

    /**
     * Like {@link #createTable}, for a table segment that belongs to no key-value table.
     *
     * @param keyLength see {@link TableSegmentState#keyLength}
     */
    Future<Void> createTableSegment(String segment, int keyLength);

    /** Like {@link #deleteTable}, for a table segment that belongs to no key-value table. */
    Future<Void> deleteTableSegment(String segment);

    /** Returns whether an existing table segment belongs to this mirror. */
    Future<Boolean> ownsTableSegment(String segment);

    /** Opens a table segment to all writers. Returns false, without any effect, if this mirror does not own it. */
    Future<Boolean> releaseTableSegment(String segment);

    /** Replaces the entries of a table segment. Returns false if they are known to have been the same. */
    Future<Boolean> copy(String segment, TablePageReader entries);

    /**
     * Records what could not be copied, so that an archive is not mistaken for a complete one.
     *
     * @param resources names that equal {@code scope} or start with it and a slash
     */
    default void setIncomplete(String scope, Set<String> resources) {}

    /** Reports the replication lag of each stream. Called every few seconds. */
    default Future<Void> reportLags(List<Lag> lags) {
        return Future.succeededFuture();
    }

    /** Called when the target has caught up with the source as of the start of a sync pass. */
    Future<Void> complete();
}
