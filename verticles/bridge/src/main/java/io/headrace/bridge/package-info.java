/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The event bus bridge, which needs only the reactive client. {@link BridgeVerticle} is the only API for applications.
 * The subpackages serve remote peers independently of the transport, and the gateway uses them too. Each bridge has
 * its own publishers and workers, confined to its event loop. {@link io.headrace.bridge.member} describes their pools.
 */
@NullMarked
package io.headrace.bridge;

import org.jspecify.annotations.NullMarked;
