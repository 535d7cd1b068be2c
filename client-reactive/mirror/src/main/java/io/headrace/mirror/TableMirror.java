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

/** Makes a table like that of the source, pass by pass. A pass leaves out the segments that have not changed. On the loop. */
final class TableMirror {
    private final TableName table;
    private final Source source;
    private final Target target;

    /** For each segment of the source, {@link Source#changes} from before its last pass. */
    private final Map<Long, Long> changes = new HashMap<>();

    /**
     * For each segment of the source, the one at the target with the same keys. Their ids may differ: a table that gets the name of
     * a deleted one has other ids than that had. Empty until the target has the table.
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

    /** One pass; true if something was different. */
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

    /** Only a table that the source has deleted meanwhile may be left out. */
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
                        return Future.failedFuture(new NotFoundException("the source has made " + table + " anew"));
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
