/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * Bytes of a chunk that could not be read in two attempts because they are corrupt or missing.
 *
 * @param from offset in the chunk
 * @param to exclusive
 * @param cause names the chunk and its fault
 */
public record ChunkDamage(long chunk, int from, int to, String cause) {}
