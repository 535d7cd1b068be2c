/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.codec.WireName;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableWatchRequest;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a {@code segments} partition. Unless documented otherwise, semantics, errors and retry behavior
 * follow version 16 of the Pravega wire protocol. See {@link SegmentReply} for the possible replies.
 *
 * <p>A {@code connection} is an ID that the segment store listener assigns to each client connection. IDs are unique
 * and increasing within the process, and associate writers and waiting reads with their connection.
 */
public sealed interface SegmentCommand {

    /** Value of {@link Append#expectedLength} that disables the length check. */
    long UNCONDITIONAL = -1;

    /** Value of an attribute that is not set. */
    long NO_VALUE = Long.MIN_VALUE;

    /** Returns the qualified segment name, which determines the partition that executes the command. */
    String segment();

    /**
     * Creates an empty segment.
     *
     * @param scaleType 0 none, 1 KB/s, 2 events/s
     * @param targetRate rate per segment, in the unit of the scale type
     * @param rolloverBytes chunk size in long-term storage; 0 for the store's default
     */
    record Create(String segment, int scaleType, int targetRate, long rolloverBytes) implements SegmentCommand {}

    /** Creates a segment that accepts only the mirror's writers until {@link Release}. */
    record CreateMirrored(Create create, UUID mirror) implements SegmentCommand {
        @Override
        public String segment() {
            return create.segment();
        }
    }

    /**
     * Creates a segment in a scope with a combined stream.
     *
     * @param copyTarget the segment in the same slot that receives a copy of each event, or null to create such a segment
     */
    record CreateCombined(Create create, @Nullable String copyTarget) implements SegmentCommand {
        @Override
        public String segment() {
            return create.segment();
        }
    }

    /**
     * Drops all data before an offset. If the segment is shorter and not sealed, both its start offset and its length
     * advance to that offset. Has no effect unless the segment belongs to the given mirror.
     */
    record Skip(String segment, UUID mirror, long offset) implements SegmentCommand {}

    /** Opens a mirrored segment to all writers. Has no effect unless the segment belongs to the given mirror. */
    record Release(String segment, UUID mirror) implements SegmentCommand {}

    /** Like {@link Release}, in a scope with a combined stream. For the last component, see {@link CreateCombined}. */
    record ReleaseCombined(
            String segment, UUID mirror, @Nullable String copyTarget) implements SegmentCommand {}

    /**
     * Reserves an empty table segment for a mirror until {@link Release}. Rejected if another mirror owns the segment,
     * or if this mirror has released it.
     */
    record ClaimTable(String segment, UUID mirror) implements SegmentCommand {}

    /**
     * Executes a {@link Seal}, {@link UpdateAttribute}, {@link Delete} or {@link DeleteTable} for a mirror. Rejected unless the mirror
     * owns the segment. Attributes can be updated even if the segment is sealed.
     */
    record MirrorCall(UUID mirror, SegmentCommand command) implements SegmentCommand {
        @Override
        public String segment() {
            return command.segment();
        }
    }

    /**
     * Lists some of the partition's table segments in a scope, including those of key-value tables. Requires version 0.5.0.
     *
     * @param segment any name that the partition owns; unused if the command is submitted by partition index
     * @param after empty for the first step, then {@link SegmentReply.TableSegments#next}
     */
    record ListTableSegments(String segment, String scope, String after) implements SegmentCommand {}

    /** The {@link ListTableSegments} of version 0.4.0, which omits every name that a key-value table could have. */
    record ListTables(String scope, String after) implements SegmentCommand {
        @Override
        public String segment() {
            return "";
        }
    }

    /** Creates a segment that is deleted when {@code connection} closes. The listener generates the name. */
    record CreateTransient(String segment, long connection) implements SegmentCommand {}

    /** Binds a writer to a connection. Subsequent appends by this writer on any other connection are rejected. */
    record SetupAppend(String segment, UUID writer, long connection) implements SegmentCommand {}

