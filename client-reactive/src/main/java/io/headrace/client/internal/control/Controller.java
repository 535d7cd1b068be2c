/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import com.google.protobuf.Message;
import io.headrace.client.Credentials;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.loop.Loop;
import io.headrace.codecs.flow.Backoff;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client for the controller service, confined to one event loop. Transient failures are retried on the next
 * controller until the deadline.
 */
public final class Controller {
    private static final ServiceName SERVICE =
            ServiceName.create("io.pravega.controller.stream.api.grpc.v1", "ControllerService");

    /**
     * The per-attempt timeout when several controllers are configured. The call then moves to the next controller,
     * which joins the operation already in progress.
     */
    private static final Duration ATTEMPT = Duration.ofSeconds(5);

    /**
     * How long to wait for a response before pinging the connection. Shorter than {@link #ATTEMPT}, so that connections
     * are also checked when several controllers are configured.
     */
    private static final Duration SILENCE = Duration.ofSeconds(4);

    private static final Duration PONG = Duration.ofSeconds(4);

    /**
     * How long a call is retried after its first {@code RESOURCE_EXHAUSTED} status. The cause may be transient, such as
     * too many waiting callers, but a persistent cause, such as a full heap, should be reported to the caller.
     */
    private static final Duration NO_ROOM = Duration.ofSeconds(5);

    private static final Buffer PING = Buffer.buffer(new byte[8]);

    private final Loop loop;
    private final GrpcClient client;
    private final List<SocketAddress> controllers;
    private final Duration deadline;
    private final Optional<Credentials> credentials;

    /** Connections that have delivered a response since their last ping. */
    private final Set<HttpConnection> answering = Collections.newSetFromMap(new WeakHashMap<>());

    private int current;

    public Controller(
            Loop loop,
            GrpcClient client,
            List<SocketAddress> controllers,
            Duration deadline,
            Optional<Credentials> credentials) {
        this.credentials = credentials;
        this.loop = loop;
        this.client = client;
        this.controllers = controllers;
        this.deadline = deadline;
    }

    /**
     * Invokes a controller method.
     *
     * @param method the method name in the service definition
     * @param emptyAnswer the default instance of the response type
     */
    public <Q extends Message, A extends Message> Future<A> call(String method, Q question, A emptyAnswer) {
        loop.check();
        return new Call<>(method, question, emptyAnswer).begin();
    }

    /**
     * Pings a connection and closes it on timeout, so that its calls are retried on a new one. Otherwise a dead
     * connection would stay in use until the OS times it out, which takes many minutes.
     *
     * <p>At most one ping is sent between two responses, because Pravega controllers disconnect clients that ping too
     * often. No ping is sent before the first response: the server may still be starting, and would later execute every
     * abandoned call.
     */
    private void test(HttpConnection connection) {
        if (!answering.remove(connection)) {
            return;
        }
        Future<Buffer> pong = connection.ping(PING);
        loop.after(PONG, () -> {
            if (!pong.isComplete()) {
                var unused = connection.close();
            }
        });
    }

    private final class Call<Q extends Message, A extends Message> {
        private final String method;
        private final Q question;
        private final ServiceMethod<A, Q> rpc;
        private final long endNanos = System.nanoTime() + deadline.toNanos();
        private final Backoff backoff = Loop.newBackoff();
        private final Promise<A> answer = Promise.promise();

        /** The time of this call's first {@code RESOURCE_EXHAUSTED} status, or null if none was received. */
        private @Nullable Long fullSinceNanos;

        Call(String method, Q question, A emptyAnswer) {
            this.method = method;
            this.question = question;
            this.rpc = ServiceMethod.client(
                    SERVICE, method, GrpcMessageEncoder.encoder(), GrpcMessageDecoder.decoder(emptyAnswer));
        }

        Future<A> begin() {
            Loop.Cancellable ending = loop.whenEnding(() -> answer.tryFail(Loop.closed()));
            attempt();
            return answer.future().onComplete(ended -> ending.cancel());
        }

        private void attempt() {
            if (answer.future().isComplete()) {
                return; // the client was closed
            }
            int asked = current;
            long patience = Math.max(1, patience());
            Promise<A> attempt = Promise.promise();
            // Unlike the gRPC deadline, this timer also covers connection setup.
            Loop.Cancellable timer = loop.after(
                    Duration.ofNanos(patience),
                    () -> attempt.tryFail("no response within " + patience / 1_000_000 + " ms"));
            client.request(controllers.get(asked), rpc)
                    .compose(request -> {
                        request.timeout(patience, TimeUnit.NANOSECONDS);
                        credentials.ifPresent(
                                own -> request.headers().set(HttpHeaders.AUTHORIZATION, own.authorization()));
                        Loop.Cancellable silence = loop.after(SILENCE, () -> test(request.connection()));
                        attempt.future().onComplete(ended -> silence.cancel());
                        return request.send(question).onSuccess(response -> answering.add(request.connection()));
                    })
                    .compose(response ->
                            response.last().recover(cause -> Future.failedFuture(Refusal.of(cause, response))))
                    .onComplete(attempt::tryComplete, attempt::tryFail);
            attempt.future()
                    .onComplete(ended -> timer.cancel())
                    .onComplete(answer::tryComplete, cause -> failed(asked, cause));
        }

        private boolean isFinal(GrpcStatus status) {
            if (status != GrpcStatus.RESOURCE_EXHAUSTED) {
                return Statuses.isFinal(status);
            }
            long now = System.nanoTime();
            if (fullSinceNanos == null) {
                fullSinceNanos = now;
            }
            return now - fullSinceNanos > NO_ROOM.toNanos();
        }

        /**
         * Returns the timeout for one attempt. With several controllers the timeout is capped, so that the call can
         * fail over from an unresponsive one.
         */
        private long patience() {
            long left = endNanos - System.nanoTime();
            return controllers.size() == 1 ? left : Math.min(left, ATTEMPT.toNanos());
        }

        private void failed(int asked, Throwable cause) {
            if (answer.future().isComplete()) {
                return; // the client was closed
            }
            if (cause instanceof Refusal refusal && isFinal(refusal.status())) {
                answer.tryFail(Statuses.toError(refusal, method));
                return;
            }
            if (asked == current) {
                current = (asked + 1) % controllers.size();
            }
            Duration pause = backoff.nextWithJitter();
            if (System.nanoTime() + pause.toNanos() >= endNanos) {
                answer.tryFail(new UnavailableException(
                        method + " failed on controller " + controllers.get(asked) + ": " + cause.getMessage(), cause));
                return;
            }
            loop.after(pause, this::attempt);
        }
    }
}
