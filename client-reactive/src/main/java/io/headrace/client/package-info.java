/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The reactive client: an RxJava API for event streams, built on the same two protocols as the Pravega client.
 *
 * <p>A {@link io.headrace.client.HeadraceClient} runs on a small number of event loops and no other threads. Every
 * object it creates is bound to one of these loops. All methods may be called from any thread. Operations are lazy and
 * start on subscription. Results are delivered on an event loop, so subscribers must not block; use {@code observeOn} to
 * move blocking work to another scheduler. A client from {@link io.headrace.client.HeadraceClient#create} uses the
 * application's event loops, and delivers results on the subscriber's Vert.x context.
 *
 * <p>Failures are signalled as {@link io.headrace.client.HeadraceException}s, which indicate whether the operation is
 * retryable.
 */
@NullMarked
package io.headrace.client;

import org.jspecify.annotations.NullMarked;
