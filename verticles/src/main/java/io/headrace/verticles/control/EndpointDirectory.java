/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.node.Endpoint;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Locates controllers and segment stores for clients. May be called on any thread. */
public interface EndpointDirectory {

    /** Returns all controller endpoints. Port 0 denotes the local controller's port. */
    List<Endpoint> controllers();

    /**
     * Returns the segment store that owns, or is about to own, a segment; empty if there is currently no owner. May
     * take several seconds while the segment is moving. The stage completes on any thread and never fails.
     */
    CompletionStage<Optional<Endpoint>> storeOf(String segment);

    /** Returns a directory with one controller and one segment store. */
    static EndpointDirectory of(Endpoint controller, Endpoint store) {
        return new EndpointDirectory() {
            @Override
            public List<Endpoint> controllers() {
                return List.of(controller);
            }

            @Override
            public CompletionStage<Optional<Endpoint>> storeOf(String segment) {
                return CompletableFuture.completedStage(Optional.of(store));
            }
        };
    }
}
