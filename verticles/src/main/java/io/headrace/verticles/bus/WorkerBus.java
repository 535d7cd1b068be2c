/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.bridge.member.WorkerCommand;
import io.headrace.bridge.member.WorkerPoolManager;
import io.headrace.bridge.member.WorkerReply;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries the commands of HTTP workers from any gateway to the node that runs their pool, which rendezvous hashing selects (Thaler and
 * Ravishankar, 1998). Nodes need not agree: two pools are merely two members of the group, and the unused one leaves. An answer
 * goes to the node that its delivery ID names. Remote commands and replies are in the {@link CommandFormat}, and are never resent.
 * Thread-safe.
 */
public final class WorkerBus {
    private static final String KIND = "workers";

    /** The events in a late reply wait for their acknowledgement timeout, so this allows for a stalled node. */
    private static final long TIMEOUT_MILLIS = 12_000;

    /** Loaded only in a cluster, because an application that embeds a server may bring an incompatible version of Jackson. */
    private static final class Formats {
        static final CommandFormat<WorkerCommand> COMMANDS = new CommandFormat<>(WorkerCommand.class);
        static final CommandFormat<WorkerReply> REPLIES = new CommandFormat<>(WorkerReply.class);
    }

    private record LocalPools(Context loop, WorkerPoolManager manager) {}

    private final EventBus bus;
    private final String self;
    private final Supplier<List<String>> nodes;
    private volatile @Nullable LocalPools local;

    /**
     * @param self the ID of this node
     * @param nodes returns the IDs of the nodes that can run pools; called on any thread
     */
    public WorkerBus(Vertx vertx, String self, Supplier<List<String>> nodes) {
        this.bus = vertx.eventBus();
        this.self = self;
        this.nodes = nodes;
    }

    /** Creates the bus of a server without a cluster. */
    public static WorkerBus local(Vertx vertx) {
        return new WorkerBus(vertx, "local", () -> List.of("local"));
    }

    /** Returns the ID of this node. */
    public String self() {
        return self;
    }

    /**
     * Passes this node's commands to a manager on its event loop.
     *
     * @return an action that stops this and closes the pools; to be run on that event loop
     */
    public Supplier<Future<?>> serve(Context loop, WorkerPoolManager pools) {
        local = new LocalPools(loop, pools);
        MessageConsumer<byte[]> consumer =
                bus.consumer(ClusteredVertx.address(KIND, self), message -> Future.succeededFuture(message.body())
                        .compose(bytes -> execute(Formats.COMMANDS.read(bytes, 0, bytes.length)))
                        .map(Formats.REPLIES::write)
                        .onComplete(message::reply, cause -> message.fail(0, cause.getMessage())));
        return () -> {
            local = null;
            Future<Void> unregistered = consumer.unregister();
            pools.close();
            return unregistered;
        };
    }

    /** Returns the node for a fetch, or this node if none is known. */
    public String nodeOf(WorkerCommand.Fetch fetch) {
        String key = fetch.poolKey();
        return nodes.get().stream()
                .max(Comparator.comparing(node -> WorkerPoolManager.digest(key + node)))
                .orElse(self);
    }

    /** Returns the node that has made a delivery, or this node if that one has left. This node then reports it as stale. */
    public String nodeOf(String delivery) {
        return nodes.get().stream()
                .filter(node -> delivery.startsWith(WorkerPoolManager.deliveryPrefix(node)))
                .findFirst()
                .orElse(self);
    }

    /**
     * Sends a command.
     *
     * @return the reply, which is a failure with status 503 if the node does not respond; completes on {@code loop}
     */
    public Future<WorkerReply> send(Context loop, String node, WorkerCommand command) {
        Promise<WorkerReply> response = Promise.promise();
        Future.succeededFuture(command)
                .compose(sent -> node.equals(self) ? execute(sent) : request(node, sent))
                .onComplete(result -> loop.runOnContext(nothing -> response.handle(result)));
        return response.future()
                .otherwise(cause -> new WorkerReply.Failure(
                        503, "node " + node + ", which serves these workers, did not respond; send the request again"));
    }

    private Future<WorkerReply> execute(WorkerCommand command) {
        LocalPools pools = local;
        if (pools == null) {
            return Future.failedFuture("the gateway is not running");
        }
        Promise<WorkerReply> reply = Promise.promise();
        pools.loop.runOnContext(nothing -> pools.manager.handle(command).onComplete(reply));
        return reply.future();
    }

    private Future<WorkerReply> request(String node, WorkerCommand command) {
        return bus.<byte[]>request(
                        ClusteredVertx.address(KIND, node),
                        Formats.COMMANDS.write(command),
                        new DeliveryOptions().setSendTimeout(TIMEOUT_MILLIS))
                .map(message -> Formats.REPLIES.read(message.body(), 0, message.body().length));
    }
}
