/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Publishes the events of remote peers through the reactive client. State is confined to the event loop of the bridge
 * or gateway instance that owns it.
 *
 * <ul>
 *   <li><b>Writers</b> are per stream, not per connection. A writer leaves its event number in every segment that it
 *       writes to, which is too costly for each {@code curl} request.
 *   <li><b>Producers</b> use the client's numbered writers, and the gateway caches recently used ones. A producer is
 *       owned by the connection that used it last.
 * </ul>
 */
@NullMarked
package io.headrace.bridge.publish;

import org.jspecify.annotations.NullMarked;
