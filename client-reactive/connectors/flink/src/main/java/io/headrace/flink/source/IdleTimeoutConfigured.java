/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceEvent;

/** Sent by a starting subtask whose watermark strategy has an idle timeout, which the enumerator cannot see. */
record IdleTimeoutConfigured() implements SourceEvent {}
