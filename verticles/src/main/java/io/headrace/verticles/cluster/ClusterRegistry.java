/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.Set;

/**
 * Tracks cluster membership and partition ownership. All entries written by a node are removed when its session ends.
 * Methods are thread-safe and non-blocking; callbacks may run on any thread.
 *
 * <p>The registry only designates owners. The logs enforce ownership by fencing previous owners.
 */
public interface ClusterRegistry {

    /** Receives changes in order, from one thread at a time. */
    interface Listener {
        /** Called when the view changes. Each session starts with this call, which passes the complete current view. */
        void onViewChanged(ClusterView view);

        /**
         * Called when the session is lost, along with this node's registration and claims. The registry then starts a
         * new session.
         */
        void onSessionLost();
    }

    /** Receives the result of a claim. */
    @FunctionalInterface
    interface ClaimCallback {
        /**
         * Called when the claim completes.
         *
         * @param acquired false if another node owns the partition or the session has ended
         */
        void onComplete(boolean acquired);
    }

    /** Sets the listener and starts notifying it. Must be called only once. */
    void listen(Listener listener);

    /** Registers this node in the current session and all later ones. Subsequent calls update the registration. */
    void register(NodeInfo node);

    /**
     * Publishes {@link NodeInfo#rejected} and {@link NodeInfo#faults}, leaving the rest of the registration unchanged.
     * The update may
     * fail, so callers must repeat it periodically.
     */
    void reject(Set<String> partitions, Set<String> faults);

    /**
     * Claims a partition if it has no owner.
     *
     * @param session the session of the view in which the partition had no owner; the claim fails if that session has
     *     ended
     */
    void claim(long session, String partition, ClaimCallback callback);

    /**
     * Releases a partition.
     *
     * @param session the session in which the partition was claimed; if it has ended, this method only runs
     *     {@code released}
     */
    void release(long session, String partition, Runnable released);
}
