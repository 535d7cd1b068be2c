/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.headrace.client.internal.vertx.ApplicationContexts;
import io.headrace.client.internal.vertx.EventLoopContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.file.FileSystemOptions;
import java.time.InstantSource;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A client's event loops, on either its own Vert.x instance or the application's. */
public final class ClientLoopGroup {
    private static final int ADDRESS_CACHE_SECONDS = 3;

    private final Vertx vertx;
    private final List<ClientLoop> all;
    private final Queue<Supplier<Future<Void>>> clients = new ConcurrentLinkedQueue<>();
    private final boolean isShared;

    /** Owns the Vert.x clients of shared loops. */
    private final Context detached;

    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final Promise<Void> closed = Promise.promise();

    private ClientLoopGroup(Vertx vertx, Stream<Context> contexts, boolean isShared, InstantSource clock) {
        this.vertx = vertx;
        this.all = contexts.map(context -> new ClientLoop(context, isShared, clock))
                .toList();
        this.isShared = isShared;
        this.detached = ApplicationContexts.createDetached(all.get(0).context());
    }

    /** Starts {@code count} event loops on daemon threads. */
    public static ClientLoopGroup start(int count) {
        return start(count, InstantSource.system());
    }

    /** Like {@link #start(int)}, with another wall clock. */
    public static ClientLoopGroup start(int count, InstantSource clock) {
        Vertx vertx = Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(count)
                .setWorkerPoolSize(1)
                .setInternalBlockingPoolSize(1)
                .setUseDaemonThread(true)
                .setAddressResolverOptions(resolverOptions())
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false)));
        return new ClientLoopGroup(vertx, createContexts(vertx, count), false, clock);
    }

    /** Follows a host name to its replacement machine. By default, Vert.x reads the hosts file only once. */
    private static AddressResolverOptions resolverOptions() {
        return new AddressResolverOptions()
                .setCacheMaxTimeToLive(ADDRESS_CACHE_SECONDS)
                .setHostsRefreshPeriod(ADDRESS_CACHE_SECONDS)
                .setHostsRefreshPeriodUnit(TimeUnit.SECONDS);
    }

    /**
     * Creates loops on the application's Vert.x instance: one on the caller's event loop if the caller has a context,
     * otherwise {@code count}.
     */
    public static ClientLoopGroup on(Vertx vertx, int count) {
        Context caller = ApplicationContexts.current(vertx);
        return new ClientLoopGroup(
                vertx,
                caller == null
                        ? createContexts(vertx, count)
                        : Stream.of(ApplicationContexts.createOnEventLoopOf(caller)),
                true,
                InstantSource.system());
    }

    private static Stream<Context> createContexts(Vertx vertx, int count) {
        return Stream.generate(() -> EventLoopContexts.create(vertx)).limit(count);
    }

    /** Closes the loops when the caller's verticle is undeployed or, outside a verticle, when Vert.x closes. */
    public void closeWithCaller() {
        Runnable unregister = ApplicationContexts.closeWithCaller(vertx, this::close);
        // The hook stays until the end, so that undeployment also waits for a close that is already in progress.
        closed.future().onComplete(ignored -> unregister.run());
    }

    /**
     * Calls {@code action} outside the caller's context. Vert.x clients must be created this way, or undeployment would
     * close their connections while group members are still leaving.
     */
    public <T> T callDetached(Supplier<T> action) {
        return isShared ? ApplicationContexts.callAs(detached, action) : action.get();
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

    /**
     * Drains consumers, fails pending operations, closes all connections and stops the threads, unless they are the
     * application's. The result does not depend on the caller's context, so a worker may block on it.
     */
    public Future<Void> close() {
        if (isClosing.compareAndSet(false, true)) {
            callDetached(() -> Future.join(all.stream().map(ClientLoop::drain).toList())
                            .transform(ignored -> Future.join(
                                    all.stream().map(ClientLoop::close).toList()))
                            .transform(ignored -> closeClients())
                            .transform(ignored -> isShared ? Future.<Void>succeededFuture() : vertx.close()))
                    .onComplete(closed);
        }
        return closed.future();
    }

    private Future<Void> closeClients() {
        Supplier<Future<Void>> close = clients.poll();
        return close == null ? Future.succeededFuture() : close.get().transform(ignored -> closeClients());
    }
}
