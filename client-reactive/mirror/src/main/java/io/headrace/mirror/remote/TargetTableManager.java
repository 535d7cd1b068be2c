/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.ConflictException;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.TableCalls;
import io.headrace.codecs.wire.MirrorTableClaim;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.TableSegmentState;
import io.vertx.core.Future;
import java.util.List;
import java.util.UUID;

/**
 * Creates, claims, deletes and releases the tables on a mirror's target server. A claimed segment rejects the updates
 * of other clients. A key-value table belongs to the mirror if its first segment does, which is therefore claimed last.
 * Confined to the event loop.
 */
final class TargetTableManager {
    private final LoopResources resources;
    private final UUID mirror;
    private final MirrorSource contents;
    private final MirrorCalls calls;
    private final TableCalls tables;

    TargetTableManager(LoopResources resources, UUID mirror, MirrorSource contents) {
        this.resources = resources;
        this.mirror = mirror;
        this.contents = contents;
        this.calls = new MirrorCalls(resources.controller(), mirror);
        this.tables = new TableCalls(resources.controller());
    }

    static ConflictException notOwnedError(String table) {
        return new ConflictException(
                "target table " + table + " is not owned by this mirror: it was released or created independently");
    }

    Future<Void> create(TableName table, TableConfiguration settings) {
        return calls.createTable(table, settings)
                .compose(done -> contents.configuration(table))
                .compose(existing -> existing.equals(settings)
                        ? contents.segments(table).compose(segments -> claim(table, segments))
                        : delete(table).compose(deleted -> create(table, settings)));
    }

    private Future<Void> claim(TableName table, List<String> segments) {
        return isOwned(segments.get(0))
                .compose(isOwned -> isOwned ? claimAll(segments) : claimIfEmpty(table, segments));
    }

    /** Claims a table that an application has created, or that the server created just before it failed. */
    private Future<Void> claimIfEmpty(TableName table, List<String> segments) {
        List<Future<TableSegmentState>> states =
                segments.stream().map(contents::tableState).toList();
        return Future.all(states)
                .compose(
                        done -> states.stream().allMatch(state -> state.result().entries() == 0)
                                ? claimAll(segments)
                                : Future.failedFuture(notOwnedError(table.toString())));
    }

    private Future<Void> claimAll(List<String> segments) {
        return Future.join(segments.stream()
                        .skip(1)
                        .map(segment -> calls.claimTableSegment(segment))
                        .toList())
                .compose(done -> calls.claimTableSegment(segments.get(0)));
    }

    Future<Void> delete(TableName table) {
        return contents.segments(table)
                .compose(segments -> isOwned(segments.get(0)))
                .compose(isOwned -> isOwned
                        ? tables.delete(table).mapEmpty()
                        : Future.failedFuture(notOwnedError(table.toString())));
    }

    Future<Void> createSegment(String segment, int keyLength) {
        return calls.createTableSegment(segment, keyLength)
                .compose(done -> claimSegment(segment))
                .compose(claimed -> contents.tableState(segment))
                .compose(existing -> existing.keyLength() == keyLength
                        ? Future.succeededFuture()
                        : calls.deleteTableSegment(segment).compose(deleted -> createSegment(segment, keyLength)));
    }

    private Future<Void> claimSegment(String segment) {
        return calls.claimTableSegment(segment)
                .recover(cause -> Future.failedFuture(
                        cause instanceof ConflictException
                                ? new ConflictException("target table segment " + segment
                                        + " is not owned by this mirror; to replace it, stop its clients, delete the target's scope and all"
                                        + " its contents with \"headrace scope delete --recursive "
                                        + segment.substring(0, segment.indexOf('/')) + "\", then repeat this command")
                                : cause));
    }

    Future<Boolean> releaseSegment(String segment) {
        return isOwned(segment)
                .compose(isOwned ->
                        isOwned ? calls.releaseTableSegment(segment).map(true) : Future.succeededFuture(false));
    }

    Future<Boolean> isOwned(String segment) {
        return SegmentOperations.attribute(resources, segment, mirror).map(claim -> claim == MirrorTableClaim.CLAIMED);
    }
}
