/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * A range of a chunk that was corrupt or missing in two read attempts.
 *
 * @param from the start offset in the chunk
 * @param to the end offset, exclusive
 * @param cause a description of the error, including the chunk name
 */
public record ChunkDamage(long chunk, int from, int to, String cause) {}
