/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import io.vertx.core.http.WebSocketFrame;
import io.vertx.core.http.WebSocketFrameType;
import io.vertx.core.http.impl.websocket.WebSocketFrameImpl;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;

/** Exposes components of a Vert.x instance that have no public accessor. Thread-safe. */
public final class VertxInternals {
    private VertxInternals() {}

    /** Returns the event loop that runs a context. */
    public static EventLoop eventLoop(Context context) {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /**
     * Runs a task on a context once its event loop has served its sockets. Netty runs a task that another task has added before
     * it polls them, but not one that was scheduled.
     */
    public static void runAfterPoll(Context context, Runnable task) {
        var unused = eventLoop(context).schedule(() -> context.runOnContext(v -> task.run()), 0, TimeUnit.MILLISECONDS);
    }

    /** Creates a final text frame from UTF-8 that needs no release. The public API would encode a string for each socket. */
    public static WebSocketFrame textFrame(ByteBuf utf8) {
        return new WebSocketFrameImpl(WebSocketFrameType.TEXT, utf8, true);
    }

    /** Returns a buffer that shares an array, which {@link Buffer#buffer(byte[])} would copy. */
    public static Buffer wrap(byte[] bytes) {
        return BufferInternal.buffer(Unpooled.wrappedBuffer(bytes));
    }

    /** Returns the server that accepts event bus connections on a clustered instance. */
    public static NetServer eventBusServer(Vertx vertx) {
        return readEventBusField(vertx, "server", NetServer.class);
    }

    /** Returns the client that opens event bus connections from a clustered instance. */
    public static NetClient eventBusClient(Vertx vertx) {
        return readEventBusField(vertx, "client", NetClient.class);
    }

    private static <T> T readEventBusField(Vertx vertx, String name, Class<T> type) {
        try {
            Field field = ClusteredEventBus.class.getDeclaredField(name);
            field.setAccessible(true);
            return type.cast(field.get(vertx.eventBus()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("unsupported Vert.x version: cannot access ClusteredEventBus." + name, e);
        }
    }
}
