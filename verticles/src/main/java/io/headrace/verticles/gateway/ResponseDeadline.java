/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Times out slow requests before clients or proxies do, which is typically after one minute. The error response
 * includes the cause of the delay, if known.
 */
public final class ResponseDeadline {
    private static final int UNAVAILABLE = 503;

    /** Timeout for read-only requests. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** Timeout for all other requests. Longer, because a timeout leaves the outcome of a change unknown. */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(55);

    private final long readTimeoutMillis;
    private final long writeTimeoutMillis;
    private final Supplier<String> problem;

    ResponseDeadline(Duration readTimeout, Duration writeTimeout, Supplier<String> problem) {
        this.readTimeoutMillis = readTimeout.toMillis();
        this.writeTimeoutMillis = writeTimeout.toMillis();
        this.problem = problem;
    }

    /**
     * Applies the timeouts to all requests under {@code /v1}. Must be called before their routes are added.
     *
     * @param problem supplies a description of the server's current problem, or an empty string; called on the event
     *     loop
     */
    public static void mount(Router router, Supplier<String> problem) {
        new ResponseDeadline(READ_TIMEOUT, WRITE_TIMEOUT, problem).mount(router);
    }

    void mount(Router router) {
        router.route("/v1/*").handler(this::startTimer).failureHandler(this::appendCause);
    }

    private void startTimer(RoutingContext context) {
        HttpMethod method = context.request().method();
        boolean isWrite = !method.equals(HttpMethod.GET) && !method.equals(HttpMethod.HEAD);
        long timer = context.vertx().setTimer(isWrite ? writeTimeoutMillis : readTimeoutMillis, id -> {
            if (!context.response().headWritten() && !context.response().closed()) {
                String outcome = isWrite ? ", but may still be applied" : "";
                context.fail(new ProblemException(UNAVAILABLE, "request timed out" + outcome));
            }
        });
        context.addHeadersEndHandler(nothing -> context.vertx().cancelTimer(timer));
        context.next();
    }

    private void appendCause(RoutingContext context) {
        Channel connection = Channels.of(context.request().connection());
        // The requests of any owner queue up behind a problem of the server, so that is the more useful cause.
        String reason = Stream.of(
                        QuotaManager.describeDelay(connection), problem.get(), ConnectionOwner.describeWait(connection))
                .filter(cause -> !cause.isEmpty())
                .findFirst()
                .orElse("");
        if (context.failure() instanceof ProblemException failure
                && failure.status() == UNAVAILABLE
                && !reason.isEmpty()
                && !context.response().ended()) {
            HttpResponses.problem(context.request(), UNAVAILABLE, failure.getMessage() + ": " + reason);
        } else {
            context.next();
        }
    }
}
