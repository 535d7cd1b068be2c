/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.List;
import java.util.UUID;

/** A stream segment request other than an append. */
public sealed interface SegmentRequest extends Request {

    /**
     * Reads from {@code offset}. At the tail of an unsealed segment, the reply is delayed until data is available.
     *
     * @param suggestedLength the preferred number of bytes
     */
    record ReadSegment(String segment, long offset, int suggestedLength, String delegationToken, long requestId)
            implements SegmentRequest {}

    record GetStreamSegmentInfo(long requestId, String segment, String delegationToken) implements SegmentRequest {}

    /**
     * Creates an empty segment.
     *
     * @param targetRate the target rate per segment, in the unit given by the scale type
     * @param scaleType 0 none, 1 KB/s, 2 events/s
     * @param rolloverSizeBytes the chunk size in long-term storage, or 0 for the default
     */
    record CreateSegment(
            long requestId,
            String segment,
            int targetRate,
            int scaleType,
            String delegationToken,
            long rolloverSizeBytes)
            implements SegmentRequest {}

    /** Creates a segment that does not outlive the connection. The server assigns the name. */
    record CreateTransientSegment(long requestId, UUID writerId, String parentSegment, String delegationToken)
            implements SegmentRequest {
        @Override
        public String segment() {
            return parentSegment;
        }
    }

    record SealSegment(long requestId, String segment, String delegationToken) implements SegmentRequest {}

    record DeleteSegment(long requestId, String segment, String delegationToken) implements SegmentRequest {}

    record TruncateSegment(long requestId, String segment, long truncationOffset, String delegationToken)
            implements SegmentRequest {}

    record UpdateSegmentPolicy(long requestId, String segment, int targetRate, int scaleType, String delegationToken)
            implements SegmentRequest {}

    record GetSegmentAttribute(long requestId, String segment, UUID attributeId, String delegationToken)
            implements SegmentRequest {}

    /**
     * Compares and sets an attribute. {@link AttributeUpdate#NO_VALUE} means "absent" for both the new and the expected
     * value.
     */
    record UpdateSegmentAttribute(
            long requestId, String segment, UUID attributeId, long newValue, long expectedValue, String delegationToken)
            implements SegmentRequest {}

    /**
     * Appends {@code source} to {@code target} and deletes the source, provided that the target's attribute updates
     * succeed.
     */
    record MergeSegments(
            long requestId,
            String target,
            String source,
            String delegationToken,
            List<AttributeUpdate> attributeUpdates)
            implements SegmentRequest {
        public MergeSegments {
            attributeUpdates = List.copyOf(attributeUpdates);
        }

        @Override
        public String segment() {
            return target;
        }
    }

    /** Appends {@code sources} to {@code target} in list order. */
    record MergeSegmentsBatch(long requestId, String target, List<String> sources, String delegationToken)
            implements SegmentRequest {
        public MergeSegmentsBatch {
            sources = List.copyOf(sources);
        }

        @Override
        public String segment() {
            return target;
        }
    }

    /**
     * An attribute update applied to the target of a merge.
     *
     * @param updateType 0 only-if-absent, 1 replace, 2 replace-if-greater, 3 accumulate, 4 replace-if-equals
     * @param oldValue the expected value for replace-if-equals
     */
    record AttributeUpdate(UUID attributeId, int updateType, long newValue, long oldValue) {
        /** Value of an attribute that is not set. */
        public static final long NO_VALUE = Long.MIN_VALUE;
    }
}
