/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Pipelined connections to segment stores, one per node, event loop and purpose. Each connection is confined to the
 * loop that opened it. This layer is independent of streams and events, and does not retain sent data.
 */
@NullMarked
package io.headrace.client.internal.wire;

import org.jspecify.annotations.NullMarked;
