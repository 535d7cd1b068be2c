/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.NotFoundException;
import io.headrace.client.TableName;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Synchronizes a table with the source in repeated passes, skipping unchanged segments. Confined to the event loop. */
final class TableMirror {
    private final TableName table;
    private final Source source;
    private final Target target;

    /** The {@link Source#changes} of each source segment, captured before its last pass. */
    private final Map<Long, Long> changes = new HashMap<>();

    /**
     * Maps each source segment to the target segment with the same key range. The IDs may differ because a recreated
     * table gets new segment IDs. Empty until the table exists on the target.
     */
    private final Map<Long, Long> counterparts = new HashMap<>();

    TableMirror(TableName table, Source source, Target target) {
        this.table = table;
        this.source = source;
        this.target = target;
    }

    TableName table() {
        return table;
    }

    /** Runs one pass and returns true if any entries differed. */
    Future<Boolean> pass() {
        boolean[] differed = new boolean[1];
        return source.segments(table)
                .compose(this::created)
                .compose(there -> InParts.each(
                        counterparts.keySet(), segment -> pass(segment).map(changed -> {
                            differed[0] |= changed;
                            return null;
                        })))
                .map(done -> differed[0])
                .recover(cause ->
                        cause instanceof NotFoundException ? unlessDeleted(cause) : Future.failedFuture(cause));
    }

    /** Propagates the failure unless the table has been deleted from the source. */
    private Future<Boolean> unlessDeleted(Throwable cause) {
        counterparts.clear();
        return source.segments(table)
                .transform(there -> there.cause() instanceof NotFoundException
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(cause));
    }

    private Future<Void> created(List<Long> segments) {
        if (counterparts.keySet().equals(Set.copyOf(segments))) {
            return Future.succeededFuture();
        }
        counterparts.clear();
        changes.clear();
        return source.configuration(table)
                .compose(settings -> target.createTable(table, settings))
                .compose(done -> target.contents().segments(table))
                .compose(copies -> {
                    if (copies.size() != segments.size()) {
                        return Future.failedFuture(
                                new NotFoundException("table " + table + " was recreated on the source"));
                    }
                    for (int i = 0; i < segments.size(); i++) {
                        counterparts.put(segments.get(i), copies.get(i));
                    }
                    return Future.succeededFuture();
                });
    }

    private Future<Boolean> pass(long segment) {
        long counterpart = Objects.requireNonNull(counterparts.get(segment));
        return source.changes(table, segment)
                .compose(now -> now.equals(changes.get(segment))
                        ? Future.succeededFuture(false)
                        : target.copy(table, counterpart, key -> source.entries(table, segment, key))
                                .onSuccess(done -> changes.put(segment, now)));
    }
}
