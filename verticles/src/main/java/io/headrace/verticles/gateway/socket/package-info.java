/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * WebSocket sessions: authorization, request handlers and detection of silent peers. State is confined to the gateway
 * instance's event loop.
 */
@NullMarked
package io.headrace.verticles.gateway.socket;

import org.jspecify.annotations.NullMarked;
