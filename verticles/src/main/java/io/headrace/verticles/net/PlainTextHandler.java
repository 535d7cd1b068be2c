/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;

/**
 * Handles plaintext connections to a TLS port. Implementations must be thread-safe; they are called on each
 * connection's event loop.
 */
@FunctionalInterface
public interface PlainTextHandler {
    /**
     * Takes ownership of a connection, and either adds handlers or closes it.
     *
     * @param channel the channel, with no inbound handlers
     * @param initialBytes the bytes received so far; must not be consumed, because they are passed to the added handlers
     */
    void accept(Channel channel, ByteBuf initialBytes);
}
