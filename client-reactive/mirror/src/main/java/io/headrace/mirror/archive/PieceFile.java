/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

/**
 * A segment range stored as one file.
 *
 * @param from the segment offset of the first byte
 */
record PieceFile(long from, ArchiveDataFile file) {
    long end() {
        return from + file.length();
    }
}
