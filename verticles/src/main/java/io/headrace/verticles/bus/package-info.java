/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Transports commands and replies between nodes over the event bus. Messages can be sent and delivered on any event
 * loop; they are immutable, have a versioned format, and may be lost. Code in this package must not block, and must not
 * resend a command that may have been executed unless the partition kind allows it. The failure detector and the
 * ownership notifications each run in a verticle.
 *
 * <p>A command that was definitely not executed ({@code ReplyTo.notExecuted}: the node does not own the partition) is
 * forwarded to the next owner, so a handover only adds latency. If the outcome is unknown, a command for a
 * {@code streams} partition is retried a few times, and each retry joins the operation that the first attempt started.
 * Other commands fail, because workflows number and retry their own calls, and clients retry their requests.
 *
 * <p>{@link io.headrace.verticles.bus.WorkerBus} connects the workers of reader groups with their pools, which are not partitions.
 */
@NullMarked
package io.headrace.verticles.bus;

import org.jspecify.annotations.NullMarked;
