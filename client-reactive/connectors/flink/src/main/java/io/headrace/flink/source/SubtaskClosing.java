/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Sent by a subtask that is closing, or is about to because of a stop-with-savepoint. An event that arrives after the subtask
 * has finished would fail the job.
 */
record SubtaskClosing() implements SourceEvent {
    private static final long serialVersionUID = 1L;
}
