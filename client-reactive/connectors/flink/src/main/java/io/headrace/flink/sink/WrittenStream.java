/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

/**
 * Checkpointed writer state: a non-default stream in which the writer may prepare transactions before the next
 * checkpoint.
 *
 * @param stream the stream name as {@code scope/stream}
 * @param writer the writer name that owns the transactions
 */
public record WrittenStream(String stream, String writer) {}
