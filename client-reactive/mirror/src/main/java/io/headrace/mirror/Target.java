/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
import io.headrace.client.internal.control.MirrorCalls.Lag;
import io.headrace.client.internal.group.GroupConfig;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Takes what a mirror copies. Every step may be repeated. Steps fail with {@link ConflictException} if a stream is not this
 * mirror's, or is not where the step begins: then nothing was changed. On the mirror's loop.
 */
public interface Target {
    /** What it has, mirrored or not. */
    Source contents();

    Future<Void> createScope(String scope);

    /**
     * Number of a mirrored stream's current epoch; empty if there is no stream of that name. {@link ConflictException} if there
     * is one that is not this mirror's.
     */
    Future<Optional<Integer>> epoch(StreamName stream);

    /** Creates a mirrored stream that has no data yet. Its segments are those of the last epoch. */
    Future<Void> begin(StreamName stream, StreamConfiguration settings, List<Epoch> history);

    Future<Void> configure(StreamName stream, StreamConfiguration settings);

    /** Begins the next epoch, and seals the segments that are not in it. */
    Future<Void> advance(StreamName stream, Epoch next);

    /** Lets a segment that is shorter than {@code to} begin and end there. */
    Future<Void> skip(StreamName stream, long segment, long to);

    /**
     * Appends a part of a segment, which appears as a whole. If that is too much at once, it is the beginning of the part, up to the
     * end of an event. Succeeds with the new end. The segment must end where the part begins.
     */
    Future<Long> append(StreamName stream, Stretch part, Reader reader);

    /** Sets what {@link Source#mark} answers. */
    Future<Void> mark(StreamName stream, long segment, long offset);

    Future<Void> truncate(StreamName stream, Map<Long, Long> cut);

    Future<Void> seal(StreamName stream);

    /** From here on it is an ordinary stream, which takes every writer. */
    Future<Void> release(StreamName stream);

    /** Deletes a stream, if there is one; with that of a reader group also the group. */
    Future<Void> delete(StreamName stream);

    /** Keeps a reader group with its id and generation. Its stream is mirrored like any other. */
    Future<Void> group(String scope, String group, GroupConfig config);

    /**
     * Creates a table, unless this mirror has it with these settings; one that it has with others is replaced. {@link ConflictException} if
     * there is another one with entries or other settings.
     */
    Future<Void> createTable(TableName table, TableConfiguration settings);

    /** Deletes a table; {@link ConflictException} if it is not this mirror's. */
    Future<Void> deleteTable(TableName table);

    /** The mirror does not know it any more. */
    Future<Void> release(TableName table);

    /** Makes one of its own segments of a table like that of the source; true if anything was different. */
    Future<Boolean> copy(TableName table, long segment, Entries entries);

    /** Is told every few seconds how far streams are behind. */
    default Future<Void> noteLags(List<Lag> lags) {
        return Future.succeededFuture();
    }

    /** Called when it has all that the source had when a round began. */
    Future<Void> complete();
}
