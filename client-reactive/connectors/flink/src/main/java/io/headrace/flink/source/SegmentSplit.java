/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceSplit;

/**
 * A segment to read from an offset, or a finished segment that the enumerator has not yet acknowledged.
 *
 * @param splitId the qualified segment name
 * @param low the lower bound of the segment's key range, or negative if unknown
 * @param offset the byte offset of the next event
 * @param end the byte offset at which to stop, or {@link Long#MAX_VALUE} to read to the end of the segment
 */
public record SegmentSplit(String splitId, double low, long offset, long end, boolean isFinished)
        implements SourceSplit {

    SegmentSplit withOffset(long next) {
        return new SegmentSplit(splitId, low, next, end, isFinished);
    }

    SegmentSplit finishedAt(long length) {
        return new SegmentSplit(splitId, low, length, end, true);
    }
}
