/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The demo, which writes a public data set to a server over real sockets, reads it back and verifies every event. It is
 * an ordinary application of the reactive client, runs on the caller's thread, and must access server data only through
 * that client.
 */
@NullMarked
package io.headrace.server.demo;

import org.jspecify.annotations.NullMarked;
