/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.net.Channels;
import io.netty.channel.ChannelConfig;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Function;

/** Reads request bodies, each when there is room for it. */
final class RequestBody {
    private static final int BODY_MILLIS = 10_000;

    /**
     * Added to the time that storing an event may take, this is below the idle timeout of a connection, so that the
     * peer gets an answer.
     */
    private static final int ROOM_MILLIS = 20_000;

    private final ByteBudget budget;

    /** Room for bodies that are still arriving, so that slow senders hold up only other requests with a body. */
    private final ByteBudget arriving;

    private final int maxBytes;
    private final long bodyMillis;
    private final long roomMillis;

    RequestBody(ByteBudget budget, int maxBytes) {
        this(budget, maxBytes, BODY_MILLIS, ROOM_MILLIS);
    }

    /**
     * @param bodyMillis how long a body may take to arrive when there is room for it
     * @param roomMillis how long a request waits for that room, and then again until its body can be handled
     */
    RequestBody(ByteBudget budget, int maxBytes, long bodyMillis, long roomMillis) {
        this.budget = budget;
        this.arriving = new ByteBudget(budget.limit() / 2);
        this.maxBytes = maxBytes;
        this.bodyMillis = bodyMillis;
        this.roomMillis = roomMillis;
    }

    /** Reserves room for the body of a request, reads it, and releases the room when it has been dealt with. */
    <T> Future<T> read(RoutingContext context, Function<Buffer, Future<T>> handler) {
        return read(context, 1, handler);
    }

    /**
     * @param events maximum number that the handler has in flight at a time; no body has more than one for each two
     *     bytes
     */
    <T> Future<T> read(RoutingContext context, int events, Function<Buffer, Future<T>> handler) {
        int length = length(context.request());
        long room = length + (long) Math.min(events, length / 2 + 1) * Publisher.EVENT_OVERHEAD;
        context.request().pause();
        return reserve(arriving, room, context)
                .compose(reserved -> body(context).onFailure(missing -> arriving.release(room)))
                .compose(body -> reserve(budget, room, context)
                        .onComplete(reserved -> arriving.release(room))
                        .map(body))
                .compose(body ->
                        Future.succeededFuture(body).compose(handler).onComplete(result -> budget.release(room)));
    }

    private Future<Void> reserve(ByteBudget from, long room, RoutingContext context) {
        Promise<Void> reserved = Promise.promise();
        Runnable granted = reserved::complete;
        from.reserve(room, granted);
        if (!reserved.future().isComplete()) {
            long timer = context.vertx().setTimer(roomMillis, id -> {
                // The body is discarded if it still arrives.
                context.response().putHeader("Connection", "close");
                context.request().resume();
                from.cancel(room, granted);
                reserved.fail(new ProblemException(503, "the server is busy: try again later"));
            });
            // A timer that is left would keep the request in memory, and the body with it.
            reserved.future().onComplete(done -> context.vertx().cancelTimer(timer));
            stopReading(context, reserved.future());
        }
        return reserved.future();
    }

    /**
     * Stops reading from the socket until there is room. Vert.x would still read some hundred KiB of a paused request.
     *
     * <p>Vert.x itself stops reading when more requests have arrived behind this one, and resumes when it has handled
     * them. Then the socket is left alone: if reading were resumed here, Vert.x would not stop again, however much
     * arrived. Whether Vert.x has stopped is known only when it has handled what was just read, hence the check in
     * another turn.
     */
    private static void stopReading(RoutingContext context, Future<Void> room) {
        ChannelConfig socket = Channels.of(context.request().connection()).config();
        context.vertx().runOnContext(nothing -> {
            if (!room.isComplete() && socket.isAutoRead()) {
                socket.setAutoRead(false);
                room.onComplete(reserved -> socket.setAutoRead(true));
            }
        });
    }

    private int length(HttpServerRequest request) {
        String encoding = request.getHeader("Content-Encoding");
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            // It would be stored like this, and nobody could tell.
            throw new ProblemException(415, "the body is encoded as " + encoding + ": send it as it is");
        }
        String header = request.getHeader("Content-Length");
        if (header == null) {
            throw new ProblemException(411, "the header Content-Length is required");
        }
        long length = Long.parseLong(header);
        if (length > maxBytes) {
            throw new ProblemException(413, "a body can have at most " + maxBytes + " bytes here");
        }
        return (int) length;
    }

    /** Reads the body, which must arrive in time because it occupies room. */
    private Future<Buffer> body(RoutingContext context) {
        if (context.response().closed()) {
            return Future.failedFuture(ProblemException.badRequest("the connection has ended"));
        }
        Promise<Buffer> body = Promise.promise();
        long timer = context.vertx().setTimer(bodyMillis, id -> {
            if (!body.future().isComplete()) {
                // What comes of it later would be taken for the next request.
                context.response().putHeader("Connection", "close");
                context.addEndHandler(answered -> {
                    var unused = context.request().connection().close();
                });
                body.fail(new ProblemException(408, "the body did not arrive in time"));
            }
        });
        context.request().body().onComplete(done -> {
            context.vertx().cancelTimer(timer);
            if (done.succeeded()) {
                body.tryComplete(done.result());
            } else {
                body.tryFail(ProblemException.badRequest("the body ended early"));
            }
        });
        if ("100-continue".equalsIgnoreCase(context.request().getHeader("Expect"))) {
            var unused = context.response().writeContinue();
        }
        context.request().resume();
        return body.future();
    }
}