    /**
     * Atomically appends bytes and advances the writer's last event number.
     *
     * @param eventNumber the number of the last event in {@code data}; must exceed the writer's last event number
     * @param eventCount the number of events; at least 1, even if {@code data} is empty
     * @param expectedLength the required segment length, or {@link #UNCONDITIONAL}
     * @param data the payload, which the partition reads during execution but neither retains nor releases; must stay
     *     valid until the reply, or be garbage-collected heap memory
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
     * Appends one server-generated event, without a connection, if the segment length equals {@code offset}. The offset
     * is stored as the writer's event number to detect duplicates. A duplicate receives the original reply, even if the
     * segment has since grown or been sealed.
     *
     * @param writer the writer ID, which must append to this segment only through this command
     * @param offset the expected segment length; must not be negative
     * @param data the non-empty payload; see {@link Append}
     */
    record AppendAt(String segment, UUID writer, long offset, ByteBuf data) implements SegmentCommand {}

    /**
     * Reads from an offset. A tail read waits until data is appended or the segment is sealed or deleted. If a
     * connection has too many waiting reads, the oldest receives an empty reply.
     *
     * @param maxLength the maximum number of bytes to return, at least 1
     */
    record Read(String segment, long offset, int maxLength, long connection) implements SegmentCommand {}

    /**
     * Verifies up to 2 MiB of chunk data at or after a position in the partition. The reply is reported as lost if the
     * storage is unavailable.
     *
     * @param segmentId 0 for the first step, then the value from the previous {@link SegmentReply.Verified}
     * @param offset the offset from the previous step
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

    /** Allows readers to skip a damaged range. The offsets must match a listed range exactly. */
    record SkipDamage(String segment, long from, long to) implements SegmentCommand {}

    /** Looks up a segment by an ID that {@link Verify} or this command returned. Reply: {@link SegmentReply.Listed}. */
    record ListSegment(long segmentId) implements SegmentCommand {
        @Override
        public String segment() {
            return "";
        }
    }

    /**
     * Follows the event headers in a part of a segment, passing over damaged ranges. Reply: {@link SegmentReply.EventsWalked}.
     *
     * @param from the offset of an event, or {@link #NEAR_END}
     * @param until the offset at which the walk ends, unless the segment is shorter
     * @param search the nested events that make an event invalid
     */
    record WalkEvents(String segment, long from, long until, Search search) implements SegmentCommand {
        /** Stands for the last known event boundary at or before the end of the walk. */
        public static final long NEAR_END = -1;
    }

    /** Records the range of an invalid event as damaged. Readers that skip it resume at {@code end}. */
    record MarkInvalidEvent(String segment, long offset, long end) implements SegmentCommand {}

    /** Reverts every {@link MarkInvalidEvent} of a segment. */
    record ClearInvalidEvents(String segment) implements SegmentCommand {}

    /** A read-only query on one segment. */
    sealed interface Query extends SegmentCommand {}

    record GetInfo(String segment) implements Query {}

    /** Finds the offset of the first data appended at or after a time, with one-second resolution. */
    record GetOffsetAtTime(String segment, long millis) implements Query {}

    /** Finds the append time of the byte at an offset, or of the oldest remaining byte if the offset was truncated. */
    record GetTimeOfOffset(String segment, long offset) implements Query {}

    /** Finds an event boundary at or shortly after an offset. */
    @WireName("GetEventFrom")
    record GetEventBoundary(String segment, long offset) implements Query {}

    record GetAttribute(String segment, UUID attribute) implements Query {}

    /**
     * Lists some of the attributes in which numbered producers keep their state, in ascending order of their IDs' bytes.
     *
     * @param from the nil UUID for the first step, then {@link SegmentReply.Attributes#next}
     */
    record ListProducerAttributes(String segment, UUID from) implements Query {}

    /**
     * Renews the lease of a reader group session, without logging. Reply: {@link SegmentReply.Attribute} with the segment's
     * length, or with {@link #NO_VALUE} if the partition has too many leases.
     */
    record RenewSession(String segment, long session, int timeoutMillis) implements Query {}

