/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.ContextLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Carries commands from any gateway or bridge to the node that runs their pool. Thread-safe. */
public interface WorkerRouter {
    /**
     * The nodes that can run pools.
     *
     * @param live the IDs of the running nodes; not empty
     * @param preferred those that should run pools; not empty
     */
    record Nodes(List<String> live, List<String> preferred) {
        /** Returns a single node. */
        public static Nodes of(String node) {
            return new Nodes(List.of(node), List.of(node));
        }

        /** Selects the node of a pool by rendezvous hashing (Thaler and Ravishankar, 1998). */
        public String nodeOf(PoolKey pool) {
            String name = pool.memberPrefix();
            return Collections.max(preferred, Comparator.comparing(node -> PoolKey.digest(name + node)));
        }

        /** Returns the node that has made a delivery, or empty if it has left. */
        public Optional<String> nodeOf(String delivery) {
            return live.stream()
                    .filter(node -> delivery.startsWith(WorkerPoolManager.deliveryPrefix(node)))
                    .findFirst();
        }
    }

    /** Returns the ID of this node. */
    String self();

    Nodes nodes();

    /**
     * Sends a command, which is never resent. The commands of one thread arrive in order, unless the link fails.
     *
     * @param loop runs the handler
     * @param handler receives exactly one reply, which is {@link WorkerReply.Unavailable} if the node does not respond
     */
    void send(String node, WorkerCommand command, Executor loop, Consumer<WorkerReply> handler);

    /** Like {@link #send}, with a future that completes on the context and does not fail. */
    default Future<WorkerReply> request(String node, WorkerCommand command, Context context) {
        Promise<WorkerReply> reply = Promise.promise();
        send(node, command, new ContextLoop(context)::execute, reply::complete);
        return reply.future();
    }
}
