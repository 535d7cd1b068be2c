/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.verticles.net.Endpoint;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Tells clients where controllers and segments are. Asked on any thread. */
public interface Directory {

    /** All controllers; port 0 stands for the one that is asked. */
    List<Endpoint> controllers();

    /**
     * Finds the store that has a segment, or will have it in a moment; empty if there is none at present. Takes up to some seconds while
     * the segment moves, completes on any thread, and never fails.
     */
    CompletionStage<Optional<Endpoint>> storeOf(String segment);

    /** One controller and one store. */
    static Directory of(Endpoint controller, Endpoint store) {
        return new Directory() {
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
