/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Implements the endpoints of {@code io.headrace.client.spi.mirror} for running servers. Appends are conditional on the
 * segment length, so they can be repeated safely. Confined to the mirror's event loop.
 */
@NullMarked
package io.headrace.client.internal.mirror;

import org.jspecify.annotations.NullMarked;
