/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import com.google.protobuf.Message;
import io.headrace.client.Credentials;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.wire.MirroredNotice;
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
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC client for the controller service, confined to one event loop. Transient failures are retried on the next
 * controller until the deadline.
 */
public final class ControllerRpcClient {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerRpcClient.class);

    private static final ServiceName SERVICE =
            ServiceName.create("io.pravega.controller.stream.api.grpc.v1", "ControllerService");

    /**
     * The per-attempt timeout when several controllers are configured. The call then moves to the next controller,
     * which joins the operation already in progress.
     */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

    /** How long to wait for a response before pinging the only controller, and then for its reply to the ping. */
    private static final Duration PING_DELAY = Duration.ofSeconds(4);

    /** Replaces {@link #PING_DELAY} if there is another controller to move to. */
    private static final Duration FAILOVER_PING_DELAY = Duration.ofMillis(1_250);

    /** How long a lookup waits for one controller before it also queries the next. */
    private static final Duration HEDGE_DELAY = Duration.ofSeconds(1);

    /**
     * How long a call is retried after its first {@code RESOURCE_EXHAUSTED} status. The cause may be transient, such as
     * too many waiting callers, but a persistent cause, such as a full heap, should be reported to the caller.
     */
    private static final Duration RESOURCE_EXHAUSTED_TIMEOUT = Duration.ofSeconds(5);

    private static final Buffer PING = Buffer.buffer(new byte[8]);

    private final ClientLoop loop;
    private final GrpcClient client;
    private final List<SocketAddress> controllers;
    private final ControllerAddressSelector addresses;
    private final Duration deadline;
    private final Duration pingDelay;
    private final Optional<Credentials> credentials;

    /** Connections that have delivered a response since their last ping. */
    private final Set<HttpConnection> responsive = Collections.newSetFromMap(new WeakHashMap<>());

    private int current;

    public ControllerRpcClient(
            ClientLoop loop,
            GrpcClient client,
            List<SocketAddress> controllers,
            Duration deadline,
            Optional<Credentials> credentials,
            ControllerAddressSelector addresses) {
        this.addresses = addresses;
        this.credentials = credentials;
        this.loop = loop;
        this.client = client;
        this.controllers = controllers;
        this.deadline = deadline;
        this.pingDelay = controllers.size() == 1 ? PING_DELAY : FAILOVER_PING_DELAY;
    }

    /**
     * Invokes a controller method.
     *
     * @param method the method name in the service definition
     * @param responsePrototype the default instance of the response type
     */
    public <Q extends Message, A extends Message> Future<A> call(String method, Q message, A responsePrototype) {
        loop.checkInLoop();
        return new Call<>(method, message, responsePrototype).start();
    }

    /**
     * Like {@link #call}, for a read-only method on the failover path. A lost machine often ran both the segment store and
     * the current controller, so a second controller is queried if the first is slow. The first to respond becomes current.
     */
    public <Q extends Message, A extends Message> Future<A> lookUp(String method, Q message, A responsePrototype) {
        loop.checkInLoop();
        Call<Q, A> call = new Call<>(method, message, responsePrototype);
        if (controllers.size() == 1) {
            return call.start();
        }
        int second = (current + 1) % controllers.size();
        ClientLoop.Cancellable hedge = loop.schedule(HEDGE_DELAY, () -> call.attempt(second));
        return call.start().onComplete(ignored -> hedge.cancel());
    }

    /**
     * Stops using a connection on which a call has timed out, unless {@link #checkLiveness} can still ping it. Its other calls
     * may complete.
     */
    private void retireIfSilent(HttpConnection connection) {
        if (!responsive.contains(connection)) {
            var unused = connection.shutdown(deadline.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Pings a connection and closes it on timeout, so that its calls are retried on a new one. Otherwise a dead
     * connection would stay in use until the OS times it out, which takes many minutes.
     *
     * <p>At most one ping is sent between two responses, because Pravega controllers disconnect clients that ping too
     * often. No ping is sent before the first response: the server may still be starting, and would later execute every
     * abandoned call.
     */
    private void checkLiveness(HttpConnection connection) {
        if (!responsive.remove(connection)) {
            return;
        }
        Future<Buffer> pong = connection.ping(PING);
        loop.schedule(pingDelay, () -> {
            if (!pong.isComplete()) {
                var unused = connection.close();
            }
        });
    }

    /** The affected calls fail and are retried. Without a handler, Vert.x would log an error for each of them. */
    private static void onConnectionError(Throwable cause) {
        LOG.debug("Error on a controller connection", cause);
    }

    private final class Call<Q extends Message, A extends Message> {
        private final String method;
        private final Q message;
        private final ServiceMethod<A, Q> rpc;
        private final long deadlineNanos = System.nanoTime() + deadline.toNanos();
        private final Backoff backoff = ClientLoop.newBackoff();
        private final Promise<A> result = Promise.promise();

        /** The time of this call's first {@code RESOURCE_EXHAUSTED} status, or null if none was received. */
        private @Nullable Long exhaustedSinceNanos;

        Call(String method, Q message, A responsePrototype) {
            this.method = method;
            this.message = message;
            this.rpc = ServiceMethod.client(
                    SERVICE, method, GrpcMessageEncoder.encoder(), GrpcMessageDecoder.decoder(responsePrototype));
        }

        Future<A> start() {
            ClientLoop.Cancellable closeHook = loop.addCloseHook(() -> result.tryFail(ClientLoop.closedError()));
            attempt();
            return result.future().onComplete(ignored -> closeHook.cancel());
        }

        private void attempt() {
            attempt(current);
        }

        private void attempt(int controllerIndex) {
            if (result.future().isComplete()) {
                return; // the client was closed
            }

            long timeoutNanos = Math.max(TimeUnit.MILLISECONDS.toNanos(1), attemptTimeoutNanos());
            Promise<A> attempt = Promise.promise();
            // Unlike the gRPC deadline, this timer also covers connection setup. It must fire first, because
            // Vert.x reports an exceeded deadline as CANCELLED.
            ClientLoop.Cancellable timer = loop.schedule(
                    Duration.ofNanos(timeoutNanos),
                    () -> attempt.tryFail(
                            new TimeoutException("no response within " + timeoutNanos / 1_000_000 + " ms")));
            SocketAddress controller = controllers.get(controllerIndex);
            SocketAddress address = addresses.addressOf(controller);
            attempt.future().onFailure(cause -> {
                if (!(cause instanceof ControllerStatusException)
                        && !result.future().isComplete()) {
                    addresses.onUnreachable(controller, address);
                }
            });
            client.request(controller, rpc)
                    .compose(request -> {
                        request.connection().exceptionHandler(ControllerRpcClient::onConnectionError);
                        request.timeout(timeoutNanos, TimeUnit.NANOSECONDS);
                        credentials.ifPresent(
                                value -> request.headers().set(HttpHeaders.AUTHORIZATION, value.authorization()));
                        ClientLoop.Cancellable pingTimer =
                                loop.schedule(pingDelay, () -> checkLiveness(request.connection()));
                        attempt.future().onComplete(outcome -> {
                            pingTimer.cancel();
                            if (outcome.cause() instanceof TimeoutException) {
                                retireIfSilent(request.connection());
                            }
                        });
                        return request.send(message).onSuccess(response -> responsive.add(request.connection()));
                    })
                    // Unlike collect() and pipeTo(), last() fails on an error status in the trailers.
                    .compose(response -> response.last()
                            .recover(cause -> Future.failedFuture(ControllerStatusException.of(cause, response))))
                    .onComplete(attempt::tryComplete, attempt::tryFail);
            attempt.future()
                    .onComplete(ignored -> timer.cancel())
                    .onComplete(
                            response -> onAttemptSucceeded(controllerIndex, response),
                            cause -> onAttemptFailed(controllerIndex, cause));
        }

        private void onAttemptSucceeded(int controllerIndex, A response) {
            if (!result.future().isComplete()) {
                current = controllerIndex;
                result.complete(response);
            }
        }

        private boolean isPermanent(GrpcStatus status) {
            if (status != GrpcStatus.RESOURCE_EXHAUSTED) {
                return GrpcStatusMapper.isPermanent(status);
            }
            long now = System.nanoTime();
            if (exhaustedSinceNanos == null) {
                exhaustedSinceNanos = now;
            }
            return now - exhaustedSinceNanos > RESOURCE_EXHAUSTED_TIMEOUT.toNanos();
        }

        /**
         * Returns the timeout for one attempt. With several controllers the timeout is capped, so that the call can
         * fail over from an unresponsive one.
         */
        private long attemptTimeoutNanos() {
            long remaining = deadlineNanos - System.nanoTime();
            return controllers.size() == 1 ? remaining : Math.min(remaining, ATTEMPT_TIMEOUT.toNanos());
        }

        private void onAttemptFailed(int controllerIndex, Throwable cause) {
            if (result.future().isComplete()) {
                return; // the client was closed
            }
            if (cause instanceof ControllerStatusException error && isPermanent(error.status())) {
                result.tryFail(GrpcStatusMapper.toError(error, method));
                return;
            }
            if (controllerIndex == current) {
                current = (controllerIndex + 1) % controllers.size();
            }
            Duration delay = backoff.nextWithJitter();
            if (ClientLoop.isTooLateToRetry(deadlineNanos, delay, cause)) {
                result.tryFail(new UnavailableException(
                        cause instanceof ControllerStatusException error && MirroredNotice.isIn(error.description())
                                ? error.description()
                                : method + " failed on controller " + controllers.get(controllerIndex) + ": "
                                        + cause.getMessage(),
                        cause));
                return;
            }
            loop.schedule(delay, this::attempt);
        }
    }
}
