/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The messages that WebSocket and event bus peers exchange, and their encodings. Runs on the caller's thread and must
 * not access sockets.
 */
@NullMarked
package io.headrace.bridge.protocol;

import org.jspecify.annotations.NullMarked;
