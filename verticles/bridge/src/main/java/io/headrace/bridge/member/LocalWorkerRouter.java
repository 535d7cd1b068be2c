/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Distributes the pools of one process over the managers on its event loops, by group. Thread-safe. */
public final class LocalWorkerRouter implements WorkerRouter {
    private final String self;
    private final Nodes nodes;
    private final AtomicReferenceArray<@Nullable WorkerPoolManager> managers;
    private final AtomicInteger added = new AtomicInteger();

    /**
     * @param self the ID of this node
     * @param managerCount the number of managers that will be added
     */
    public LocalWorkerRouter(String self, int managerCount) {
        this.self = self;
        this.nodes = Nodes.of(self);
        this.managers = new AtomicReferenceArray<>(managerCount);
    }

    /** Passes a share of the commands to a manager. */
    public void add(WorkerPoolManager manager) {
        managers.set(added.getAndIncrement() % managers.length(), manager);
    }

    @Override
    public String self() {
        return self;
    }

    @Override
    public Nodes nodes() {
        return nodes;
    }

    @Override
    public void send(String node, WorkerCommand command, Executor loop, Consumer<WorkerReply> handler) {
        Consumer<WorkerReply> onLoop = reply -> loop.execute(() -> handler.accept(reply));
        WorkerPoolManager manager = managers.get(Math.floorMod(command.group().hashCode(), managers.length()));
        if (manager == null) {
            onLoop.accept(new WorkerReply.Unavailable("the node that serves these workers is starting"));
        } else {
            manager.submit(command, onLoop);
        }
    }
}
