/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.headrace.client.internal.vertx.EventLoopContexts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A client's event loops, which are its only threads. */
public final class ClientLoopGroup {
    private final Vertx vertx;
    private final List<ClientLoop> all;
    private final Queue<Supplier<Future<Void>>> clients = new ConcurrentLinkedQueue<>();

    private ClientLoopGroup(Vertx vertx, List<ClientLoop> all) {
        this.vertx = vertx;
        this.all = all;
    }

    /** Starts {@code count} event loops on daemon threads. */
    public static ClientLoopGroup start(int count) {
        Vertx vertx = Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(count)
                .setWorkerPoolSize(1)
                .setInternalBlockingPoolSize(1)
                .setUseDaemonThread(true)
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false)));
        return new ClientLoopGroup(
                vertx,
                Stream.generate(() -> new ClientLoop(EventLoopContexts.create(vertx)))
                        .limit(count)
                        .toList());
    }

    public Vertx vertx() {
        return vertx;
    }

    public List<ClientLoop> all() {
        return all;
    }

    /**
     * Registers an action that closes a Vert.x client after the loops have closed. Stopping the threads would also
     * close the connections, but Vert.x would retain the client until it is garbage collected, preventing the
     * application's classes from being unloaded.
     */
    public void closeOnShutdown(Supplier<Future<Void>> close) {
        clients.add(close);
    }

    /** Fails pending operations, then stops the threads and closes all connections. */
    public Future<Void> close() {
        return Future.join(all.stream().map(ClientLoop::close).toList())
                .transform(ignored -> closeClients())
                .transform(closed -> vertx.close());
    }

    private Future<Void> closeClients() {
        Supplier<Future<Void>> close = clients.poll();
        return close == null ? Future.succeededFuture() : close.get().transform(closed -> closeClients());
    }
}
