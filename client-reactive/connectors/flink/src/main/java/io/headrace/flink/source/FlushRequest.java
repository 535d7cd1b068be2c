/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Sent by a subtask that cannot become idle, because an operator may still buffer its last events. The enumerator answers with
 * {@link WatermarkHold}s that follow the other segments until the next checkpoint.
 */
record FlushRequest() implements SourceEvent {}
