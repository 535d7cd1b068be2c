/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.security.AccessService;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tracks quota usage per principal on one listener. Thread-safe. */
public final class QuotaManager {
    private static final AttributeKey<PrincipalUsage> USAGE = AttributeKey.valueOf(QuotaManager.class, "share");
    private static final long MIN_REFILL_INTERVAL_MICROS = 20_000;

    /**
     * A registered connection, counted until {@link PrincipalUsage#removeConnection} is called.
     *
     * @param isAllowed false if the principal has exceeded its connection quota
     */
    public record Admission(PrincipalUsage usage, boolean isAllowed) {}

    private final AccessService access;
    private final Map<String, PrincipalUsage> byPrincipal = new ConcurrentHashMap<>();
    private final AtomicBoolean isRefilling = new AtomicBoolean();
    private volatile long lastRefillNanos = System.nanoTime();

    public QuotaManager(AccessService access) {
        this.access = access;
    }

    /**
     * Registers a connection.
     *
     * @param principal the ID from {@link io.headrace.security.Principal#id}
     */
    public Admission connect(String principal) {
        boolean[] isAllowed = {true};
        // Update atomically, so that the entry is not concurrently removed as idle.
        PrincipalUsage usage = byPrincipal.compute(principal, (id, existing) -> {
            PrincipalUsage entry = existing == null ? new PrincipalUsage(id, () -> access.quotaOf(id)) : existing;
            isAllowed[0] = entry.addConnection();
            return entry;
        });
        return new Admission(usage, isAllowed[0]);
    }

    /**
     * Charges an HTTP connection and all its subsequent traffic to the first principal that uses it.
     *
     * @return the rejection reason, or an empty string if the connection is admitted
     */
    public String admit(Channel connection, String principal) {
        if (connection.attr(USAGE).get() != null) {
            return "";
        }
        Admission admission = connect(principal);
        PrincipalUsage usage = admission.usage;
        if (!admission.isAllowed) {
            usage.removeConnection();
            return usage.connectionLimitMessage();
        }
        connection.attr(USAGE).set(usage);
        connection.pipeline().addFirst(new TrafficCounter(usage));
        connection.closeFuture().addListener(closed -> usage.removeConnection());
        return "";
    }

    private static final class TrafficCounter extends ChannelDuplexHandler {
        private final PrincipalUsage usage;

        TrafficCounter(PrincipalUsage usage) {
            this.usage = usage;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object received) {
            if (received instanceof ByteBuf bytes) {
                usage.recordInbound(bytes.readableBytes());
            }
            ctx.fireChannelRead(received);
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object sent, ChannelPromise written) {
            if (sent instanceof ByteBuf bytes) {
                usage.recordOutbound(bytes.readableBytes());
            }
            var unused = ctx.write(sent, written);
        }
    }

    /**
     * Returns a future that completes when the quota allows reading from an {@linkplain #admit admitted} connection.
     */
    public static Future<Void> awaitInbound(Channel connection) {
        PrincipalUsage usage = connection.attr(USAGE).get();
        if (usage == null || !usage.isLimited()) {
            return Future.succeededFuture();
        }
        Promise<Void> permit = Promise.promise();
        var unused = usage.acquireInbound(0, completer(connection, permit));
        return permit.future();
    }

    /** Returns a future that completes when the quota allows writing to an {@linkplain #admit admitted} connection. */
    public static Future<Void> awaitOutbound(Channel connection) {
        PrincipalUsage usage = connection.attr(USAGE).get();
        if (usage == null || !usage.isLimited()) {
            return Future.succeededFuture();
        }
        Promise<Void> permit = Promise.promise();
        var unused = usage.acquireOutbound(completer(connection, permit));
        return permit.future();
    }

    /**
     * Charges bytes that the server read for an {@linkplain #admit admitted} connection but did not send, such as the
     * events that a filter skipped, to the outbound quota.
     */
    public static void recordScanned(Channel connection, long bytes) {
        PrincipalUsage usage = connection.attr(USAGE).get();
        if (usage != null) {
            usage.recordOutbound(bytes);
        }
    }

    /** Any event loop may grant a permit, but the caller must continue on its own. */
    private static Runnable completer(Channel connection, Promise<Void> permit) {
        Context caller = Vertx.currentContext();
        return () -> {
            if (connection.eventLoop().inEventLoop()) {
                permit.complete();
            } else if (caller == null) {
                connection.eventLoop().execute(permit::complete);
            } else {
                caller.runOnContext(nothing -> permit.complete());
            }
        };
    }

    /** Refills the token buckets and grants the permits that are due. Should be called several times per second. */
    public void refill() {
        if (isRefilling.compareAndSet(false, true)) {
            long now = System.nanoTime();
            long micros = TimeUnit.NANOSECONDS.toMicros(now - lastRefillNanos);
            if (micros >= MIN_REFILL_INTERVAL_MICROS) {
                lastRefillNanos = now;
                byPrincipal.forEach((principal, usage) -> {
                    usage.refill(micros);
                    if (usage.isIdle()) {
                        byPrincipal.computeIfPresent(principal, (id, current) -> current.isIdle() ? null : current);
                    }
                });
            }
            isRefilling.set(false);
        }
    }
}
