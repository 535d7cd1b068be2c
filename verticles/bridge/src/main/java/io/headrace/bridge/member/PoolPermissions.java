/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.formats.ProblemException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks the streams of a pool, which cannot check permissions itself. Its replies list the streams that it needs, and each fetch
 * states which of them its worker may read. The member reads a stream once one fetch has allowed it, and a fetch gets events only
 * if it allows all such streams. Confined to the pool's event loop.
 */
final class PoolPermissions {
    private final Set<String> read = new HashSet<>();
    private final Map<String, Promise<Void>> requested = new HashMap<>();
    private Set<String> listed = Set.of();

    static ProblemException denial() {
        return new ProblemException(403, "permission denied");
    }

    /** Returns the streams that the member reads. */
    Set<String> read() {
        return Collections.unmodifiableSet(read);
    }

    /** Returns the streams for which a fetch must state its permission. Immutable. */
    Set<String> listed() {
        return listed;
    }

    /** Completes when a fetch has stated whether its worker may read a stream. */
    Future<Void> request(String stream) {
        if (read.contains(stream)) {
            return Future.succeededFuture();
        }
        Promise<Void> decision = requested.computeIfAbsent(stream, added -> Promise.promise());
        updateList();
        return decision.future();
    }

    /** Returns whether a fetch's worker may not read a stream that the member reads. */
    boolean rejects(WorkerCommand.Fetch fetch) {
        return !Collections.disjoint(read, fetch.denied());
    }

    /** Returns whether a fetch states its permission for all listed streams. */
    boolean isCoveredBy(WorkerCommand.Fetch fetch) {
        for (String stream : listed) {
            if (!fetch.allowed().contains(stream) && !fetch.denied().contains(stream)) {
                return false;
            }
        }
        return true;
    }

    /** Completes all requests. */
    void decide(Set<String> allowed) {
        if (!requested.isEmpty()) {
            Map<String, Promise<Void>> decisions = Map.copyOf(requested);
            requested.clear();
            decisions.keySet().stream().filter(allowed::contains).forEach(read::add);
            updateList();
            decisions.forEach(
                    (stream, decision) -> decision.complete(null, allowed.contains(stream) ? null : denial()));
        }
    }

    private void updateList() {
        listed = Stream.concat(read.stream(), requested.keySet().stream()).collect(Collectors.toUnmodifiableSet());
    }
}
