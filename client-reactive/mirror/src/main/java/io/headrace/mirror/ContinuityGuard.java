/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps a mirror from propagating the loss of a whole scope, after which the target holds the only copy.
 *
 * <ul>
 *   <li>If the source scope has the ID that the target has recorded, all its changes are deliberate.
 *   <li>If it has another ID, it was recreated. It is accepted only if it has all of the target's data, as it does after
 *       a restore.
 *   <li>If either ID is unknown, it is accepted if it has any of the target's data.
 * </ul>
 *
 * <p>Requests are retried across a restart of the source, so a check must come after the response that calls for a
 * destructive change. Confined to the event loop.
 */
final class ContinuityGuard {
    private record SourceScope(String name, Optional<UUID> id) {}

    private final MirrorSource source;
    private final MirrorTarget target;
    private final CopyBudget budget;

    /** The comparisons in progress, which concurrent checks share. */
    private final Map<SourceScope, Future<Void>> comparisons = new HashMap<>();

    ContinuityGuard(MirrorSource source, MirrorTarget target, CopyBudget budget) {
        this.source = source;
        this.target = target;
        this.budget = budget;
    }

    /** Fails unless the source scope exists and continues its copy. */
    Future<Void> verify(String scope) {
        return source.scopeId(scope).compose(id -> verify(new SourceScope(scope, id)));
    }

    private Future<Void> verify(SourceScope scope) {
        Optional<UUID> origin = target.origin(scope.name());
        boolean areKnown = origin.isPresent() && scope.id().isPresent();
        if (areKnown && origin.equals(scope.id())) {
            return Future.succeededFuture();
        }
        comparisons.values().removeIf(Future::isComplete);
        return comparisons.computeIfAbsent(
                scope,
                key -> new ScopeComparison(scope.name(), areKnown, source, target, budget, this::newMirror)
                        .run()
                        .map(done -> {
                            scope.id().ifPresent(id -> target.setOrigin(scope.name(), id));
                            return null;
                        }));
    }

    /** Like {@link #verify(String)}, but accepts a source without scope IDs, and is thus cheap enough for every step. */
    Future<Void> verifyId(String scope) {
        return target.origin(scope).isEmpty() ? Future.succeededFuture() : verify(scope);
    }

    private StreamMirror newMirror(StreamName stream) {
        return new StreamMirror(stream, source, target, budget, new MirrorListener() {}, this, () -> {});
    }
}
