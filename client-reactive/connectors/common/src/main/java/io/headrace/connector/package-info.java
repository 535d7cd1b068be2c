/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * What the connectors for Flink and Spark share: how a job says where the server is and who it acts for, which streams a pattern
 * means, and one client for all parts of a job that run in the same JVM. Called by any thread. Knows neither Flink nor Spark.
 */
@NullMarked
package io.headrace.connector;

import org.jspecify.annotations.NullMarked;
