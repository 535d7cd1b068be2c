/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Sent by the enumerator once a subtask has received its initial assignment, which may be empty.
 *
 * @param buffersEvents see {@link HandoverPolicy}
 */
record InitialAssignmentComplete(boolean buffersEvents) implements SourceEvent {}
