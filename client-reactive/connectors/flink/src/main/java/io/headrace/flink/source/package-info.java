/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Internal implementation of the source. A split is a segment and a start offset.
 *
 * <p>Each source has one {@link io.headrace.flink.source.SourceEnumerator} on the JobManager, which assigns segments to
 * subtasks according to the rules in {@link io.headrace.flink.source.SegmentLedger}. Each subtask has a
 * {@link io.headrace.flink.source.HeadraceSourceReader}. Events pass from the client's event loop through Flink's fetcher
 * thread to the task thread, where they are deserialized.
 *
 * <p>A subtask reports finished segments to the enumerator, which then assigns their successors. Flink does not keep
 * the two sides consistent: a report may be lost between checkpoints, or the enumerator may retain it while the subtask
 * restarts from an older checkpoint. Every handover must therefore follow the ledger's rules.
 *
 * <p>A handover keeps key order with a checkpoint. {@link io.headrace.flink.source.JobInspector} finds the jobs in which no checkpoint
 * flushes the earlier events. It rejects them, or lets {@link io.headrace.flink.source.SegmentGroups} avoid handovers.
 *
 * <p>A subtask's watermark cannot decrease, and Flink ignores that of an idle subtask until it has caught up. {@link io.headrace.flink.source.HandoverPlanner} tracks a
 * watermark per segment, and sends each subtask a {@link io.headrace.flink.source.WatermarkHold} for the segments that await a reader.
 * {@link io.headrace.flink.source.WatermarkHolds} applies it through {@link io.headrace.flink.source.SplitOutputs}.
 */
@NullMarked
package io.headrace.flink.source;

import org.jspecify.annotations.NullMarked;
