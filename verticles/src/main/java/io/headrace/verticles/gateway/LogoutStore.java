/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Records logouts durably for all nodes, so that a copy of a session cookie is useless afterwards. Stages complete on any thread. */
public interface LogoutStore {
    /** Always fails, which confines each session to the process that started it. */
    LogoutStore UNAVAILABLE = new LogoutStore() {
        @Override
        public CompletionStage<Boolean> contains(UUID session) {
            return CompletableFuture.failedFuture(new IllegalStateException("no logout store"));
        }

        @Override
        public CompletionStage<?> add(UUID session, long endMillis) {
            return contains(session);
        }
    };

    /** Returns whether the session has been logged out. */
    CompletionStage<Boolean> contains(UUID session);

    /** Records a logout, and retains it at least until {@code endMillis} in epoch milliseconds. */
    CompletionStage<?> add(UUID session, long endMillis);
}
