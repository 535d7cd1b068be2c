/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

/**
 * Bytes of a segment that are a whole file.
 *
 * @param from offset of the first one in the segment
 */
record Piece(long from, long length, String file) {
    long end() {
        return from + length;
    }
}
