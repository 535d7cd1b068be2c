/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.tables.TableReply;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;

/** What a {@code segments} partition answers to a {@link SegmentCommand}. */
public sealed interface SegmentReply {

    /** The answer of a table, be it success or refusal. */
    record OfTable(TableReply reply) implements SegmentReply {}

    /** To create, seal, truncate, delete, policy updates and appends at an offset. */
    record Ok() implements SegmentReply {
        public static final Ok INSTANCE = new Ok();
    }

    /**
     * To a writer's set-up.
     *
     * @param lastEventNumber of this writer in this segment, or {@link SegmentCommand#NO_VALUE}
     */
    record AppendReady(long lastEventNumber) implements SegmentReply {}

    /**
     * An append is durable.
     *
     * @param previousEventNumber the writer's last number before this append, or {@link SegmentCommand#NO_VALUE}
     * @param length of the segment right after this append
     */
    record Appended(UUID writer, long eventNumber, long previousEventNumber, long length) implements SegmentReply {}

    /**
     * To a read.
     *
     * @param data starts exactly at the offset asked for; the receiver releases it
     */
    record Data(ByteBuf data, boolean atTail, boolean endOfSegment) implements SegmentReply {}

    record Info(boolean sealed, long lastModifiedMillis, long length, long startOffset) implements SegmentReply {}

    /**
     * Where the data begins that was appended at a time or later. The beginning of an append that is never behind such data, but
     * may be some before it if the time is long ago; the segment's length if there is no such data.
     *
     * @param isEnd whether the segment is sealed and has no such data
     */
    record OffsetAtTime(long offset, boolean isEnd) implements SegmentReply {}

    /**
     * When a byte was appended.
     *
     * @param millis a whole second, or the earliest one possible if that was long ago; {@link SegmentCommand#NO_VALUE} if there
     *     is no byte yet
     */
    record TimeOfOffset(long millis) implements SegmentReply {}

    /** Where an event begins; the segment's length if none is known to begin where it was asked for. */
    record EventFrom(long offset) implements SegmentReply {}

    /**
     * The result of one verification step.
     *
     * @param segmentId with {@code offset}, the position of the next step; 0 at the end of the partition
     * @param intactBytes match their checksums
     * @param uncheckedBytes are readable, but were stored without checksums
     * @param damagedBytes are corrupt or missing
     */
    record Verified(long segmentId, long offset, long intactBytes, long uncheckedBytes, long damagedBytes)
            implements SegmentReply {}

    /**
     * The known damage of a partition.
     *
     * @param chunkBytes approximate amount of the partition's data in chunks
     */
    record DamageList(List<DamagedRange> ranges, long chunkBytes) implements SegmentReply {}

    record Attribute(long value) implements SegmentReply {}

    /**
     * To a compare-and-set.
     *
     * @param success false if the attribute did not have the expected value; also for a merge whose condition failed
     */
    record AttributeUpdated(boolean success) implements SegmentReply {}

    /**
     * To a merge.
     *
     * @param lengths of the target after each merge, in request order
     */
    record Merged(List<Long> lengths) implements SegmentReply {}

    /**
     * To a {@link SegmentCommand.Called} that comes too late: its workflow has gone on, or has a newer owner. The command
     * has no effect.
     */
    record Outdated() implements SegmentReply {}

    /** The command could not be executed. State is unchanged unless the command says otherwise. */
    sealed interface Refusal extends SegmentReply {}

    /** The data at the offset of a read is corrupt or missing. */
    record Damaged(DamagedRange range) implements Refusal {}

    record AlreadyExists() implements Refusal {}

    /**
     * Never created, deleted, or merged away.
     *
     * @param segment the one that is missing: of a merge it may be the source
     */
    record NoSuchSegment(String segment) implements Refusal {}

    record Sealed(String segment) implements Refusal {}

    /**
     * The offset is outside of what the segment holds.
     *
     * @param startOffset of the segment
     */
    record Truncated(long startOffset) implements Refusal {}

    /** The length was not the expected one; the writer's last number is unchanged. */
    record ConditionFailed(UUID writer, long eventNumber) implements Refusal {}

    /** The writer is bound to another connection, or the number is not above its last one. */
    record InvalidEventNumber(UUID writer, long eventNumber) implements Refusal {}

    /** The segment is mirrored, and this does not come from its mirror: try again when it is released. */
    record Mirrored(String segment) implements Refusal {}

    /**
     * The command is invalid.
     *
     * @param message what was wrong and what to do, for people
     */
    record BadArgument(String message) implements Refusal {}
}
