/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.tables.TableCommand;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;

/**
 * The commands of a {@code segments} partition. Semantics, errors and repeats are those of the Pravega wire protocol 16
 * unless a command says otherwise; {@link SegmentReply} names what each may answer.
 *
 * <p>A {@code connection} is a number that the store face gives to each client connection, unique and increasing in this
 * process. It ties writers and waiting reads to the connection that they belong to.
 */
public sealed interface SegmentCommand {

    /** In {@link Append#expectedLength}: append whatever the length is. */
    long UNCONDITIONAL = -1;

    /** Value of an attribute that is not set. */
    long NO_VALUE = Long.MIN_VALUE;

    /** Qualified name of the segment that decides which partition executes the command. */
    String segment();

    /**
     * Creates an empty segment.
     *
     * @param scaleType 0 none, 1 KB/s, 2 events/s
     * @param targetRate rate per segment, in the unit of the scale type
     * @param rolloverBytes chunk size in long-term storage; 0 for the store's default
     */
    record Create(String segment, int scaleType, int targetRate, long rolloverBytes) implements SegmentCommand {}

    /** Creates a segment that takes no writer but its mirror, until {@link Release}. */
    record CreateMirrored(Create create, UUID mirror) implements SegmentCommand {
        @Override
        public String segment() {
            return create.segment();
        }
    }

    /**
     * Drops all data before an offset. If the segment is shorter, it begins and ends there from now on, unless it is sealed. No
     * effect if the segment is not of this mirror.
     */
    record Skip(String segment, UUID mirror, long offset) implements SegmentCommand {}

    /** Lets the segment of a mirror take all writers. No effect if the segment is not of this mirror. */
    record Release(String segment, UUID mirror) implements SegmentCommand {}

    /** Creates a segment that is deleted when {@code connection} ends; the face has chosen the name. */
    record CreateTransient(String segment, long connection) implements SegmentCommand {}

    /** Binds a writer to a connection; appends of this writer through any other connection are refused from here on. */
    record SetupAppend(String segment, UUID writer, long connection) implements SegmentCommand {}

    /**
     * Appends bytes and advances the writer's last event number, as one atomic change.
     *
     * @param eventNumber number of the last event in {@code data}; must be above the writer's last one
     * @param eventCount at least 1, also when {@code data} is empty
     * @param expectedLength the segment's length must be this, unless {@link #UNCONDITIONAL}
     * @param data the partition reads it during the call and does not retain or release it: it must stay valid until
     *     the reply, or be garbage-collected heap memory
     */
    record Append(
            String segment,
            UUID writer,
            long connection,
            long eventNumber,
            int eventCount,
            long expectedLength,
            ByteBuf data)
            implements SegmentCommand {}

    /**
     * Appends one event of the server's own, without a connection, if the segment ends at {@code offset}. The offset
     * becomes the writer's number, by which a repeat is recognised. A repeat is answered like the first time, even if more
     * has been appended since or the segment has been sealed.
     *
     * @param writer makes all its appends to the segment in this way
     * @param offset not negative
     * @param data not empty; see {@link Append}
     */
    record AppendAt(String segment, UUID writer, long offset, ByteBuf data) implements SegmentCommand {}

    /**
     * Reads from an offset. At the tail the reply waits for data, seal or deletion. A waiting read is answered without data
     * when too many later reads of its connection wait.
     *
     * @param maxLength upper limit of the bytes returned, at least 1
     */
    record Read(String segment, long offset, int maxLength, long connection) implements SegmentCommand {}

    /**
     * Verifies up to 2 MiB of chunk data at or after a position in the partition. The reply is lost if the storage is unavailable.
     *
     * @param segmentId 0 to start, then as in the previous {@link SegmentReply.Verified}, like the offset
     */
    record Verify(long segmentId, long offset) implements SegmentCommand {
        @Override
        public String segment() {
            return "";
        }
    }

    /** Lists the known damaged ranges of the partition. */
    record ListDamage() implements SegmentCommand {
        @Override
        public String segment() {
            return "";
        }
    }

    /** Allows readers to skip a damaged range. The offsets must be those of a listed range. */
    record SkipDamage(String segment, long from, long to) implements SegmentCommand {}

    /** A question about one segment. */
    sealed interface Query extends SegmentCommand {}

    record GetInfo(String segment) implements Query {}

    /** Asks where the data begins that was appended at a time or later, in whole seconds. */
    record GetOffsetAtTime(String segment, long millis) implements Query {}

    /** Asks when the byte at an offset was appended; of one that was truncated, when the oldest byte that is left was. */
    record GetTimeOfOffset(String segment, long offset) implements Query {}

    /** Asks where an event begins, at an offset or not far behind it. */
    record GetEventFrom(String segment, long offset) implements Query {}

    record GetAttribute(String segment, UUID attribute) implements Query {}

    /** Compare-and-set; {@link #NO_VALUE} stands for "absent" on both sides. */
    record UpdateAttribute(String segment, UUID attribute, long value, long expected) implements SegmentCommand {}

    record UpdatePolicy(String segment, int scaleType, int targetRate) implements SegmentCommand {}

    record Seal(String segment) implements SegmentCommand {}

    record Truncate(String segment, long offset) implements SegmentCommand {}

    record Delete(String segment) implements SegmentCommand {}

    /**
     * Appends {@code source} to {@code segment} and deletes it, sealing it first. Both must be in one partition.
     *
     * @param conditions all must hold on the target, else the source is sealed and nothing else happens
     */
    record Merge(String segment, String source, List<AttributeCondition> conditions) implements SegmentCommand {}

    /** Merges in list order; a missing source counts as merged. */
    record MergeBatch(String segment, List<String> sources) implements SegmentCommand {}

    /**
     * Creates an empty table segment. It is sealed and deleted like any other; commands that read or write bytes are
     * refused.
     *
     * @param keyLength of all keys, in bytes; 0 for keys of any length
     * @param rolloverBytes as in {@link Create}
     */
    record CreateTable(String segment, int keyLength, long rolloverBytes) implements SegmentCommand {}

    /** Deletes a table segment; anything else is refused. */
    record DeleteTable(String segment, boolean mustBeEmpty) implements SegmentCommand {}

    /** Executes a command on the entries of a table segment. Answered by {@link SegmentReply.OfTable}. */
    record OnTable(String segment, TableCommand command) implements SegmentCommand {}

    /**
     * A command of a workflow. Refused with {@link SegmentReply.Outdated} if it comes too late; see {@link CallStamp}. An
     * owner that was replaced never answers it, because the workflow acts on the answer.
     */
    record Called(CallStamp stamp, SegmentCommand command) implements SegmentCommand {
        @Override
        public String segment() {
            return command.segment();
        }
    }

    /**
     * A connection has ended: its waiting reads and writer bindings go, its transient segments are deleted. Sent to every
     * partition that the connection used; {@code segment} is empty. No reply.
     */
    record Disconnected(long connection) implements SegmentCommand {
        @Override
        public String segment() {
            return "";
        }
    }

    /** What the partition sends to itself, and nobody else can make. No reply. */
    sealed interface Own extends SegmentCommand permits OwnCommand {
        @Override
        default String segment() {
            return "";
        }
    }

    /**
     * An update of a target attribute that comes with a merge.
     *
     * @param updateType wire code: 0 only-if-absent, 1 replace, 2 replace-if-greater, 3 accumulate, 4 replace-if-equals
     * @param expected compared for type 4 only
     */
    record AttributeCondition(UUID attribute, int updateType, long value, long expected) {}
}
