/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Implements the mirror's endpoints for running servers. Appends are conditional on the segment length, so they can be
 * repeated safely. This package uses the client's internals, so both artifacts must have the same version. Confined to
 * the event loop of a {@link MirrorLoop}.
 */
@NullMarked
package io.headrace.mirror.remote;

import org.jspecify.annotations.NullMarked;
