/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Streams as sources and sinks of jobs in Flink: what programs use. Runs wherever Flink calls it; see the packages below. */
@NullMarked
package io.headrace.flink;

import org.jspecify.annotations.NullMarked;
