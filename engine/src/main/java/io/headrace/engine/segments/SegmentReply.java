/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.codec.WireName;
import io.headrace.engine.tables.TableReply;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The reply to a {@link SegmentCommand}. */
public sealed interface SegmentReply {

    /** Wraps the reply to a table command, whether successful or not. */
    @WireName("OfTable")
    record TableResult(TableReply reply) implements SegmentReply {}

    /** Acknowledges a create, seal, truncate, delete, policy update or append at an offset. */
    record Ok() implements SegmentReply {
        public static final Ok INSTANCE = new Ok();
    }

    /**
     * Acknowledges a writer setup.
     *
     * @param lastEventNumber the writer's last event number in this segment, or {@link SegmentCommand#NO_VALUE}
     * @param isCopied whether a combined stream receives a copy of each event
     */
    record AppendReady(long lastEventNumber, boolean isCopied) implements SegmentReply {
        public AppendReady(long lastEventNumber) {
            this(lastEventNumber, false);
        }
    }

    /**
     * Acknowledges that an append is durable.
     *
     * @param previousEventNumber the writer's last event number before this append, or {@link SegmentCommand#NO_VALUE}
     * @param length the segment length immediately after this append
     */
    record Appended(UUID writer, long eventNumber, long previousEventNumber, long length) implements SegmentReply {}

    /**
     * The result of a read.
     *
     * @param data the bytes starting at the requested offset, which the receiver must release
     */
    record Data(ByteBuf data, boolean atTail, boolean endOfSegment) implements SegmentReply {}

    record Info(boolean sealed, long lastModifiedMillis, long length, long startOffset) implements SegmentReply {}

    /**
     * The offset of the first data appended at or after a time, or the segment length if there is no such data. The
     * offset is an append boundary. It never skips matching data, but may include earlier data if the time is far in
     * the past.
     *
     * @param isEnd whether the segment is sealed and has no matching data
     */
    record OffsetAtTime(long offset, boolean isEnd) implements SegmentReply {}

    /**
     * The append time of a byte.
     *
     * @param millis the time rounded down to a second, or a lower bound for old data; {@link SegmentCommand#NO_VALUE}
     *     if the byte has not been written yet
     */
    record TimeOfOffset(long millis) implements SegmentReply {}

    /** The first known event boundary at or after the requested offset, or the segment length if none is known. */
    @WireName("EventFrom")
    record EventBoundary(long offset) implements SegmentReply {}

    /**
     * The result of one verification step.
     *
     * @param segmentId together with {@code offset}, the position of the next step; 0 at the end of the partition
     * @param intactBytes the number of bytes with valid checksums
     * @param uncheckedBytes always 0, because all chunks have checksums; 0.4.0 nodes require this component
     * @param damagedBytes the number of corrupt or missing bytes
     */
    record Verified(long segmentId, long offset, long intactBytes, long uncheckedBytes, long damagedBytes)
            implements SegmentReply {}

    /**
     * The known damaged ranges of a partition.
     *
     * @param chunkBytes the approximate size of the partition's data in chunks
     */
    record DamageList(List<DamagedRange> ranges, long chunkBytes) implements SegmentReply {}

    /**
     * One step of a table segment listing.
     *
     * @param names the qualified names; may be empty before the end
     * @param next the position of the next step, or empty at the end
     */
    record TableNames(List<String> names, String next) implements SegmentReply {}

    /**
     * One step of {@link SegmentCommand.ListTableSegments}.
     *
     * @param next the name after which to continue, or empty if the listing is complete
     * @param nextId the lowest ID of a segment that is created after this step
     */
    record TableSegments(List<String> names, String next, long nextId) implements SegmentReply {}

    /**
     * One step of an attribute listing.
     *
     * @param attributes may be empty before the end
     * @param next the position of the next step, or null at the end
     */
    record Attributes(
            List<AttributeValue> attributes, @Nullable UUID next) implements SegmentReply {}

    /**
     * One step of a segment listing.
     *
     * @param name empty if the segment no longer exists or has no bytes
     * @param nextId 0 at the end of the partition
     */
    record Listed(String name, long nextId) implements SegmentReply {}

    /**
     * One step of a walk along event headers.
     *
     * @param offset the segment offset of the event at which the step stopped
     * @param resumeOffset where the walk continues, which differs from {@code offset} only after an invalid event
     */
    record EventsWalked(long offset, Outcome outcome, long resumeOffset) implements SegmentReply {
        public static EventsWalked at(long offset, Outcome outcome) {
            return new EventsWalked(offset, outcome, offset);
        }

        static EventsWalked invalid(long offset, long resumeOffset) {
            return new EventsWalked(offset, Outcome.INVALID_EVENT, resumeOffset);
        }

        /** Why the step stopped. */
        public enum Outcome {
            /** The walk continues at the offset. */
            MORE,
            FINISHED,
            /** The end of the walk lies inside the event. */
            INSIDE_EVENT,
            /** The event has no valid header, extends beyond the end of its append, or contains a record. */
            INVALID_EVENT
        }
    }

    /** An attribute of a segment. */
    record AttributeValue(UUID id, long value) {}

    record Attribute(long value) implements SegmentReply {}

    /**
     * The result of a compare-and-set.
     *
     * @param success false if the attribute did not have the expected value or a merge condition failed
     */
    record AttributeUpdated(boolean success) implements SegmentReply {}

    /**
     * The result of a merge.
     *
     * @param lengths the target length after each merge, in request order
     */
    record Merged(List<Long> lengths) implements SegmentReply {}

    /** The {@link SegmentCommand.WorkflowCall} was ignored because its workflow has advanced or has a newer owner. */
    record Outdated() implements SegmentReply {}

    /** The command was rejected. State is unchanged unless the command documents otherwise. */
    sealed interface Rejection extends SegmentReply {}

    /** The data at the read offset is corrupt or missing. */
    record Damaged(DamagedRange range) implements Rejection {}

    record AlreadyExists() implements Rejection {}

    /**
     * The segment was never created, or has been deleted or merged.
     *
     * @param segment the name of the missing segment, which may be the source of a merge
     */
    record NoSuchSegment(String segment) implements Rejection {}

    record Sealed(String segment) implements Rejection {}

    /**
     * The offset is outside the segment's data range.
     *
     * @param startOffset the segment's start offset
     */
    record Truncated(long startOffset) implements Rejection {}

    /** The segment length did not match the expected length. The writer's last event number is unchanged. */
    record ConditionFailed(UUID writer, long eventNumber) implements Rejection {}

    /** The writer is not bound to this connection, or the event number does not exceed the writer's last one. */
    record InvalidEventNumber(UUID writer, long eventNumber) implements Rejection {}

    /** The segment is mirrored and the command did not come from its mirror. Retry after the segment is released. */
    record Mirrored(String segment) implements Rejection {}

    /**
     * The segment never accepts this write, so the client must not repeat it. The writer's later appends fail too.
     *
     * @param problem includes the remedy
     */
    record WriteRejected(String problem) implements Rejection {}

    /**
     * The command is invalid.
     *
     * @param message a human-readable description of the problem and the remedy
     */
    record BadArgument(String message) implements Rejection {}
}
