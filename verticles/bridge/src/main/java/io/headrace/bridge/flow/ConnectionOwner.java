/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Records whom a connection currently serves. A proxy sends the requests of many users over one connection, so a
 * reservation must keep the share that it was taken from. Except for {@link #of}, must be called on the connection's
 * event loop.
 */
public final class ConnectionOwner {

    private static final AttributeKey<BudgetOwner> OWNER = AttributeKey.valueOf(ConnectionOwner.class, "owner");

    private static final AttributeKey<String> AWAITED = AttributeKey.valueOf(ConnectionOwner.class, "awaited");

    /** The owner of work without a connection: that of event bus peers, and that which several peers share. */
    public static final BudgetOwner NODE = BudgetOwner.ofAccount("node");

    private ConnectionOwner() {}

    /** Charges the later reservations of a connection to an owner. */
    public static void set(Channel connection, BudgetOwner owner) {
        connection.attr(OWNER).set(owner);
    }

    /** Returns the owner that was last set, or else the connection's address, or the node if there is no connection. */
    public static BudgetOwner of(@Nullable Channel connection) {
        if (connection == null) {
            return NODE;
        }
        BudgetOwner owner = connection.attr(OWNER).get();
        if (owner != null) {
            return owner;
        }
        return BudgetOwner.ofAddress(
                connection.remoteAddress() instanceof InetSocketAddress peer
                        ? peer.getAddress().getHostAddress()
                        : "");
    }

    /**
     * Waits for capacity for as long as a connection is open, so that reconnecting peers cannot grow the queue.
     *
     * @param share a share of a budget that is confined to the connection's event loop
     * @param resource names the budget and its limit for {@link #describeWait}
     * @return true once the bytes are reserved, or false if the connection has closed first
     */
    public static Future<Boolean> reserve(@Nullable Channel connection, ByteBudget share, long bytes, String resource) {
        Promise<Boolean> reserved = Promise.promise();
        Runnable granted = () -> reserved.complete(true);
        share.reserve(bytes, granted);
        if (connection != null && !reserved.future().isComplete()) {
            ChannelFutureListener withdrawal = closed -> {
                if (share.cancel(bytes, granted)) {
                    reserved.complete(false);
                }
            };
            var unused = connection.closeFuture().addListener(withdrawal);
            connection.attr(AWAITED).set(resource);
            reserved.future().onComplete(done -> {
                connection.attr(AWAITED).compareAndSet(resource, null);
                var unusedFuture = connection.closeFuture().removeListener(withdrawal);
            });
        }
        return reserved.future();
    }

    /** Returns the limit that a connection's request is waiting for and the remedy, or an empty string. */
    public static String describeWait(Channel connection) {
        String resource = connection.attr(AWAITED).get();
        return resource == null
                ? ""
                : of(connection) + " has used its share of " + resource
                        + "; retry when its earlier requests have completed";
    }
}
