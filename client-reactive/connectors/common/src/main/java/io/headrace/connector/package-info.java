/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Code shared by the Flink and Spark connectors: connection and authentication options, stream pattern matching, and a
 * client shared by a job's tasks within one JVM. Thread-safe. Does not depend on Flink or Spark.
 */
@NullMarked
package io.headrace.connector;

import org.jspecify.annotations.NullMarked;
