/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Commands and codecs for version 16 of the segment store protocol, append reassembly, and event framing within
 * segments. All code runs on the caller's thread and never performs I/O, blocks or retains a buffer. Commands hold
 * slices of the caller's buffers and share their lifetime.
 *
 * <p>Decoding any input yields either a command or a {@link io.headrace.codecs.wire.WireFormatException}. Every count
 * and length is validated against the remaining bytes before memory is allocated.
 */
@NullMarked
package io.headrace.codecs.wire;

import org.jspecify.annotations.NullMarked;
