/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.net.TurnLimiter;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFutureListener;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;

/**
 * Charges every HTTP request to its owner: the memory of its early body, and a turn before its handler
 * runs. Health probes need neither. Confined to the event loop of one gateway instance.
 */
public final class RequestAdmission {

    private static final String TURN = RequestAdmission.class.getName();

    /** The part of a body that can arrive before a handler has reserved capacity for it: one socket read. */
    private static final int EARLY_BODY_BYTES = 64 << 10;

    private static final int DATA_TURNS = 64;
    private static final long DATA_STALL_MILLIS = 500;

    // Listings and reports can visit thousands of segments or names.
    private static final int METADATA_TURNS = 32;
    private static final long METADATA_STALL_MILLIS = 2_000;

    private final MemoryLimiter input;
    private final TurnLimiter dataTurns;
    private final TurnLimiter metadataTurns;

    RequestAdmission(Vertx vertx, MemoryLimiter input) {
        this.input = input;
        this.dataTurns = new TurnLimiter(vertx, DATA_TURNS, DATA_STALL_MILLIS);
        this.metadataTurns = new TurnLimiter(vertx, METADATA_TURNS, METADATA_STALL_MILLIS);
    }

    /** Returns the node's limiter for requests and WebSocket messages that have been received but not handled. */
    public MemoryLimiter input() {
        return input;
    }

    /** Returns the turns of requests for events and table entries, or those of all other requests. */
    public TurnLimiter turns(boolean isData) {
        return isData ? dataTurns : metadataTurns;
    }

    /** Charges a request whose principal is known. Returns false after rejecting it. */
    boolean admit(RoutingContext context) {
        HttpServerRequest request = context.request();
        Channel connection = Channels.of(request.connection());
        BudgetOwner owner = HttpAuthHandler.ownerOf(context);
        ConnectionOwner.set(connection, owner);

        try {
            long bytes = earlyBodyBytes(request);
            if (bytes > 0) {
                releaseAtEnd(context, connection, input.reserve(owner, bytes));
            }

            return true;
        } catch (ProblemException e) {
            HttpResponses.problem(request, e.status(), String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** An upgraded request never ends, but its connection does. */
    private static void releaseAtEnd(RoutingContext context, Channel connection, MemoryLimiter.Reservation memory) {
        ChannelFutureListener release = closed -> memory.release();
        var unused = connection.closeFuture().addListener(release);
        context.addEndHandler(ended -> {
            var unusedFuture = connection.closeFuture().removeListener(release);
            memory.release();
        });
    }

    private static boolean isProbe(String path) {
        return path.startsWith("/health") || path.startsWith("/v1/health");
    }

    private static long earlyBodyBytes(HttpServerRequest request) {
        String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        if (length == null) {
            return request.headers().contains(HttpHeaders.TRANSFER_ENCODING) ? EARLY_BODY_BYTES : 0;
        }
        return Math.min(EARLY_BODY_BYTES, Long.parseLong(length));
    }

    /** Passes a request to its handler in its owner's turn, which ends when the response starts. */
    void awaitTurn(RoutingContext context, boolean isData) {
        if (isProbe(context.normalizedPath()) || context.get(TURN) != null) {
            context.next();
            return;
        }
        Future<Runnable> turn =
                turns(isData).acquire(Channels.of(context.request().connection()));
        continueAfter(context, turn.andThen(begun -> {
            context.put(TURN, begun.result());
            if (isAbandoned(context)) {
                endTurn(context);
            } else {
                context.addHeadersEndHandler(nothing -> endTurn(context));
            }
        }));
    }

    /** Ends the turn of a request that continues under another budget. */
    public static void endTurn(RoutingContext context) {
        Runnable end = context.get(TURN);
        if (end != null) {
            end.run();
        }
    }

    /** Returns whether a request has timed out or its client has disconnected. */
    public static boolean isAbandoned(RoutingContext context) {
        return context.response().ended()
                || context.response().closed()
                || !Channels.of(context.request().connection()).isOpen();
    }

    /** Passes a request to the next handler after a wait, during which its body stays in the socket. */
    static void continueAfter(RoutingContext context, Future<?> wait) {
        runAfter(context, wait, context::next);
    }

    /** Charges the early body of a request to its address while its credentials are verified, or rejects the request. */
    void awaitLogin(RoutingContext context, Future<?> login, Runnable next) {
        long bytes = earlyBodyBytes(context.request());
        try {
            if (bytes > 0) {
                MemoryLimiter.Reservation memory = input.reserve(HttpAuthHandler.ownerOf(context), bytes);
                login.onComplete(done -> memory.release());
            }
        } catch (ProblemException e) {
            HttpResponses.problem(context.request(), e.status(), String.valueOf(e.getMessage()));
            return;
        }
        runAfter(context, login, next);
    }

    private static void runAfter(RoutingContext context, Future<?> wait, Runnable next) {
        if (wait.isComplete()) {
            next.run();
            return;
        }
        HttpServerRequest request = context.request();
        if (!request.isEnded()) {
            request.pause();
        }
        if (earlyBodyBytes(request) == EARLY_BODY_BYTES) {
            stopReading(context, wait);
        }
        wait.onComplete(done -> {
            if (!request.isEnded()) {
                request.resume();
            }
            if (!isAbandoned(context)) {
                next.run();
            }
        });
    }

    /**
     * Disables socket reads until capacity is available. Vert.x would otherwise read several hundred KiB of a paused
     * request.
     *
     * <p>Vert.x disables reads itself while pipelined requests are queued, and resumes after handling them. In that
     * case the socket is left alone: if reads were re-enabled here, Vert.x would never disable them again. The check
     * runs in a later task because Vert.x decides only after processing the data just read.
     */
    public static void stopReading(RoutingContext context, Future<?> reservation) {
        ChannelConfig socket = Channels.of(context.request().connection()).config();
        context.vertx().runOnContext(nothing -> {
            if (!reservation.isComplete() && socket.isAutoRead()) {
                socket.setAutoRead(false);
                reservation.onComplete(reserved -> socket.setAutoRead(true));
            }
        });
    }
}
