/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamIdentity;
import io.headrace.client.TableName;
import io.headrace.client.spi.mirror.MirrorSource;
import io.headrace.client.spi.mirror.MirrorTarget;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Synchronizes a table with the source in repeated passes, skipping unchanged segments. Confined to the event loop. */
final class TableMirror {
    private final TableName table;
    private final MirrorSource source;
    private final MirrorTarget target;

    /** The {@link MirrorSource#segmentVersion} of each source segment, captured before its last pass. */
    private final Map<Long, Long> syncedVersions = new HashMap<>();

    /**
     * Maps each source segment to the target segment with the same key range. The IDs may differ because a recreated
     * table gets new segment IDs. Empty until the table exists on the target.
     */
    private final Map<Long, Long> targetSegments = new HashMap<>();

    /** The identity of the source table to which the maps refer. */
    private @Nullable StreamIdentity sourceIdentity;

    TableMirror(TableName table, MirrorSource source, MirrorTarget target) {
        this.table = table;
        this.source = source;
        this.target = target;
    }

    TableName table() {
        return table;
    }

    /** Runs one pass and returns true if any entries differed. */
    Future<Boolean> sync() {
        boolean[] differed = new boolean[1];
        return source.identity(table)
                .compose(identity -> source.segments(table).compose(segments -> ensureTargetTable(identity, segments)))
                .compose(result -> BoundedFanOut.forEach(
                        targetSegments.keySet(), segment -> sync(segment).map(changed -> {
                            differed[0] |= changed;
                            return null;
                        })))
                .map(done -> differed[0])
                .recover(cause ->
                        cause instanceof NotFoundException ? failUnlessDeleted(cause) : Future.failedFuture(cause));
    }

    /** Propagates the failure unless the table has been deleted from the source. */
    private Future<Boolean> failUnlessDeleted(Throwable cause) {
        targetSegments.clear();
        return source.segments(table)
                .transform(result -> result.cause() instanceof NotFoundException
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(cause));
    }

    private Future<Void> ensureTargetTable(StreamIdentity identity, List<Long> segments) {
        // The identity of a Pravega table never changes, even if it is recreated with more partitions.
        if (identity.equals(sourceIdentity) && targetSegments.size() == segments.size()) {
            return Future.succeededFuture();
        }
        sourceIdentity = identity;
        targetSegments.clear();
        syncedVersions.clear();
        return source.configuration(table)
                .compose(settings -> target.createTable(table, settings))
                .compose(done -> target.contents().segments(table))
                .compose(copies -> {
                    if (copies.size() != segments.size()) {
                        return Future.failedFuture(
                                new NotFoundException("table " + table + " was recreated on the source"));
                    }
                    for (int i = 0; i < segments.size(); i++) {
                        targetSegments.put(segments.get(i), copies.get(i));
                    }
                    return Future.succeededFuture();
                });
    }

    private Future<Boolean> sync(long segment) {
        long targetSegment = Objects.requireNonNull(targetSegments.get(segment));
        return source.segmentVersion(table, segment)
                .compose(version -> version.equals(syncedVersions.get(segment))
                        ? Future.succeededFuture(false)
                        : target.copy(table, targetSegment, key -> source.entries(table, segment, key))
                                .onSuccess(done -> syncedVersions.put(segment, version)));
    }
}
