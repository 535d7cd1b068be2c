/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceEvent;

/** A subtask is about to end, perhaps because the job is stopped with a savepoint. What is sent to it from now on would fail the job. */
record SubtaskEnding() implements SourceEvent {
    private static final long serialVersionUID = 1L;
}
