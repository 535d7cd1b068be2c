/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.PeerLimits;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Function;
import java.util.function.IntToLongFunction;

/** Reads request bodies within their owner's share of two memory budgets. */
public final class RequestBodyReader {
    private static final int BODY_TIMEOUT_MILLIS = 10_000;

    /**
     * This timeout plus the write deadline must stay below the connection idle timeout, so that the peer receives a
     * response.
     */
    private static final int RESERVE_TIMEOUT_MILLIS = 20_000;

    private final ByteBudget budget;

    /** Separate budget for partially received bodies, so that slow senders delay only other requests with a body. */
    private final ByteBudget receiveBudget;

    private final int maxBytes;
    private final long bodyTimeoutMillis;
    private final long reserveTimeoutMillis;

    public RequestBodyReader(ByteBudget receiveBudget, ByteBudget budget, int maxBytes) {
        this(receiveBudget, budget, maxBytes, BODY_TIMEOUT_MILLIS, RESERVE_TIMEOUT_MILLIS);
    }

    /**
     * @param bodyTimeoutMillis the timeout for receiving a body once capacity is reserved
     * @param reserveTimeoutMillis the timeout for each of the two reservations: to receive the body and to process it
     */
    RequestBodyReader(
            ByteBudget receiveBudget,
            ByteBudget budget,
            int maxBytes,
            long bodyTimeoutMillis,
            long reserveTimeoutMillis) {
        this.budget = budget;
        this.receiveBudget = receiveBudget;
        this.maxBytes = maxBytes;
        this.bodyTimeoutMillis = bodyTimeoutMillis;
        this.reserveTimeoutMillis = reserveTimeoutMillis;
    }

    /** Reserves capacity for a request body, reads the body, and releases the capacity when the handler completes. */
    <T> Future<T> read(RoutingContext context, Function<Buffer, Future<T>> handler) {
        return read(context, length -> PeerLimits.CALL_BYTES, handler);
    }

    /** @param overhead maps the length of the body to the further bytes that the handler keeps in flight */
    <T> Future<T> read(RoutingContext context, IntToLongFunction overhead, Function<Buffer, Future<T>> handler) {
        int length = contentLength(context.request());
        BudgetOwner owner = HttpAuthHandler.ownerOf(context);
        ByteBudget receiving = receiveBudget.shareOf(owner);
        ByteBudget handling = budget.shareOf(owner);
        long received = Math.min(length, receiving.maxRequest());
        long bytes = Math.min(length + overhead.applyAsLong(length), handling.maxRequest());
        context.request().pause();
        RequestAdmission.endTurn(context);
        Future<Void> permit =
                QuotaManager.awaitBody(Channels.of(context.request().connection()), length);
        if (!permit.isComplete()) {
            RequestAdmission.stopReading(context, permit);
        }
        return permit.compose(granted -> reserve(receiving, received, context))
                .compose(reserved -> readBody(context).onFailure(failure -> receiving.release(received)))
                .compose(body -> reserve(handling, bytes, context)
                        .onComplete(reserved -> receiving.release(received))
                        .map(body))
                .compose(body ->
                        Future.succeededFuture(body).compose(handler).onComplete(result -> handling.release(bytes)));
    }

    private Future<Void> reserve(ByteBudget source, long bytes, RoutingContext context) {
        Promise<Void> reserved = Promise.promise();
        Runnable granted = reserved::complete;
        source.reserve(bytes, granted);
        if (!reserved.future().isComplete()) {
            long timer = context.vertx().setTimer(reserveTimeoutMillis, id -> {
                // Discard the body if it arrives later.
                context.response().putHeader("Connection", "close");
                context.request().resume();
                source.cancel(bytes, granted);
                reserved.fail(new ProblemException(
                        503,
                        HttpAuthHandler.ownerOf(context) + " has waited " + reserveTimeoutMillis
                                + " ms for its share of the memory for request bodies (" + (source.limit() >> 10)
                                + " KiB); retry when earlier requests have completed"));
            });
            // A pending timer would keep the request and its body in memory.
            reserved.future().onComplete(done -> context.vertx().cancelTimer(timer));
            RequestAdmission.stopReading(context, reserved.future());
        }
        return reserved.future();
    }

    private int contentLength(HttpServerRequest request) {
        String encoding = request.getHeader("Content-Encoding");
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            // The body would be stored encoded, with no record of its encoding.
            throw new ProblemException(
                    415, "unsupported Content-Encoding " + encoding + "; send the body uncompressed");
        }
        String header = request.getHeader("Content-Length");
        if (header == null) {
            throw new ProblemException(411, "missing Content-Length header");
        }
        long length = Long.parseLong(header);
        if (length > maxBytes) {
            throw new ProblemException(413, "request body must be at most " + maxBytes + " bytes, got " + length);
        }
        return (int) length;
    }

    /** Reads the body with a timeout, because it holds a reservation. */
    private Future<Buffer> readBody(RoutingContext context) {
        if (RequestAdmission.isAbandoned(context)) {
            // Discard the body, so that the connection can carry another request.
            context.request().resume();
            return Future.failedFuture(ProblemException.badRequest("connection was closed"));
        }
        Promise<Buffer> body = Promise.promise();
        long timer = context.vertx().setTimer(bodyTimeoutMillis, id -> {
            if (!body.future().isComplete()) {
                // Late body bytes would be parsed as the next request.
                context.response().putHeader("Connection", "close");
                context.addEndHandler(ended -> {
                    var unused = context.request().connection().close();
                });
                body.fail(new ProblemException(408, "timed out reading the request body"));
            }
        });
        context.request().body().onComplete(done -> {
            context.vertx().cancelTimer(timer);
            if (done.succeeded()) {
                body.tryComplete(done.result());
            } else {
                body.tryFail(ProblemException.badRequest("request body is incomplete"));
            }
        });
        if ("100-continue".equalsIgnoreCase(context.request().getHeader("Expect"))) {
            var unused = context.response().writeContinue();
        }
        context.request().resume();
        return body.future();
    }
}
