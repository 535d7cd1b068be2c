/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Streams as tables of Spark, under the format {@code headrace}.
 *
 * <p>The driver plans: {@link io.headrace.spark.StreamScan} leads to {@link io.headrace.spark.SegmentBatch} for a job, and to
 * {@link io.headrace.spark.MicroBatches} for a query that goes on. Executors read: one {@link io.headrace.spark.RangeReader} for
 * each part of a segment. A micro-batch ends where a segment ends, and the segments that take over begin in the next one: so
 * no two tasks of a batch have the same routing key, and a key's events stay in order.
 *
 * <p>Executors write, too, each task with a transaction of its own ({@link io.headrace.spark.RowWriter}). The driver commits
 * those of a batch together, under the number of the batch ({@link io.headrace.spark.JobWrite}).
 *
 * <p>Spark calls everything here on threads that may wait, and interrupts them when a query is stopped. In each JVM there is one
 * client for a server, which closes when no task has needed it for a while.
 */
@NullMarked
package io.headrace.spark;

import org.jspecify.annotations.NullMarked;