    /** Reply: {@link SegmentReply.Attribute} with the milliseconds until a session's lease expires, or 0 if it has. */
    record GetSessionLease(String segment, long session, int timeoutMillis) implements Query {}

    /** Compares and sets an attribute. {@link #NO_VALUE} means "absent" for both the new and the expected value. */
    record UpdateAttribute(String segment, UUID attribute, long value, long expected) implements SegmentCommand {}

    record UpdatePolicy(String segment, int scaleType, int targetRate) implements SegmentCommand {}

    record Seal(String segment) implements SegmentCommand {}

    /** Seals a segment only if it has the given length. Reply: {@link SegmentReply.Info}, with the resulting state. */
    record SealAtLength(String segment, long length) implements SegmentCommand {}

    record Truncate(String segment, long offset) implements SegmentCommand {}

    record Delete(String segment) implements SegmentCommand {}

    /**
     * Seals {@code source}, appends it to {@code segment} and deletes it. Both segments must be in the same partition.
     *
     * @param conditions conditions on the target; if any fails, the source is sealed but not merged
     */
    record Merge(String segment, String source, List<AttributeCondition> conditions) implements SegmentCommand {}

    /** Merges the sources in list order. A missing source is treated as already merged. */
    record MergeBatch(String segment, List<String> sources) implements SegmentCommand {}

    /**
     * Creates an empty table segment. It can be sealed and deleted like any other segment, but rejects byte reads and
     * writes.
     *
     * @param keyLength the fixed key length in bytes, or 0 for variable-length keys
     * @param rolloverBytes see {@link Create}
     */
    record CreateTable(String segment, int keyLength, long rolloverBytes) implements SegmentCommand {}

    /** Deletes a table segment. Rejected if the segment is not a table. */
    record DeleteTable(String segment, boolean mustBeEmpty) implements SegmentCommand {}

    /**
     * Deletes a segment that {@link ListTableSegments} returned, even if it belongs to a mirror. A delayed call has no effect
     * on a segment that a client has since created under the same name.
     *
     * @param nextId {@link SegmentReply.TableSegments#nextId} of the listing
     */
    record DeleteListed(String segment, long nextId) implements SegmentCommand {}

    /** Executes a command on the entries of a table segment. The reply is {@link SegmentReply.TableResult}. */
    @WireName("OnTable")
    record TableOperation(String segment, TableCommand command) implements SegmentCommand {}

    /**
     * Changes a table like {@link TableOperation}, unless the writer has already used this or a higher sequence number in the
     * segment. A repetition of its last update gets the same reply.
     */
    record UpdateTableOnce(String segment, TableCommand.Change change, UUID writer, long sequence)
            implements SegmentCommand {}

    /** Reads or awaits the next page of a table watch. The reply is {@link SegmentReply.TableResult}. */
    record WatchTable(String segment, TableWatchRequest request) implements SegmentCommand {}

    /**
     * A command issued by a workflow. Stale calls are rejected with {@link SegmentReply.Outdated}; see
     * {@link CallStamp}. A replaced owner never replies, because the workflow acts on the reply.
     */
    @WireName("Called")
    record WorkflowCall(CallStamp stamp, SegmentCommand command) implements SegmentCommand {
        @Override
        public String segment() {
            return command.segment();
        }
    }

    /**
     * Removes the waiting reads, writer bindings and transient segments of a closed connection. Sent to every partition
     * that the connection used; {@code segment} is empty. Has no reply.
     */
    record Disconnected(long connection) implements SegmentCommand {
        @Override
        public String segment() {
            return "";
        }
    }

    /** An internal command, submitted only by the partition itself. Has no reply. */
    sealed interface Internal extends SegmentCommand permits InternalSegmentCommand {
        @Override
        default String segment() {
            return "";
        }
    }

    /**
     * A conditional update of a target attribute, applied as part of a merge.
     *
     * @param updateType wire code: 0 only-if-absent, 1 replace, 2 replace-if-greater, 3 accumulate, 4 replace-if-equals
     * @param expected the comparison value, used only by type 4
     */
    record AttributeCondition(UUID attribute, int updateType, long value, long expected) {}
}
