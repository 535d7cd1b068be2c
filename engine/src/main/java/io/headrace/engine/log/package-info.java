/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Ports to durable storage: a partition's fenced log and its checkpoint store. Methods and callbacks run on the
 * partition's event loop. Implementations perform I/O on other threads but must never invoke callbacks there.
 *
 * <p><b>Logs.</b> {@link io.headrace.engine.log.LogStore} opens a log for a new owner and fences all previous owners.
 * The implementations are the standalone server's journal, BookKeeper ledgers, and a simulated log for tests. All pass
 * the same contract suite.
 *
 * <p><b>Checkpoints.</b> A checkpoint is the state at the end of a frame. It is stored outside the log and published in
 * the log descriptor once that frame is committed. If the log ends before that frame, data has been lost and the
 * partition fails to open. Two checkpoints are retained in case the newest is corrupt.
 *
 * <p><b>Truncation.</b> The log is truncated up to the older checkpoint, but retains frames that the state still
 * references ({@code StateMachine.oldestFrame}). Space is therefore freed two checkpoints after the oldest referenced
 * frame advances. An idle partition takes these two checkpoints early if they free about as many bytes as they write. A
 * log that is low on space signals its owner to move data out of the oldest frames ({@code PartitionLog.reclaimBelow}).
 */
@NullMarked
package io.headrace.engine.log;

import org.jspecify.annotations.NullMarked;
