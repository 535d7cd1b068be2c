/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.codec.WireName;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A reply to a {@link StreamCommand}. Status constants are named as in the Pravega controller protocol. */
public sealed interface StreamReply {

    // ------------------------------------------------------------------------------------------- any command

    /** Failure codes. Each maps to the gRPC status of the same name. */
    enum Code {
        NOT_FOUND,
        ALREADY_EXISTS,
        INVALID_ARGUMENT,
        FAILED_PRECONDITION,
        /** The segment or epoch has expired from the stream's history. */
        OUT_OF_RANGE,
        /** A resource limit was reached; retry later. */
        RESOURCE_EXHAUSTED,
        /** The request timed out, but the work in progress continues. */
        DEADLINE_EXCEEDED,
        /** A transient failure; retry. */
        INTERNAL
    }

    /**
     * A failure that the command's regular reply type cannot express.
     *
     * @param message a human-readable description
     */
    record Failed(Code code, String message) implements StreamReply {}

    /** Acknowledges a command that has no result. */
    record Accepted() implements StreamReply {
        public static final Accepted INSTANCE = new Accepted();
    }

    /** The call was not executed because its workflow has advanced or the calling partition has a newer owner. */
    record Outdated() implements StreamReply {
        public static final Outdated INSTANCE = new Outdated();
    }

    /**
     * Whether a scope or stream exists.
     *
     * @param scopeId null unless a scope was found
     * @param deleting whether the scope is being deleted recursively
     */
    record Exists(boolean exists, @Nullable UUID scopeId, boolean deleting) implements StreamReply {
        public Exists(boolean exists) {
            this(exists, null, false);
        }
    }

    record Valid(boolean valid) implements StreamReply {}

    /**
     * The settings and the size of a scope.
     *
     * @param streams the number of user streams
     * @param combined null if the scope has no combined stream
     * @param mirrored null unless settings await a release
     */
    record ScopeDescription(
            ScopeConfiguration configuration,
            long streams,
            @Nullable CombinedStream combined,
            @Nullable MirroredSettings mirrored)
            implements StreamReply {}

    /** The settings that a mirror has copied, and that await its release. */
    record MirroredSettings(
            ScopeConfiguration configuration, @Nullable CombinedStream combined) {}

    /**
     * Confirms a mirror's step for a scope.
     *
     * @param lacksCombinedStream whether a release has discarded the settings, because the mirror has not copied their combined stream
     */
    record ScopeMirrored(boolean lacksCombinedStream) implements StreamReply {}

    enum ListStatus {
        SUCCESS,
        FAILURE,
        SCOPE_NOT_FOUND
    }

    /**
     * One page of a sorted list of names.
     *
     * @param names the unscoped names; empty after the last page
     * @param token the continuation token; non-empty whenever {@code names} is non-empty
     */
    record NamePage(ListStatus status, List<String> names, String token) implements StreamReply {}

    // ------------------------------------------------------------------------------------------------ scopes

