/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The client's event loops and the base class for subscriptions that run on them. Every stateful object in this module
 * is confined to one {@link io.headrace.client.internal.loop.ClientLoop}. Code running on a loop must never block.
 */
@NullMarked
package io.headrace.client.internal.loop;

import org.jspecify.annotations.NullMarked;
