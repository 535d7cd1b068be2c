/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Adapters for the Vert.x internals and SPIs that this module needs. These APIs can change in any Vert.x release, so
 * review this package on each upgrade.
 *
 * <p>Vert.x calls the transport on the thread that opens a server or connection.
 */
@NullMarked
package io.headrace.server.vertx;

import org.jspecify.annotations.NullMarked;
