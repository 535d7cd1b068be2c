/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Records for all nodes, durably, the console sessions that were logged out and the ticket subjects that were revoked. An
 * entry's value is the time at which it ceases to matter, in epoch milliseconds. Stages complete on any thread.
 */
public interface LogoutStore {
    /** Always fails, which confines each session to the process that started it. */
    LogoutStore UNAVAILABLE = new LogoutStore() {
        @Override
        public CompletionStage<Long> get(UUID key) {
            return CompletableFuture.failedFuture(new IllegalStateException("no logout store"));
        }

        @Override
        public CompletionStage<?> add(UUID key, long endMillis) {
            return get(key);
        }

        @Override
        public void watch(Listener listener) {}
    };

    /** Receives entries on any thread, possibly more than once. Must not block. */
    interface Listener {
        void onEntry(UUID key, long endMillis);
    }

    /** Returns the value of an entry, or 0 if there is none. */
    CompletionStage<Long> get(UUID key);

    /**
     * Raises an entry to at least {@code endMillis}, and always above its previous value. This node's listeners are
     * notified even if the write fails.
     */
    CompletionStage<?> add(UUID key, long endMillis);

    /** Reports the entries that any node adds from now on. Repeat the call periodically, which resumes after a failure. */
    void watch(Listener listener);
}
