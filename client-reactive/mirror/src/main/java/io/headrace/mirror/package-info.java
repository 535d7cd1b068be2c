/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Continuously replicates streams, reader groups and tables from one server to another until the target is released.
 * Segment numbers, key ranges, bytes and offsets are identical on both sides, so positions, stream cuts and checkpoints
 * remain valid.
 *
 * <ul>
 *   <li><b>A mirror has no persistent state.</b> {@link io.headrace.mirror.StreamMirror} compares the source
 *       ({@link io.headrace.mirror.SourceSnapshot}) with the target ({@link io.headrace.mirror.TargetSnapshot}), executes the next
 *       {@link io.headrace.mirror.SyncStep}, and repeats. Steps are idempotent and appends are conditional on the segment
 *       length, so a mirror can be killed and restarted at any time.
 *   <li><b>The target never has gaps</b>, so it can be released even if the source is lost. A segment is copied only
 *       after its predecessors and always ends at an event boundary. Parallel segments are copied independently, so a
 *       transaction may be only partially copied. Reader positions are copied after the data they refer to; see
 *       {@link io.headrace.mirror.SyncPass}.
 *   <li><b>Idle clients can resume on the target.</b> Segments that truncation has emptied are copied for their final
 *       lengths, and {@link io.headrace.mirror.ProducerStateMirror} copies sequence numbers. A copy that has fallen behind
 *       the source's retained history is replaced.
 *   <li><b>Only the mirror writes to the target</b> until the release, and never afterwards. The target enforces this
 *       for streams and tables, so the mirror cannot overwrite an acknowledged write.
 *   <li><b>The loss of a scope is not copied.</b> {@link io.headrace.mirror.ContinuityGuard} stops the mirror if the
 *       source scope was recreated or its server was wiped.
 *   <li><b>Failures are isolated.</b> A stream or table that cannot be copied delays only what refers to it
 *       ({@link io.headrace.mirror.PassFailures}). An archive records the omission, and a release refuses to proceed.
 *   <li><b>Omissions are announced</b> by {@link io.headrace.mirror.PreflightCheck} before anything is copied.
 *   <li><b>Memory is limited</b> by one {@link io.headrace.mirror.CopyBudget} for all streams and one for all tables.
 *       Names are listed page by page, and {@link io.headrace.mirror.PollLimiter} limits the streams that are copied at a time.
 *       Each stream keeps only what is needed to recognize a change without comparing the two sides again.
 * </ul>
 *
 * <p>{@link io.headrace.mirror.endpoint.MirrorSource} and {@link io.headrace.mirror.endpoint.MirrorTarget} are the two
 * endpoints. All code runs on one {@link io.headrace.mirror.remote.MirrorLoop}.
 */
@NullMarked
package io.headrace.mirror;

import org.jspecify.annotations.NullMarked;
