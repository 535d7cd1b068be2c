/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * JSON encodings of events, stream positions and WebSocket messages. Runs on the gateway's event loop and must not
 * access sockets. Only {@link ReadPositionFormat} calls the client, to resolve positions.
 */
@NullMarked
package io.headrace.verticles.gateway.data.format;

import org.jspecify.annotations.NullMarked;
