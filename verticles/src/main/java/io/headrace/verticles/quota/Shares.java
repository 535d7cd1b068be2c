/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.security.Access;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tracks quota usage per principal on one listener. Thread-safe. */
public final class Shares {
    private static final AttributeKey<Share> SHARE = AttributeKey.valueOf(Shares.class, "share");
    private static final long PAUSE_MICROS = 20_000;

    /**
     * A registered connection, counted until {@link Share#disconnected} is called.
     *
     * @param isAllowed false if the principal has exceeded its connection quota
     */
    public record Connected(Share share, boolean isAllowed) {}

    private final Access access;
    private final Map<String, Share> byPrincipal = new ConcurrentHashMap<>();
    private final AtomicBoolean isRefilling = new AtomicBoolean();
    private volatile long refilled = System.nanoTime();

    public Shares(Access access) {
        this.access = access;
    }

    /**
     * Registers a connection.
     *
     * @param principal the ID from {@link io.headrace.security.Principal#id}
     */
    public Connected connect(String principal) {
        boolean[] isAllowed = {true};
        // Update atomically, so that the entry is not concurrently removed as idle.
        Share share = byPrincipal.compute(principal, (id, known) -> {
            Share found = known == null ? new Share(id, () -> access.quotaOf(id)) : known;
            isAllowed[0] = found.connected();
            return found;
        });
        return new Connected(share, isAllowed[0]);
    }

    /**
     * Charges an HTTP connection and all its subsequent traffic to the first principal that uses it.
     *
     * @return the rejection reason, or an empty string if the connection is admitted
     */
    public String admit(Channel connection, String principal) {
        if (connection.attr(SHARE).get() != null) {
            return "";
        }
        Connected connected = connect(principal);
        Share share = connected.share;
        if (!connected.isAllowed) {
            share.disconnected();
            return share.tooManyConnections();
        }
        connection.attr(SHARE).set(share);
        connection.pipeline().addFirst(new Counter(share));
        connection.closeFuture().addListener(closed -> share.disconnected());
        return "";
    }

    private static final class Counter extends ChannelDuplexHandler {
        private final Share share;

        Counter(Share share) {
            this.share = share;
        }

        @Override
        public void channelRead(ChannelHandlerContext here, Object received) {
            if (received instanceof ByteBuf bytes) {
                share.countIn(bytes.readableBytes());
            }
            here.fireChannelRead(received);
        }

        @Override
        public void write(ChannelHandlerContext here, Object sent, ChannelPromise written) {
            if (sent instanceof ByteBuf bytes) {
                share.countOut(bytes.readableBytes());
            }
            var unused = here.write(sent, written);
        }
    }

    /**
     * Returns a future that completes when the quota allows reading from an {@linkplain #admit admitted} connection.
     */
    public static Future<Void> awaitIn(Channel connection) {
        Share share = connection.attr(SHARE).get();
        if (share == null) {
            return Future.succeededFuture();
        }
        Promise<Void> permit = Promise.promise();
        var unused = share.in(0, permit::complete);
        return permit.future();
    }

    /** Returns a future that completes when the quota allows writing to an {@linkplain #admit admitted} connection. */
    public static Future<Void> awaitOut(Channel connection) {
        Share share = connection.attr(SHARE).get();
        if (share == null) {
            return Future.succeededFuture();
        }
        Promise<Void> permit = Promise.promise();
        var unused = share.out(permit::complete);
        return permit.future();
    }

    /** Refills the token buckets and grants the permits that are due. Should be called several times per second. */
    public void refill() {
        if (isRefilling.compareAndSet(false, true)) {
            long now = System.nanoTime();
            long micros = TimeUnit.NANOSECONDS.toMicros(now - refilled);
            if (micros >= PAUSE_MICROS) {
                refilled = now;
                byPrincipal.forEach((principal, share) -> {
                    share.refill(micros);
                    if (share.isIdle()) {
                        byPrincipal.computeIfPresent(principal, (id, present) -> present.isIdle() ? null : present);
                    }
                });
            }
            isRefilling.set(false);
        }
    }
}
