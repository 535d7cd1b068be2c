/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * How jobs read streams; not for users. What Flink calls a split is a segment here, from an offset on.
 *
 * <p>One {@link io.headrace.flink.source.SourceEnumerator} for each source, on the JobManager, decides who reads which segment. It
 * keeps that in a {@link io.headrace.flink.source.SegmentLedger}, which has the rules. Each subtask has a {@link
 * io.headrace.flink.source.SegmentsReader}. Its events come through a thread of Flink's, which takes them from the client's event
 * loop, and are deserialized in the thread of the task.
 *
 * <p>A subtask tells the enumerator that a segment has ended, and the enumerator assigns the successors. Flink does not keep
 * these two consistent by itself: what a subtask tells may be lost between two checkpoints, or be known to the enumerator while the
 * subtask starts from an older one. So nothing may be handed over outside of the ledger's rules.
 */
@NullMarked
package io.headrace.flink.source;

import org.jspecify.annotations.NullMarked;
