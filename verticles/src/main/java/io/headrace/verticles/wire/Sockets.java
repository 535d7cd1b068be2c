/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelOutboundBuffer;
import io.vertx.core.Future;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;

/** Access to the Netty channel beneath a Vert.x socket. */
final class Sockets {
    private Sockets() {}

    /** Has a handler take ownership of the pooled buffers that a socket reads into. */
    static void onRead(NetSocket socket, Consumer<ByteBuf> handler) {
        // Not handler(Buffer): Vert.x would copy each of them to the heap.
        ((NetSocketInternal) socket).messageHandler(read -> handler.accept((ByteBuf) read));
    }

    /**
     * Writes bytes and takes ownership of them. They are released in every case, provided that the socket is open and
     * that no other write is under way: Vert.x forgets the buffers in its own queue when a connection dies.
     */
    static Future<Void> write(NetSocket socket, ByteBuf bytes) {
        // Not write(Buffer): a Vert.x buffer never releases what it wraps.
        return ((NetSocketInternal) socket).writeMessage(bytes);
    }

    /** Bytes of the current write that the operating system has taken so far. */
    static long progress(NetSocket socket) {
        ChannelOutboundBuffer writes = ((NetSocketInternal) socket)
                .channelHandlerContext()
                .channel()
                .unsafe()
                .outboundBuffer();
        return writes == null ? 0 : writes.currentProgress();
    }

    /** Closes at once, without waiting until the peer has taken what was written. */
    static void abort(NetSocket socket) {
        var unused = ((NetSocketInternal) socket).channelHandlerContext().close();
    }
}
