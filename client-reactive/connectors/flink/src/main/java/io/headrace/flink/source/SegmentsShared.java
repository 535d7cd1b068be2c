/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceEvent;

/** From the enumerator to a subtask that has started: it has got the segments that it begins with, perhaps none. */
record SegmentsShared() implements SourceEvent {}
