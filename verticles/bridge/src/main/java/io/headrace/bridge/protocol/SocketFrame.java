/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

import io.netty.buffer.ByteBuf;
import io.vertx.core.buffer.Buffer;

/** An encoded WebSocket message. */
public sealed interface SocketFrame {
    /** Returns the length, in characters for text and in bytes for binary messages. */
    int length();

    /** A message of the JSON protocol. */
    record Text(String text) implements SocketFrame {
        @Override
        public int length() {
            return text.length();
        }
    }

    /** A message of the JSON protocol that is already in UTF-8. */
    record Utf8(ByteBuf bytes, int length) implements SocketFrame {}

    /** A message of the binary protocol. */
    record Binary(Buffer bytes) implements SocketFrame {
        @Override
        public int length() {
            return bytes.length();
        }
    }
}
