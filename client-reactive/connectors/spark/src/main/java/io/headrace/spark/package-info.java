/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The {@code headrace} data source for Spark.
 *
 * <p>Reads are planned on the driver: {@link io.headrace.spark.StreamScan} creates a
 * {@link io.headrace.spark.SegmentBatch} for a batch query or a {@link io.headrace.spark.HeadraceMicroBatchStream} for a streaming
 * query. Executors run one {@link io.headrace.spark.RangeReader} per segment range. A micro-batch stops at the end of a
 * segment, and the successors start in the next batch. Tasks in a batch therefore never share a routing key, which
 * preserves per-key order.
 *
 * <p>Each write task uses its own transaction ({@link io.headrace.spark.RowWriter}). The driver commits a batch's
 * transactions together under the batch ID ({@link io.headrace.spark.SparkWriteCommitter}).
 *
 * <p>Spark calls this package on threads that may block, and interrupts them when a query stops. Each JVM has one
 * client per server, which is closed after an idle timeout.
 */
@NullMarked
package io.headrace.spark;

import org.jspecify.annotations.NullMarked;
