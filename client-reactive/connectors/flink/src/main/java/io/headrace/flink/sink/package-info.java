/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * How a sink writes: {@link io.headrace.flink.HeadraceSink} is what programs see of it.
 *
 * <p>{@link io.headrace.flink.sink.EventsWriter} and {@link io.headrace.flink.sink.TransactionCommitter} run in the threads of
 * tasks. The client's event loops tell them what has become durable, by way of {@link io.headrace.flink.sink.TaskThread}.
 */
@NullMarked
package io.headrace.flink.sink;

import org.jspecify.annotations.NullMarked;
