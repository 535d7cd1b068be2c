/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import java.util.function.Supplier;

/**
 * Decides which writes are stored as references, and how much space and memory that may take. All sizes are in bytes.
 *
 * @param minWriteBytes the smallest write that is stored as references; it must also have a quarter of this size per
 *     journal file
 * @param minRangeBytes the smallest average range, since each range may need its own disk read; 0 disables references
 * @param slackBytes the obsolete data that is tolerated regardless of the amount of live data
 * @param heapBytes the size of the liveness table at which further writes are copied
 * @param space supplies the current state of the storage's disk
 */
public record RetainedFileOptions(
        int minWriteBytes, int minRangeBytes, long slackBytes, long heapBytes, Supplier<Space> space) {

    /**
     * The state of a disk.
     *
     * @param isShort whether freeing space matters more than write amplification
     * @param usableBytes the space that copies may use
     */
    public record Space(boolean isShort, long usableBytes) {

        /** A disk with plenty of free space. */
        public static final Space AMPLE = new Space(false, Long.MAX_VALUE);
    }
}
