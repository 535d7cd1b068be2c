/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import java.util.List;

/** A reply to a {@link SegmentRequest}, or to a request that creates or deletes a table. */
public sealed interface SegmentReply extends Reply {

    /**
     * Data read from a segment.
     *
     * @param segment the requested segment
     * @param offset the requested offset, at which the data starts
     * @param endOfSegment true if the segment is sealed and no more data follows
     */
    record SegmentRead(String segment, long offset, boolean atTail, boolean endOfSegment, ByteBuf data, long requestId)
            implements SegmentReply {}

    /**
     * The state and offsets of a segment.
     *
     * @param lastModified milliseconds since the Unix epoch
     */
    record StreamSegmentInfo(
            long requestId,
            String segment,
            boolean exists,
            boolean isSealed,
            boolean isDeleted,
            long lastModified,
            long writeOffset,
            long startOffset)
            implements SegmentReply {}

    /** Confirms the creation of a segment, table or transient segment. {@code segment} is the assigned name. */
    record SegmentCreated(long requestId, String segment) implements SegmentReply {}

    record SegmentSealed(long requestId, String segment) implements SegmentReply {}

    /** Confirms the deletion of a segment or table. */
    record SegmentDeleted(long requestId, String segment) implements SegmentReply {}

    record SegmentTruncated(long requestId, String segment) implements SegmentReply {}

    record SegmentPolicyUpdated(long requestId, String segment) implements SegmentReply {}

    /**
     * The value of an attribute.
     *
     * @param value the value, or {@link SegmentRequest.AttributeUpdate#NO_VALUE} if the attribute is not set
     */
    record SegmentAttribute(long requestId, long value) implements SegmentReply {}

    /**
     * The result of an attribute update; {@code success} is false if the expected value did not match. Also sent when a
     * merge's attribute condition fails.
     */
    record SegmentAttributeUpdated(long requestId, boolean success) implements SegmentReply {}

    /**
     * Confirms that the source was appended to the target.
     *
     * @param newTargetWriteOffset the target length after the merge
     */
    record SegmentsMerged(long requestId, String target, String source, long newTargetWriteOffset)
            implements SegmentReply {}

    /**
     * Confirms that all sources were appended to the target.
     *
     * @param merged one result per source, in request order
     */
    record SegmentsBatchMerged(long requestId, String target, List<MergedSource> merged) implements SegmentReply {
        public SegmentsBatchMerged {
            merged = List.copyOf(merged);
        }
    }

    /**
     * The result of merging one source.
     *
     * @param newTargetWriteOffset the target length after this source was merged
     */
    record MergedSource(String source, long newTargetWriteOffset) {}
}
