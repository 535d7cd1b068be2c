/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Disaster recovery: {@code headrace cluster rebuild}. It restores partitions from their newest checkpoints in long-term storage, makes streams
 * and segments consistent with each other, and stores the result as new checkpoints with empty logs. {@code headrace verify-backup} loads
 * the partitions of a stopped standalone server in the same way, but only reads them ({@code BackupVerifier}).
 *
 * <p>{@code headrace rebuild} does the same for a standalone server, from the copies of its checkpoints. The new data directory inherits
 * the server's ID and takes over its claim, which locks out the old directory. The result is stored in long-term storage before it is
 * copied to the directory, so that a later rebuild knows the era of every chunk. Both commands follow the flow in {@code Rebuild}.
 *
 * <p>Data that was flushed after a checkpoint is found through the labels in its chunks:
 *
 * <ul>
 *   <li>A label states only committed facts, so any intact label from the checkpoint's era is valid, whichever owner wrote it.
 *   <li>A segment grows to its last labeled event boundary, and takes the labels' times and producer event numbers. Gaps become lost ranges.
 *   <li>Labels cannot show a segment's key range, or where a flushed transaction was merged. Partitions therefore take a checkpoint soon
 *       after such changes.
 *   <li>A reader group gets its newest intact state. Its segments are extended with lost ranges up to its positions, so that these never
 *       point into later events.
 * </ul>
 *
 * <p>Everything runs on the command's thread, which also serves as the event loop of the partitions, and blocks.
 */
@NullMarked
package io.headrace.server.rebuild;

import org.jspecify.annotations.NullMarked;
