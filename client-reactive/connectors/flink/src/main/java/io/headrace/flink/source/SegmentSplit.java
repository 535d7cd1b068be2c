/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import org.apache.flink.api.connector.source.SourceSplit;

/**
 * A segment to be read from an offset on, or one that a subtask has read to its end without being sure that the enumerator knows.
 *
 * @param splitId full name of the segment
 * @param low where its part of the key space begins; negative if unknown
 * @param offset of the next event, in bytes
 * @param end where to stop, in bytes; {@link Long#MAX_VALUE} for the end of the segment
 */
public record SegmentSplit(String splitId, double low, long offset, long end, boolean isFinished)
        implements SourceSplit {

    SegmentSplit at(long next) {
        return new SegmentSplit(splitId, low, next, end, isFinished);
    }

    SegmentSplit finishedAt(long length) {
        return new SegmentSplit(splitId, low, length, end, true);
    }
}
