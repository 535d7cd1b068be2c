/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

/**
 * A segment range stored as one file.
 *
 * @param from the segment offset of the first byte
 */
record PieceFile(long from, long length, String file) {
    long end() {
        return from + length;
    }
}
