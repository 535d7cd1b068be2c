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
 * Calls the controller service, from one loop. A call that fails temporarily is retried at the next controller, until
 * the deadline.
 */
public final class Controller {
    private static final ServiceName SERVICE =
            ServiceName.create("io.pravega.controller.stream.api.grpc.v1", "ControllerService");

    /**
     * Time for one of several controllers to answer. Then the next one is asked, which joins the work that was begun.
     */
    private static final Duration ATTEMPT = Duration.ofSeconds(5);

    /**
     * Time without an answer after which the connection is tested. Less than {@link #ATTEMPT}, so that connections to
     * several controllers are tested, too.
     */
    private static final Duration SILENCE = Duration.ofSeconds(4);

    /** Time to answer a ping. */
    private static final Duration PONG = Duration.ofSeconds(4);

    /**
     * Time during which a call is retried after the controller first had no room for it. The reason may pass, such as too
     * many waiting callers. It may also last, such as a full heap, and then the caller should hear of it.
     */
    private static final Duration NO_ROOM = Duration.ofSeconds(5);

    private static final Buffer PING = Buffer.buffer(new byte[8]);

    private final Loop loop;
    private final GrpcClient client;
    private final List<SocketAddress> controllers;
    private final Duration deadline;
    private final Optional<Credentials> credentials;

    /** Connections that have brought an answer since they were last tested. */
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
     * Calls a method.
     *
     * @param method as the service calls it
     * @param emptyAnswer tells of which type the answer is
     */
    public <Q extends Message, A extends Message> Future<A> call(String method, Q question, A emptyAnswer) {
        loop.check();
        return new Call<>(method, question, emptyAnswer).begin();
    }

    /**
     * Closes a connection that does not answer a ping, so that all its calls are retried over a new one. Otherwise calls
     * would keep a dead connection in use until the system gives it up, which takes many minutes.
     *
     * <p>A connection is tested once between two answers, because controllers of Pravega disconnect clients that send many
     * pings. Before its first answer it is not tested: the server may still be starting, and would later execute each call
     * that was given up.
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

        /** When the controller first had no room for this call; null if it always had. */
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
            // Also while it connects, which a deadline of gRPC does not cover.
            Loop.Cancellable timer = loop.after(
                    Duration.ofNanos(patience),
                    () -> attempt.tryFail("no answer within " + patience / 1_000_000 + " ms"));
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

        /** A controller that does not answer may have been stopped: where there are others, they are asked. */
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
                        method + " failed at the controller " + controllers.get(asked) + ": " + cause.getMessage(),
                        cause));
                return;
            }
            loop.after(pause, this::attempt);
        }
    }
}
