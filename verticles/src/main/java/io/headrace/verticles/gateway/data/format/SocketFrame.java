/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data.format;

import io.headrace.verticles.vertx.VertxInternals;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;

/** An encoded WebSocket message. */
public sealed interface SocketFrame {
    /** Returns the length, in characters for text and in bytes for binary messages. */
    int length();

    /** Sends this message. The future completes when the socket write succeeds or fails. */
    Future<Void> sendTo(ServerWebSocket socket);

    /** A message of the JSON protocol. */
    record Text(String text) implements SocketFrame {
        @Override
        public int length() {
            return text.length();
        }

        @Override
        public Future<Void> sendTo(ServerWebSocket socket) {
            return socket.writeTextMessage(text);
        }
    }

    /** A message of the JSON protocol that is already in UTF-8. */
    record Utf8(ByteBuf bytes, int length) implements SocketFrame {
        @Override
        public Future<Void> sendTo(ServerWebSocket socket) {
            return socket.writeFrame(VertxInternals.textFrame(bytes));
        }
    }

    /** A message of the binary protocol. */
    record Binary(Buffer bytes) implements SocketFrame {
        @Override
        public int length() {
            return bytes.length();
        }

        @Override
        public Future<Void> sendTo(ServerWebSocket socket) {
            return socket.writeBinaryMessage(bytes);
        }
    }
}
