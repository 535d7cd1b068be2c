/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.codecs.flow.Backoff;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * An event loop and the server endpoints that run on it. Call the endpoints only from the loop. Thread-safe, except for
 * {@link #schedule}.
 */
public final class MirrorLoop {
    private final ClientLoopGroup loops = ClientLoopGroup.start(1);
    private final ClientLoop loop = loops.all().get(0);

    private MirrorLoop() {}

    /** Starts an event loop on a daemon thread. */
    public static MirrorLoop start() {
        return new MirrorLoop();
    }

    /** Creates the client's standard retry backoff. */
    public static Backoff newBackoff() {
        return ClientLoop.newBackoff();
    }

    /** Converts an endpoint's failure to a {@link HeadraceException}. Unknown failures are treated as transient. */
    public static HeadraceException toError(Throwable cause) {
        return ClientErrors.of(cause);
    }

    /** Returns a source for a Headrace or Pravega server, which is not contacted until the first request. */
    public MirrorSource source(ClientOptions server) {
        return new ServerSource(resources(server));
    }

    /**
     * Returns a target for a Headrace server, which is not contacted until the first request.
     *
     * @param mirror the ID under which the server reserves the mirrored streams
     */
    public MirrorTarget target(ClientOptions server, UUID mirror) {
        return new ServerTarget(resources(server), mirror);
    }

    private LoopResources resources(ClientOptions server) {
        return LoopResources.createAll(loops, server).get(0);
    }

    /** Runs a task in a later turn of the loop. Returns false, without running it, if the loop is closed. */
    public boolean execute(Runnable task) {
        return loop.execute(task);
    }

    /** Runs a task after a delay of at least one millisecond. Must be called on the loop. */
    public void schedule(Duration delay, Runnable task) {
        var unused = loop.schedule(delay, task);
    }

    /** Returns a {@link Single} that runs the operation on the loop for each subscription. */
    public <T> Single<T> single(Supplier<Future<T>> operation) {
        return loop.single(operation);
    }

    /** Like {@link #single}, for an operation without a result. */
    public Completable completable(Supplier<Future<Void>> operation) {
        return loop.completable(operation);
    }

    /** Fails pending operations, closes all connections and stops the thread. */
    public Future<Void> close() {
        return loops.close();
    }
}
