/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The client's event loops and the base class for subscriptions that run on them. Every stateful object in this module
 * is confined to one {@link io.headrace.client.internal.loop.ClientLoop}. Code running on a loop must never block.
 *
 * <p>On the application's Vert.x instance, a loop is a private context that may share its thread with a verticle. The
 * client's state machines run on that context, and subscribers are signalled on their own
 * ({@link io.headrace.client.internal.loop.SubscriberContext}). If both have the same thread, a signal is a direct call
 * that only switches the current context. Every source in the public API must therefore be a
 * {@link io.headrace.client.internal.loop.LoopSubscription} or come from a {@code ClientLoop} factory method. Operators
 * that buffer items, such as {@code flattenAsFlowable}, must not follow it, because they emit on the requesting thread.
 */
@NullMarked
package io.headrace.client.internal.loop;

import org.jspecify.annotations.NullMarked;
