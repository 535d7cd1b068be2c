/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.UnavailableException;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/** Rejects a mirror that cannot work, and warns about what it will not copy. Changes nothing. Confined to the event loop. */
final class PreflightCheck {
    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorListener listener;
    private final Set<String> scopesWithCopies = new HashSet<>();

    PreflightCheck(MirrorSource source, MirrorTarget target, MirrorListener listener) {
        this.source = source;
        this.target = target;
        this.listener = listener;
    }

    Future<Void> run(MirrorSelection selection) {
        return BoundedFanOut.forEach(selection.scopes(), this::checkScope)
                .compose(done -> BoundedFanOut.forEach(selection.tableSegments(), this::checkTableSegment))
                .compose(done -> warnAboutSchemaRegistry(selection))
                .onSuccess(done -> {
                    if (!scopesWithCopies.containsAll(selection.scopes())) {
                        warnAboutOmittedState();
                    }
                });
    }

    private Future<Void> checkScope(String scope) {
        return source.scopeId(scope)
                .compose(exists -> BoundedFanOut.forEachStream(
                        source,
                        scope,
                        stream -> Names.isInternalName(stream.name())
                                ? Future.succeededFuture()
                                : checkOwnership(stream).compose(done -> warnAboutOpenTransactions(stream))));
    }

    private Future<Void> checkTableSegment(String segment) {
        return source.tableState(segment)
                .compose(exists ->
                        source.tables(SegmentName.parse(segment).orElseThrow().scope()))
                .map(tables -> {
                    for (TableName table : tables) {
                        if (TableMirror.isNamedAfter(segment, table)) {
                            throw new RejectedException("table segment " + segment + " belongs to the key-value table "
                                    + table + ", which is copied with its scope; do not name the segment");
                        }
                    }
                    return null;
                });
    }

    /** A conflict suggests a wrong or released target. Other failures affect only this stream, and a pass reports them. */
    private Future<Void> checkOwnership(StreamName stream) {
        return target.epoch(stream)
                .map(epoch -> epoch.isPresent() && scopesWithCopies.add(stream.scope()))
                .transform(result ->
                        result.cause() instanceof ConflictException || result.cause() instanceof UnavailableException
                                ? Future.failedFuture(result.cause())
                                : Future.succeededFuture());
    }

    Future<Void> warnBeforeCutover(Collection<StreamName> streams) {
        warnAboutOmittedState();
        return BoundedFanOut.forEach(streams, this::warnAboutOpenTransactions);
    }

    private Future<Void> warnAboutOpenTransactions(StreamName stream) {
        return warnIf(
                source.hasOpenTransactions(stream),
                "stream " + stream + " has open transactions, which are not copied until they are committed");
    }

    private Future<Void> warnAboutSchemaRegistry(MirrorSelection selection) {
        return selection.scopes().contains(SchemaRegistryTables.SCOPE)
                ? Future.succeededFuture()
                : warnIf(
                        source.hasScope(SchemaRegistryTables.SCOPE),
                        "the source has a schema registry; to copy its schemas, add the scope "
                                + SchemaRegistryTables.SCOPE);
    }

    private void warnAboutOmittedState() {
        listener.onWarning("open transactions, transaction outcomes and table versions are not copied");
    }

    /** Ignores failures, because the user may lack the permission to ask. */
    private Future<Void> warnIf(Future<Boolean> condition, String warning) {
        return condition.transform(result -> {
            if (result.succeeded() && result.result()) {
                listener.onWarning(warning);
            }
            return Future.succeededFuture();
        });
    }
}