    enum CreateScopeStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        SCOPE_EXISTS,
        INVALID_SCOPE_NAME
    }

    enum DeleteScopeStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        SCOPE_NOT_FOUND,
        SCOPE_NOT_EMPTY
    }

    // ----------------------------------------------------------------------------------------------- streams

    enum CreateStreamStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        STREAM_EXISTS,
        SCOPE_NOT_FOUND,
        INVALID_STREAM_NAME
    }

    /** The reply to update, truncate and seal commands. Sealing never returns STREAM_SEALED. */
    enum UpdateStreamStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        STREAM_NOT_FOUND,
        SCOPE_NOT_FOUND,
        STREAM_SEALED
    }

    enum DeleteStreamStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        STREAM_NOT_FOUND,
        STREAM_NOT_SEALED
    }

    /**
     * The mirroring state of a stream.
     *
     * @param mirror the mirror with exclusive write access, or null if the stream was released or never mirrored
     * @param epoch the current epoch
     */
    record Mirror(@Nullable UUID mirror, int epoch) implements StreamReply {}

    /**
     * Distinguishes a stream or table from others that had the same name before or will have it later.
     *
     * @param firstNumber the lowest segment number; segments with lower numbers belong to deleted streams or tables
     */
    record Identity(UUID id, int firstNumber) {}

    /**
     * A stream's configuration.
     *
     * @param lineage null if the stream is in history 0
     */
    record Configuration(
            StreamName stream,
            StreamConfiguration configuration,
            Identity identity,
            @Nullable Lineage lineage,
            boolean isMirrored)
            implements StreamReply {
        /** Describes a stream that is neither mirrored nor recovered. */
        public Configuration(StreamName stream, StreamConfiguration configuration, Identity identity) {
            this(stream, configuration, identity, null, false);
        }
    }

    // ---------------------------------------------------------------------------------------------- segments

    record Segments(List<SegmentRange> segments) implements StreamReply {}

    /**
     * A stream's epochs, oldest first, beginning with the epoch that was current at the start of the requested range.
     */
    record Epochs(List<PastEpoch> epochs) implements StreamReply {}

    /** The segments of an epoch, sorted by key. */
    record PastEpoch(long createdMillis, List<PastSegment> segments) {}

    /** A segment and the creation time of its first epoch. */
    record PastSegment(SegmentRange segment, long createdMillis) {}

    record Cut(StreamCut cut) implements StreamReply {}

    /**
     * The write times for the positions in a cut.
     *
     * @param millis the times by segment ID; segments with no data after the position are omitted
     */
    record Times(Map<Long, Long> millis) implements StreamReply {}

    record Successors(List<Successor> successors) implements StreamReply {}

    /**
     * A successor segment.
     *
     * @param predecessors the sorted IDs of all its immediate predecessors
     */
    record Successor(SegmentRange segment, List<Long> predecessors) {}

    // ----------------------------------------------------------------------------------------------- scaling

    enum ScaleStatus {
        STARTED,
        FAILURE,
        PRECONDITION_FAILED
    }

    /**
     * The reply to {@link StreamCommand.Scale}.
     *
     * @param segments the new segments; empty unless STARTED
     * @param epoch the epoch that was current when the command was accepted
     */
    record ScaleStarted(ScaleStatus status, List<SegmentRange> segments, int epoch) implements StreamReply {}

    enum CheckScaleStatus implements StreamReply {
        IN_PROGRESS,
        SUCCESS,
        INVALID_INPUT,
        INTERNAL_ERROR
    }

    /**
     * The auto-scaling state of a stream.
     *
     * @param epoch the current epoch
     * @param busy whether other work on the stream currently blocks scaling
     * @param segments the current segments, sorted by key; empty if the stream is sealed
     * @param verdicts the most recent decisions that took effect, oldest first
     */
    record Scaling(
            StreamName stream,
            ScalingPolicy policy,
            ScaleLimits limits,
            int epoch,
            boolean busy,
            List<SegmentScaling> segments,
            List<ScalingVerdict> verdicts)
            implements StreamReply {}

    /**
     * The load and auto-scaling state of a segment.
     *
     * @param coldUntilMillis the expiry time of the cold marker: 0 if the segment is not cold, {@link Long#MAX_VALUE}
     *     for no expiry
     * @param latest the verdict for the latest report received by this partition owner, or null if none
     * @param next the decision that would be made now
     */
    record SegmentScaling(
            SegmentRange segment,
            long coldUntilMillis,
            @Nullable ScalingVerdict latest,
            Decision next) {}

    // ------------------------------------------------------------------------------------------ transactions

    /**
     * A newly created transaction.
     *
     * @param segments the parent segments, with IDs that carry the transaction's epoch
     */
    record TransactionCreated(UUID transaction, List<SegmentRange> segments) implements StreamReply {}

    /** The reply to commit and abort commands. */
    enum TransactionStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        STREAM_NOT_FOUND,
        TRANSACTION_NOT_FOUND
    }

    enum PingStatus implements StreamReply {
        OK,
        LEASE_TOO_LARGE,
        MAX_EXECUTION_TIME_EXCEEDED,
        SCALE_GRACE_TIME_EXCEEDED,
        DISCONNECTED,
        COMMITTED,
        ABORTED,
        UNKNOWN
    }

    /** Transaction lifecycle states. Persisted by ordinal; do not reorder. */
    enum TransactionState implements StreamReply {
        UNKNOWN,
        OPEN,
        COMMITTING,
        COMMITTED,
        ABORTING,
        ABORTED
    }

    /**
     * The most recently completed transactions.
     *
     * @param transactions the outcomes by ID: true if committed, false if aborted
     */
    record CompletedTransactions(Map<UUID, Boolean> transactions) implements StreamReply {}

    /**
     * A page of transactions in progress.
     *
     * @param transactions the transactions, oldest first
     * @param count the total across all pages
     * @param nowMillis the time of the reply, from the same clock as the transaction times
     */
    record OpenTransactions(List<OpenTransaction> transactions, int count, long nowMillis) implements StreamReply {}

    /**
     * A transaction in progress.
     *
     * @param leaseExpiryMillis the lease expiry time, or 0 if the transaction is prepared or no longer open
     * @param deadlineMillis the latest possible expiry time; does not apply to prepared transactions
     * @param preparation null unless the transaction is prepared
     */
    record OpenTransaction(
            UUID id,
            TransactionState state,
            long createdMillis,
            @WireName("untilMillis") long leaseExpiryMillis,
            @WireName("lastMillis") long deadlineMillis,
            @Nullable Preparation preparation) {}

    /**
     * The reply to {@link StreamCommand.CommitTransactions}.
     *
     * @param committed false if the owner has already used the commit number, either for other transactions or so long
     *     ago that the outcomes have expired
     */
    record TransactionsCommitted(boolean committed) implements StreamReply {}

    /**
     * The reply to {@link StreamCommand.AbortTransactions}.
     *
     * @param remaining the number of prepared transactions that the owner still has
     */
    record TransactionsAborted(@WireName("left") int remaining) implements StreamReply {}

    // -------------------------------------------------------------------------------------------- watermarks

    enum NoteTimestampStatus implements StreamReply {
        SUCCESS,
        INVALID_TIME,
        INVALID_POSITION,
        INTERNAL_ERROR
    }

    enum RemoveWriterStatus implements StreamReply {
        SUCCESS,
        UNKNOWN_WRITER,
        STREAM_DOES_NOT_EXIST,
        INTERNAL_ERROR
    }

    // ----------------------------------------------------------------------------------------- reader groups

    enum CreateReaderGroupStatus {
        SUCCESS,
        FAILURE,
        SCOPE_NOT_FOUND,
        INVALID_RG_NAME
    }

    /**
     * The reply to {@link StreamCommand.CreateReaderGroup}.
     *
     * @param configuration the stored configuration; null unless SUCCESS
     */
    record ReaderGroupCreated(
            CreateReaderGroupStatus status, @Nullable ReaderGroupConfiguration configuration) implements StreamReply {}

    enum ReaderGroupStatus {
        SUCCESS,
        FAILURE,
        RG_NOT_FOUND
    }

    /**
     * A reader group's configuration.
     *
     * @param configuration null unless SUCCESS
     */
    record ReaderGroup(ReaderGroupStatus status, @Nullable ReaderGroupConfiguration configuration)
            implements StreamReply {}

    /**
     * The reader groups of a partition.
     *
     * @param names the names as {@code scope/group}, up to the requested limit
     */
    record ReaderGroupNames(List<String> names) implements StreamReply {}

    /**
     * The recently deleted streams and tables of a partition. Pass {@code owner} and {@code count} to the next request.
     *
     * @param complete false if others may have been deleted too, because the partition has moved or the caller fell behind
     */
    record Deletions(long owner, long count, boolean complete, List<StreamName> names) implements StreamReply {}

    enum UpdateReaderGroupStatus {
        SUCCESS,
        FAILURE,
        RG_NOT_FOUND,
        INVALID_CONFIG
    }

    /**
     * The reply to {@link StreamCommand.UpdateReaderGroup}.
     *
     * @param generation the new generation; 0 unless SUCCESS
     */
    record ReaderGroupUpdated(UpdateReaderGroupStatus status, long generation) implements StreamReply {}

    enum DeleteReaderGroupStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        RG_NOT_FOUND
    }

    enum SubscribersStatus {
        SUCCESS,
        FAILURE,
        STREAM_NOT_FOUND
    }

    /**
     * The subscribers of a stream.
     *
     * @param subscribers the sorted names as {@code scope/group}
     * @param released the cut up to which each subscriber has released data, in the same order
     */
    record Subscribers(SubscribersStatus status, List<String> subscribers, List<StreamCut> released)
            implements StreamReply {}

    enum UpdateSubscriberStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        STREAM_NOT_FOUND,
        SUBSCRIBER_NOT_FOUND,
        STREAM_CUT_NOT_VALID,
        GENERATION_MISMATCH
    }

    // -------------------------------------------------------------------------------------- key-value tables

    enum CreateTableStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        TABLE_EXISTS,
        SCOPE_NOT_FOUND,
        INVALID_TABLE_NAME
    }

    enum TableStatus {
        SUCCESS,
        FAILURE,
        TABLE_NOT_FOUND
    }

    /**
     * A table's configuration.
     *
     * @param configuration null unless SUCCESS
     * @param identity null unless SUCCESS
     */
    record Table(
            TableStatus status,
            @Nullable TableConfiguration configuration,
            @Nullable Identity identity) implements StreamReply {}

    enum DeleteTableStatus implements StreamReply {
        SUCCESS,
        FAILURE,
        TABLE_NOT_FOUND
    }
}
