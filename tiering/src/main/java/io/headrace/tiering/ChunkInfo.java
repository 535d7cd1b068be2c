/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

/**
 * An entry in a chunk listing.
 *
 * @param length the length in bytes; may be less than the acknowledged length if the chunk is not sealed
 */
public record ChunkInfo(String chunk, long length) {}
