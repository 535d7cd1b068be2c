/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Revisioned streams, which have one segment and support conditional writes, and the shared state built on them. Each
 * object is confined to one event loop, returns futures and never blocks. Writes use exactly the condition specified by
 * the caller. {@code ConditionalEventWriter} offers the same conditional append for ordinary event streams.
 */
@NullMarked
package io.headrace.client.internal.revision;

import org.jspecify.annotations.NullMarked;
