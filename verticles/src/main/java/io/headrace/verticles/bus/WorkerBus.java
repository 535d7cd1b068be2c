/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.bridge.member.LocalWorkerRouter;
import io.headrace.bridge.member.WorkerCommand;
import io.headrace.bridge.member.WorkerReply;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Carries the commands of workers between the nodes of a cluster, in the {@link CommandFormat}. It needs no relay, because the
 * {@link PoolPlacement} avoids nodes with a broken link. Thread-safe.
 */
public final class WorkerBus implements WorkerRouter {
    private static final String KIND = "workers";

    /** The events in a late reply to an HTTP worker wait for their acknowledgement timeout, so this allows for a stalled node. */
    private static final long TIMEOUT_MILLIS = 12_000;

    private static final CommandFormat<WorkerCommand> COMMANDS = new CommandFormat<>(WorkerCommand.class);
    private static final CommandFormat<WorkerReply> REPLIES = new CommandFormat<>(WorkerReply.class);

    private final EventBus bus;
    private final LocalWorkerRouter local;
    private final PoolPlacement placement;

    /**
     * @param local reaches this node's pools
     * @param view called on any thread
     */
    public WorkerBus(Vertx vertx, LocalWorkerRouter local, Supplier<ClusterView> view) {
        this.bus = vertx.eventBus();
        this.local = local;
        this.placement = new PoolPlacement(local.self(), view, System::nanoTime);
    }

    /** Starts receiving the commands of other nodes. */
    public Future<Void> listen() {
        return bus.<byte[]>consumer(
                        ClusteredVertx.address(KIND, self()),
                        message -> local.send(
                                self(),
                                COMMANDS.read(message.body(), 0, message.body().length),
                                Runnable::run,
                                reply -> message.reply(REPLIES.write(reply))))
                .completion();
    }

    @Override
    public String self() {
        return local.self();
    }

    @Override
    public Nodes nodes() {
        return placement.nodes();
    }

    @Override
    public void send(String node, WorkerCommand command, Executor loop, Consumer<WorkerReply> handler) {
        if (node.equals(self())) {
            local.send(node, command, loop, handler);
            return;
        }
        bus.<byte[]>request(
                        ClusteredVertx.address(KIND, node),
                        COMMANDS.write(command),
                        new DeliveryOptions().setSendTimeout(TIMEOUT_MILLIS))
                .map(message -> REPLIES.read(message.body(), 0, message.body().length))
                .otherwise(cause ->
                        new WorkerReply.Unavailable("node " + node + ", which serves these workers, did not respond"))
                .onSuccess(reply -> loop.execute(() -> handler.accept(reply)));
    }
}
