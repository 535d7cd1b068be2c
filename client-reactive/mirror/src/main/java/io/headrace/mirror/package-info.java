/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Copies streams, reader groups and tables of a running server to another one, and follows them, until the target is released.
 * Each segment has the same number, key range, bytes and offsets on both sides. So all that refers to places in streams stays
 * valid: positions, stream cuts, checkpoints.
 *
 * <ul>
 *   <li><b>A mirror has no state of its own.</b> {@link io.headrace.mirror.StreamMirror} compares what the source has ({@code
 *       Seen}) with what the target has ({@code Mirrored}), does the one next {@link io.headrace.mirror.Step}, and compares again.
 *       Each step may be repeated, and each append is on the condition that the segment has the expected length. So a mirror can be
 *       killed at any moment, and started again.
 *   <li><b>The target never has a gap</b>, so it can also be released when the source is lost. A segment is copied when everything
 *       before it is there, and always ends where an event does. Segments beside each other are copied independently, so a
 *       transaction may be in some of them only. Positions of readers come after the data that they refer to; see {@link
 *       io.headrace.mirror.Round}.
 *   <li><b>Memory is bounded</b> by one {@link io.headrace.codecs.flow.ByteBudget}, however many streams there are.
 * </ul>
 *
 * <p>{@link io.headrace.mirror.Source} and {@link io.headrace.mirror.Target} are the two ends. Everything runs on one event loop,
 * with the internals of the client.
 */
@NullMarked
package io.headrace.mirror;

import org.jspecify.annotations.NullMarked;
