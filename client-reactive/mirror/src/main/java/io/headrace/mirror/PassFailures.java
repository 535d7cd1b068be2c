/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceException;
import io.headrace.client.UnavailableException;
import io.headrace.mirror.remote.MirrorLoop;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the failures of one sync pass, so that the pass can continue with other resources. A resource is a scope, or
 * has a name that starts with its scope and a slash. Confined to the event loop.
 */
final class PassFailures {
    private final SortedMap<String, HeadraceException> failures = new TreeMap<>();

    /** Runs a call unless the resource or its scope has already failed, and records a failure instead of returning it. */
    Future<Void> attempt(String resource, Supplier<Future<Void>> call) {
        if (failureOf(resource) != null) {
            return Future.succeededFuture();
        }
        return Future.succeededFuture().compose(ignored -> call.get()).recover(cause -> {
            add(resource, MirrorLoop.toError(cause));
            return Future.succeededFuture();
        });
    }

    void add(String resource, HeadraceException cause) {
        failures.putIfAbsent(resource, cause);
    }

    void remove(String resource) {
        failures.remove(resource);
    }

    /** Fails a resource if it contains positions in a stream that has failed. */
    void requireCopied(String resource, String stream) {
        HeadraceException cause = failureOf(stream);
        if (cause != null && failureOf(resource) == null) {
            String message = "not copied because it refers to stream " + stream;
            add(
                    resource,
                    MirrorFailureTracker.isTransient(cause)
                            ? new UnavailableException(message)
                            : new ConflictException(message));
        }
    }

    boolean hasFailed(String resource) {
        return failureOf(resource) != null;
    }

    private @Nullable HeadraceException failureOf(String resource) {
        HeadraceException own = failures.get(resource);
        return own != null ? own : failures.get(scopeOf(resource));
    }

    static String scopeOf(String resource) {
        int slash = resource.indexOf('/');
        return slash < 0 ? resource : resource.substring(0, slash);
    }

    Map<String, HeadraceException> inScope(String scope) {
        Map<String, HeadraceException> found = new TreeMap<>(failures);
        found.keySet().removeIf(resource -> !scopeOf(resource).equals(scope));
        return found;
    }

    Map<String, HeadraceException> all() {
        return Collections.unmodifiableMap(failures);
    }

    /** Returns one line per failed resource, with its name and the reason. */
    List<String> describe() {
        return failures.entrySet().stream()
                .map(failure -> failure.getKey() + ": " + failure.getValue().getMessage())
                .toList();
    }
}
