/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Internal implementation of {@link io.headrace.flink.HeadraceSink}.
 *
 * <p>{@link io.headrace.flink.sink.HeadraceSinkWriter} and {@link io.headrace.flink.sink.TransactionCommitter} run on task
 * threads. Acknowledgements arrive from the client's event loops through {@link io.headrace.flink.sink.MailboxWaiter}.
 */
@NullMarked
package io.headrace.flink.sink;

import org.jspecify.annotations.NullMarked;
