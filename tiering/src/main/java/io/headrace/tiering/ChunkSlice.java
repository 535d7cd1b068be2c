/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

/**
 * A prefix of a chunk.
 *
 * @param length the number of valid bytes, at least 0. A chunk can be longer than its recorded length if the owner
 *     crashed between writing the data and recording it
 */
public record ChunkSlice(String chunk, long length) {}
