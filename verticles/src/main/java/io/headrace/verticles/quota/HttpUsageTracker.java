/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AttributeKey;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Charges an HTTP/1 connection to the owner of its current request or WebSocket. The sizes of a request and its response come
 * from Vert.x, because the bytes on a shared socket cannot be attributed exactly. Thread-safe.
 */
final class HttpUsageTracker {
    private static final AttributeKey<HttpUsageTracker> KEY = AttributeKey.valueOf(HttpUsageTracker.class, "tracker");

    private final Channel channel;
    private final Set<Permit> waiting = new HashSet<>();

    /** The current owner. Between requests it is the last one, who pays for reads that were still running. */
    private volatile @Nullable OwnerUsage usage;

    /** Null between requests, and for a WebSocket. */
    private volatile @Nullable HttpServerRequest request;

    private boolean isCounted;
    private long chargedIn;
    private long chargedOut;

    private HttpUsageTracker(Channel channel) {
        this.channel = channel;
    }

    static @Nullable HttpUsageTracker find(Channel channel) {
        return channel.attr(KEY).get();
    }

    /** Must be called on the channel's event loop. */
    static HttpUsageTracker of(Channel channel) {
        HttpUsageTracker existing = find(channel);
        if (existing != null) {
            return existing;
        }
        HttpUsageTracker tracker = new HttpUsageTracker(channel);
        channel.attr(KEY).set(tracker);
        channel.closeFuture().addListener(closed -> tracker.release());
        return tracker;
    }

    @Nullable
    OwnerUsage usage() {
        return usage;
    }

    /** Takes over a counted connection, and releases that of the previous owner. */
    synchronized void assign(OwnerUsage next) {
        disconnect();
        usage = next;
        isCounted = true;
        if (!channel.isOpen()) {
            disconnect();
        }
    }

    /** Like {@link #assign(OwnerUsage)}, until the response ends. */
    synchronized void assign(OwnerUsage next, RoutingContext context) {
        assign(next);
        HttpServerRequest started = context.request();
        request = started;
        chargedIn = 0;
        chargedOut = 0;
        long headBytes = started.uri().length();
        for (Map.Entry<String, String> header : started.headers()) {
            headBytes += header.getKey().length() + header.getValue().length();
        }
        next.recordInbound(headBytes);
        context.addEndHandler(ended -> {
            if (started.equals(request)
                    && started.response().getStatusCode() != HttpResponseStatus.SWITCHING_PROTOCOLS.code()) {
                release();
            }
        });
    }

    /** Counts the bytes on the socket from now on. */
    synchronized void onUpgraded() {
        request = null;
        if (!isCounted) {
            // The upgrade had no credentials, and an earlier request may have come from someone else.
            usage = null;
        }
        channel.pipeline().addFirst(new TrafficCounter());
    }

    /** Ends the current request or WebSocket. Its waiters continue, so that they notice the end and free their resources. */
    synchronized void release() {
        chargeRequest();
        request = null;
        disconnect();
        for (Permit permit : List.copyOf(waiting)) {
            permit.cancel();
            permit.grant();
        }
    }

    private void disconnect() {
        OwnerUsage current = usage;
        if (isCounted && current != null) {
            isCounted = false;
            current.removeConnection();
        }
    }

    /** Charges what the request has transferred since the last call. */
    private void chargeRequest() {
        HttpServerRequest running = request;
        OwnerUsage current = usage;
        if (running != null && current != null && channel.eventLoop().inEventLoop()) {
            long read = Math.max(chargedIn, running.bytesRead());
            long written = running.response().bytesWritten();
            current.recordInbound(read - chargedIn);
            current.recordOutbound(written - chargedOut);
            chargedIn = read;
            chargedOut = written;
        }
    }

    /** @param bodyBytes the length of a request body to charge in advance, or 0 */
    synchronized Future<Void> await(Function<OwnerUsage, RateLimiter.Share> direction, long bodyBytes) {
        chargeRequest();
        OwnerUsage current = usage;
        if (current == null || !isCounted || !direction.apply(current).isLimited()) {
            return Future.succeededFuture();
        }
        Context caller = Vertx.currentContext();
        Promise<Void> promise = Promise.promise();
        Consumer<Permit> listener = granted -> onGranted(granted, caller, promise);
        Permit permit = bodyBytes > chargedIn
                ? current.acquireInbound(bodyBytes - chargedIn, listener)
                : direction.apply(current).acquire(0, listener);
        chargedIn = Math.max(chargedIn, bodyBytes);
        if (permit.isGranted()) {
            return Future.succeededFuture();
        }
        waiting.add(permit);
        return promise.future();
    }

    /** Any event loop may grant a permit, but the caller must continue on its own. */
    private synchronized void onGranted(Permit permit, @Nullable Context caller, Promise<Void> promise) {
        if (!waiting.remove(permit)) {
            return;
        }
        if (caller == null) {
            channel.eventLoop().execute(promise::complete);
        } else {
            caller.runOnContext(nothing -> promise.complete());
        }
    }

    synchronized String describeDelay() {
        OwnerUsage current = usage;
        return current == null || waiting.isEmpty() ? "" : current.describeDelay();
    }

    private final class TrafficCounter extends ChannelDuplexHandler {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object received) {
            OwnerUsage current = usage;
            if (current != null && received instanceof ByteBuf bytes) {
                current.recordInbound(bytes.readableBytes());
            }
            ctx.fireChannelRead(received);
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object sent, ChannelPromise written) {
            OwnerUsage current = usage;
            if (current != null && sent instanceof ByteBuf bytes) {
                current.recordOutbound(bytes.readableBytes());
            }
            var unused = ctx.write(sent, written);
        }
    }
}
