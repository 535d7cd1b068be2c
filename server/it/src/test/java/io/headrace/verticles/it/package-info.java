/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Tests the HTTP and WebSocket API against an in-process server, using Java clients and, if installed, Chromium and
 * Node.js ({@link ExternalClientsIT}). {@code ConsoleIT} drives the console in Chromium.
 */
@NullMarked
package io.headrace.verticles.it;

import org.jspecify.annotations.NullMarked;
