/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

/**
 * What a checkpoint has of a writer: a stream beside the usual one in which it may prepare transactions before the next checkpoint.
 *
 * @param stream {@code scope/stream}
 * @param writer the name under which it prepares them
 */
public record WrittenStream(String stream, String writer) {}
