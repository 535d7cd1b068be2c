/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/** Builds a segment's piece list while its rows are being decoded. */
final class ExtentListBuilder {
    private final ExtentList extents = new ExtentList();
    private long end;
    private long logBytes;
    private int piecesToSkip;

    /** @param offset the segment offset of the first piece */
    ExtentListBuilder(long offset) {
        this.end = offset;
    }

    /** Skips the next pieces, which were truncated after their page was written. */
    void skip(int pieces) {
        piecesToSkip = pieces;
    }

    void addInLog(long length, long frame, int position) {
        if (!consumeSkip()) {
            extents.add(end, frame, position);
            logBytes += length;
        }
        end += length;
    }

    void addInChunk(long length, long chunk, int offset) {
        if (!consumeSkip()) {
            extents.addInChunk(end, chunk, offset);
        }
        end += length;
    }

    private boolean consumeSkip() {
        if (piecesToSkip == 0) {
            return false;
        }
        piecesToSkip--;
        return true;
    }

    ExtentList extents() {
        return extents;
    }

    /** Returns the end offset (exclusive) of the last piece. */
    long end() {
        return end;
    }

    /** Returns the total size of the log extents in bytes. */
    long logBytes() {
        return logBytes;
    }
}
