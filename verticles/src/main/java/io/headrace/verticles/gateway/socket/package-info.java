/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * WebSocket sessions: authorization, request handlers and detection of silent peers. State is confined to the gateway
 * instance's event loop.
 *
 * <p>Each message is authorized, admitted and answered separately, but {@code SocketPublishHandler} starts the single
 * publishes of one socket read together, and responses that are ready together share a socket write.
 */
@NullMarked
package io.headrace.verticles.gateway.socket;

import org.jspecify.annotations.NullMarked;
