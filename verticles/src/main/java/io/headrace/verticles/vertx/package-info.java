/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Adapters for the Vert.x internals and SPIs that this module needs. These APIs can change in any Vert.x release, so
 * review this package on each upgrade.
 *
 * <p>Operations on a connection run on that connection's event loop.
 */
@NullMarked
package io.headrace.verticles.vertx;

import org.jspecify.annotations.NullMarked;
