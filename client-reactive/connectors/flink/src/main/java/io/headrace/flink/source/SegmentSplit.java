/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.OptionalLong;
import org.apache.flink.api.connector.source.SourceSplit;

/**
 * A segment to read from an offset, or a finished segment that the enumerator has not yet acknowledged.
 *
 * @param splitId the qualified segment name
 * @param low the lower bound of the segment's key range
 * @param offset the byte offset of the next event
 * @param end the byte offset at which to stop, or {@link Long#MAX_VALUE} to read to the end of the segment
 * @param history the history of the stream that the offset belongs to; empty in the state of an older connector
 */
public record SegmentSplit(String splitId, double low, long offset, long end, boolean isFinished, OptionalLong history)
        implements SourceSplit {

    /** Creates a split without a history. */
    public SegmentSplit(String splitId, double low, long offset, long end, boolean isFinished) {
        this(splitId, low, offset, end, isFinished, OptionalLong.empty());
    }

    SegmentSplit withHistory(OptionalLong newHistory) {
        return new SegmentSplit(splitId, low, offset, end, isFinished, newHistory);
    }

    SegmentSplit withOffset(long next) {
        return new SegmentSplit(splitId, low, next, end, isFinished, history);
    }

    SegmentSplit finishedAt(long length) {
        return new SegmentSplit(splitId, low, length, end, true, history);
    }
}
