/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A command for a {@code streams} partition. Most commands correspond to a controller RPC. Each documents its
 * {@link StreamReply} type, and any command may fail with {@link StreamReply.Failed}.
 *
 * <p>Commands are safe to retry; a retry joins the original operation if that is still in progress. There are two
 * exceptions. Every {@link CreateTransaction} creates a new transaction, and unused ones expire with their leases.
 * Retrying a successful {@link UpdateReaderGroup} fails because the generation has advanced.
 */
public sealed interface StreamCommand {

    /**
     * Returns the scope, which determines the partition that executes the command (see
     * {@link io.headrace.codecs.name.Slots}).
     */
    String scope();

    /** A command that targets one stream. */
    sealed interface OfStream extends StreamCommand {
        StreamName stream();

        @Override
        default String scope() {
            return stream().scope();
        }
    }

    // ------------------------------------------------------------------------------------------------ scopes

    /** Creates a scope. Reply: {@link StreamReply.CreateScopeStatus}. */
    record CreateScope(String scope) implements StreamCommand {}

    /** Deletes an empty scope. Reply: {@link StreamReply.DeleteScopeStatus}. */
    record DeleteScope(String scope) implements StreamCommand {}

    /**
     * Deletes a scope and its contents. Reply: {@link StreamReply.DeleteScopeStatus}, on completion. Fails with
     * INVALID_ARGUMENT if any stream in the scope has prepared transactions.
     */
    record DeleteScopeRecursive(String scope) implements StreamCommand {}

    /** Checks whether a scope exists. Reply: {@link StreamReply.Exists}. */
    record CheckScopeExists(String scope) implements StreamCommand {}

    /**
     * Replaces a scope's settings. Reply: {@link StreamReply.Accepted}. Fails with NOT_FOUND if the scope does not exist,
     * or INVALID_ARGUMENT if the settings are invalid.
     */
    record ConfigureScope(String scope, ScopeConfiguration configuration) implements StreamCommand {}

    /**
     * Like {@link ConfigureScope}, for a scope that has or gets a combined stream. Replies once that stream exists. It is a separate
     * command, because version 0.4.0 would ignore an additional component.
     */
    record ConfigureCombinedScope(StreamName stream, int segments, ScopeConfiguration configuration)
            implements OfStream {}

    /** Returns the command that replaces a scope's settings. Reply: {@link StreamReply.Accepted}. */
    static StreamCommand configureScope(
            String scope, ScopeConfiguration configuration, @Nullable CombinedStream combined) {
        return combined == null
                ? new ConfigureScope(scope, configuration)
                : new ConfigureCombinedScope(
                        new StreamName(scope, combined.name()), combined.segments(), configuration);
    }

    /**
     * Stores the settings of a mirror's source scope until {@link ReleaseScope}. Reply: {@link StreamReply.ScopeMirrored}. Fails with
     * FAILED_PRECONDITION if a combined stream would lack the events of streams that the scope already has.
     */
    record MirrorScope(
            String scope,
            UUID mirror,
            ScopeConfiguration configuration,
            @Nullable CombinedStream combined) implements StreamCommand {}

    /**
     * Applies the settings that a mirror has stored, if any. It must precede the release of the streams. Reply: {@link StreamReply.ScopeMirrored}.
     *
     * @param isRecovery whether the copy may lack streams
     */
    record ReleaseScope(String scope, UUID mirror, boolean isRecovery) implements StreamCommand {}

    /** Gets a scope's settings. Reply: {@link StreamReply.ScopeDescription}. Fails with NOT_FOUND if it does not exist. */
    record DescribeScope(String scope) implements StreamCommand {}

    /**
     * Lists this partition's scopes in name order. Reply: {@link StreamReply.NamePage}.
     *
     * @param token the continuation token from the previous page, or empty for the first page
     * @param limit the page size, 1 to {@link #MAX_PAGE_SIZE}
     */
    record ListScopes(String token, int limit) implements StreamCommand {
        /** Returns an empty string: the caller queries every partition and merges the pages. */
        @Override
        public String scope() {
            return "";
        }
    }

    /** Maximum number of names per page. */
    int MAX_PAGE_SIZE = 1_000;

    /** Maximum number of transactions in a listing. */
    int MAX_LISTED_TRANSACTIONS = 500;

    // ----------------------------------------------------------------------------------------------- streams

    /**
     * Creates a stream. Reply: {@link StreamReply.CreateStreamStatus}, once the stream is ready for use. Fails with
     * FAILED_PRECONDITION if the scope has reached its stream limit.
     */
    record CreateStream(StreamName stream, StreamConfiguration configuration) implements OfStream {}

    /**
     * Like {@link CreateStream}, with {@link ScopeConfiguration#createOnAppend}. Waits for a deletion in progress. Fails
     * with NOT_FOUND if the stream does not exist and the scope does not create streams on append.
     */
    record CreateStreamOnAppend(StreamName stream) implements OfStream {}

    /**
     * Updates a stream's configuration. Reply: {@link StreamReply.UpdateStreamStatus}, once the update has taken
     * effect.
     */
    record UpdateStream(StreamName stream, StreamConfiguration configuration) implements OfStream {}

    /** Truncates a stream at a cut. Reply: {@link StreamReply.UpdateStreamStatus}, once the data is deleted. */
    record TruncateStream(StreamName stream, StreamCut cut) implements OfStream {}

    /**
     * Seals a stream. Reply: {@link StreamReply.UpdateStreamStatus}, on completion. Fails with INVALID_ARGUMENT if the
     * stream has prepared transactions.
     */
    record SealStream(StreamName stream) implements OfStream {}

    /** Deletes a sealed stream. Reply: {@link StreamReply.DeleteStreamStatus}, on completion. */
    record DeleteStream(StreamName stream) implements OfStream {}

    /**
     * Applies one mirror step. Reply: {@link StreamReply.Mirror}, once the step has taken effect. Fails with NOT_FOUND
     * if the stream or the scope of a new stream does not exist, ALREADY_EXISTS if the stream to create exists and is
     * not mirrored, FAILED_PRECONDITION if the stream does not belong to this mirror, or INVALID_ARGUMENT if the step
     * is invalid for the stream.
     *
     * @param mirror the mirror ID; the mirror's writer IDs share its upper 64 bits
     */
    record MirrorStream(StreamName stream, UUID mirror, MirrorStep step) implements OfStream {}

    /**
     * Gets a stream's mirroring state. Reply: {@link StreamReply.Mirror}. Fails with NOT_FOUND if the stream does not
     * exist.
     */
    record GetMirror(StreamName stream) implements OfStream {}

    /**
     * Lists the streams and tables that this partition has deleted since an earlier reply. Reply:
     * {@link StreamReply.Deletions}, which may come from a fenced owner.
     *
     * @param owner from the previous reply, or 0 if there is none
     * @param count from the previous reply
     */
    record ListDeletions(long owner, long count) implements StreamCommand {
        /** Returns an empty string: the caller selects the partition. */
        @Override
        public String scope() {
            return "";
        }
    }

    /** Checks whether a stream exists. Reply: {@link StreamReply.Exists}. */
    record CheckStreamExists(StreamName stream) implements OfStream {}

    /**
     * Gets a stream's configuration. Reply: {@link StreamReply.Configuration}. Fails with NOT_FOUND if the stream does
     * not exist.
     */
    record GetStreamConfiguration(StreamName stream) implements OfStream {}

    /**
     * Lists streams in name order, including internal ones. Reply: {@link StreamReply.NamePage}. See {@link ListScopes}
     * for paging.
     */
    record ListStreams(String scope, String token, int limit) implements StreamCommand {}

    /** Like {@link ListStreams}, but lists only user streams with the given tag. */
    record ListStreamsForTag(String scope, String tag, String token, int limit) implements StreamCommand {}

    // ---------------------------------------------------------------------------------------------- segments

    /** A query about a stream's segments. Fails with INTERNAL while the stream is being created. */
    sealed interface Query extends OfStream {}

    /**
     * Gets the current segments. Reply: {@link StreamReply.Segments}, empty if the stream is sealed. Fails with
     * NOT_FOUND if the stream does not exist.
     */
    record GetCurrentSegments(StreamName stream) implements Query {}

    /**
     * Gets the segments of an epoch. Reply: {@link StreamReply.Segments}. All returned IDs carry {@code epoch}, because
     * transactions in that epoch derive their segment names from them. Fails with NOT_FOUND if the stream or epoch does
     * not exist.
     */
    record GetEpochSegments(StreamName stream, int epoch) implements Query {}

    /** Lists the segments of an epoch under their own IDs or, if it has expired, those of the oldest retained epoch. */
    record GetRetainedEpoch(StreamName stream, int epoch) implements Query {}

    /**
     * Gets the epochs within an inclusive time range. Reply: {@link StreamReply.Epochs}. Fails with NOT_FOUND if the
     * stream does not exist, or INVALID_ARGUMENT if the result exceeds {@link #MAX_EPOCH_SEGMENTS}.
     */
    record GetEpochs(StreamName stream, long fromMillis, long toMillis) implements Query {}

    /** Maximum number of segments in a {@link GetEpochs} reply, summed over all epochs. */
    int MAX_EPOCH_SEGMENTS = 50_000;

    /** Gets the head of a stream. Reply: {@link StreamReply.Cut}. Fails with NOT_FOUND if the stream does not exist. */
    record GetHead(StreamName stream) implements Query {}

    /**
     * Gets the immediate successors of a segment, even if it has been deleted. Reply: {@link StreamReply.Successors}.
     * Fails with NOT_FOUND if the stream does not exist or the segment is not in its history, for example because the
     * stream was recreated.
     */
    record GetSuccessors(StreamName stream, long segmentId) implements Query {}

    /**
     * Gets the segments with data between two cuts, excluding deleted segments. Reply: {@link StreamReply.Segments},
     * sorted by ID. Fails with NOT_FOUND if the stream does not exist, or INVALID_ARGUMENT if both cuts are unbounded,
     * a cut contains unknown segments, or {@code to} precedes {@code from}.
     */
    record GetSegmentsBetween(StreamName stream, StreamCut from, StreamCut to) implements Query {}

    /**
     * Checks whether a segment accepts appends. Reply: {@link StreamReply.Valid}. Fails with NOT_FOUND if the stream
     * does not exist.
     */
    record IsSegmentValid(StreamName stream, long segmentId) implements Query {}

    /** Validates a stream cut. Reply: {@link StreamReply.Valid}. Fails with NOT_FOUND if the stream does not exist. */
    record IsStreamCutValid(StreamName stream, StreamCut cut) implements Query {}

    /** A query about write times or positions in a stream, resolved by calling its segments. */
    sealed interface TimeQuery extends OfStream {}

    /**
     * Gets a cut that precedes all data written at or after a given time, with one-second resolution. A future time
     * yields the current tail. Reply: {@link StreamReply.Cut}. Fails with NOT_FOUND if the stream does not exist.
     */
    record GetCutAtTime(StreamName stream, long millis) implements TimeQuery {}

    /**
     * Gets the write time of the first byte after each position in a cut. The cut may contain arbitrary segments and
     * offsets of the stream. Reply: {@link StreamReply.Times}. Fails with NOT_FOUND if the stream does not exist.
     */
    record GetTimesOfCut(StreamName stream, StreamCut cut) implements TimeQuery {}

    /**
     * Finds event boundaries at or shortly after the positions in a cut. The cut may contain arbitrary segments and
     * offsets of the stream. Reply: {@link StreamReply.Cut}, which omits deleted segments and uses the segment length
     * if no boundary is known. Fails with NOT_FOUND if the stream does not exist.
     */
    record GetEventsFrom(StreamName stream, StreamCut cut) implements TimeQuery {}

    // ----------------------------------------------------------------------------------------------- scaling

    /**
     * Replaces segments. Reply: {@link StreamReply.ScaleStarted}, once the request is accepted; scaling continues in
     * the background.
     *
     * @param ranges the key ranges of the new segments; IDs are ignored
     */
    record Scale(StreamName stream, Set<Long> sealedSegments, List<SegmentRange> ranges) implements OfStream {
        public Scale {
            sealedSegments = Set.copyOf(sealedSegments);
            ranges = List.copyOf(ranges);
        }
    }

    /**
     * Checks whether the scaling that started in an epoch has completed. Reply: {@link StreamReply.CheckScaleStatus}.
     */
    record CheckScale(StreamName stream, int epoch) implements OfStream {}

    /**
     * Gets a stream's past auto-scaling decisions and a preview of the next ones, with reasons. Reply:
     * {@link StreamReply.Scaling}. Fails with NOT_FOUND if the stream does not exist.
     */
    record GetScaling(StreamName stream) implements OfStream {}

    // ------------------------------------------------------------------------------------------ transactions

    /**
     * Creates a transaction. Reply: {@link StreamReply.TransactionCreated}. Fails with NOT_FOUND if the stream does not
     * exist, or INVALID_ARGUMENT if the lease is out of range or the stream is sealed.
     *
     * @param leaseMillis 10,000 to {@link StreamsOptions#leaseMillis}
     */
    record CreateTransaction(StreamName stream, long leaseMillis) implements OfStream {}

    /** Renews a transaction's lease. Reply: {@link StreamReply.PingStatus}. */
    record PingTransaction(StreamName stream, UUID transaction, long leaseMillis) implements OfStream {}

    /**
     * Commits a transaction. Reply: {@link StreamReply.TransactionStatus}, once the outcome is decided but before the
     * data is visible.
     *
     * @param timestamp the writer's timestamp, or {@link Long#MIN_VALUE} for none
     */
    record CommitTransaction(StreamName stream, UUID transaction, String writer, long timestamp) implements OfStream {}

    /** Aborts a transaction. Reply: {@link StreamReply.TransactionStatus}, once the outcome is decided. */
    record AbortTransaction(StreamName stream, UUID transaction) implements OfStream {}

    /**
     * Gets a transaction's state. Reply: {@link StreamReply.TransactionState}. If the transaction is COMMITTING, waits
     * up to about one second for the outcome.
     */
    record GetTransactionState(StreamName stream, UUID transaction) implements OfStream {}

    /**
     * Lists the 500 most recently completed transactions. Reply: {@link StreamReply.CompletedTransactions}, empty if
     * the stream does not exist.
     */
    record ListCompletedTransactions(StreamName stream) implements OfStream {}

    /**
     * Lists transactions in progress, oldest first, in pages of 500. Reply: {@link StreamReply.OpenTransactions}, empty
     * if the stream does not exist.
     *
     * @param after the lower 64 bits of the last ID on the previous page, or 0 for the first page
     */
    record ListOpenTransactions(StreamName stream, long after) implements OfStream {}

    /**
     * Prepares a transaction, so that it stays open until explicitly committed or aborted. Reply:
     * {@link StreamReply.Accepted}. Fails with NOT_FOUND if the stream does not exist, or FAILED_PRECONDITION if the
     * transaction is not open or has a different preparation.
     *
     * @param writer the writer for which {@link CommitTransactions} records the timestamp, or empty for none
     */
    record PrepareTransaction(
            StreamName stream, UUID transaction, Preparation preparation, String writer, long timestamp)
            implements OfStream {}

    /**
     * Atomically commits transactions that share a preparation. Reply: {@link StreamReply.TransactionsCommitted}, once
     * the outcome is decided but before the data is visible. Fails with NOT_FOUND if the stream does not exist. If any
     * transaction cannot be committed, commits none and fails with FAILED_PRECONDITION.
     *
     * @param transactions the transaction IDs, in the order in which they become visible
     */
    record CommitTransactions(StreamName stream, List<UUID> transactions, Preparation preparation) implements OfStream {
        public CommitTransactions {
            transactions = List.copyOf(transactions);
        }
    }

    /**
     * Aborts a limited number of an owner's prepared transactions per call. Reply:
     * {@link StreamReply.TransactionsAborted}. Fails with NOT_FOUND if the stream does not exist.
     */
    record AbortTransactions(StreamName stream, String owner) implements OfStream {}

    // ------------------------------------------------------------------------------------------- watermarks

    /**
     * Records a writer's timestamp and position. Reply: {@link StreamReply.NoteTimestampStatus}. Fails with NOT_FOUND
     * if the stream does not exist.
     */
    record NoteTimestamp(StreamName stream, String writer, long timestamp, StreamCut position) implements OfStream {}

    /** Stops a writer from holding back watermarks. Reply: {@link StreamReply.RemoveWriterStatus}. */
    record RemoveWriter(StreamName stream, String writer) implements OfStream {}

    // ----------------------------------------------------------------------------------------- reader groups

    /** Creates a reader group. Reply: {@link StreamReply.ReaderGroupCreated}, with the stored configuration. */
    record CreateReaderGroup(String scope, String group, ReaderGroupConfiguration configuration)
            implements StreamCommand {}

    /**
     * Copies a reader group from a mirror's source, including its ID and generation but not its state stream. Has no
     * effect unless the generation is newer. Reply: {@link StreamReply.ReaderGroupCreated}, with the stored
     * configuration. Fails with ALREADY_EXISTS if the group exists with a different ID.
     */
    record MirrorReaderGroup(String scope, String group, ReaderGroupConfiguration configuration)
            implements StreamCommand {}

    /**
     * Gets a reader group's configuration. Reply: {@link StreamReply.ReaderGroup}. Fails with NOT_FOUND if the scope
     * does not exist.
     */
    record GetReaderGroup(String scope, String group) implements StreamCommand {}

    /**
     * Updates a reader group. Reply: {@link StreamReply.ReaderGroupUpdated}.
     *
     * @param configuration the new configuration, whose ID and generation must match the stored values
     */
    record UpdateReaderGroup(String scope, String group, ReaderGroupConfiguration configuration)
            implements StreamCommand {}

    /** Deletes a reader group. Reply: {@link StreamReply.DeleteReaderGroupStatus}. */
    record DeleteReaderGroup(String scope, String group, UUID id) implements StreamCommand {}

    /**
     * Lists this partition's reader groups across all scopes, in name order. Omits mirrored groups, whose members
     * have their sessions on the source. Reply: {@link StreamReply.ReaderGroupNames}.
     *
     * @param after the last name of the previous page as {@code scope/group}, or empty for the first page
     * @param limit the maximum number of names to return
     */
    record ListReaderGroups(String after, int limit) implements StreamCommand {
        /** Returns an empty string: the caller selects the partition. */
        @Override
        public String scope() {
            return "";
        }
    }

    /**
     * Gets the final lengths of those segments of a deleted stream that had only empty successors. Reply: {@link StreamReply.Cut},
     * which is unbounded unless the stream had subscribers.
     */
    record GetFinalCut(StreamName stream) implements OfStream {}

    /** Lists a stream's subscribers. Reply: {@link StreamReply.Subscribers}. */
    record ListSubscribers(StreamName stream) implements OfStream {}

    /**
     * Reports that a reader group no longer needs the data before a cut. Reply:
     * {@link StreamReply.UpdateSubscriberStatus}.
     *
     * @param subscriber {@code scope/group}
     */
    record UpdateSubscriberCut(StreamName stream, String subscriber, UUID groupId, long generation, StreamCut cut)
            implements OfStream {}

    // -------------------------------------------------------------------------------------- key-value tables

    /**
     * Creates a key-value table. Reply: {@link StreamReply.CreateTableStatus}. Fails with INVALID_ARGUMENT if the
     * configuration is invalid.
     */
    record CreateTable(String scope, String table, TableConfiguration configuration) implements StreamCommand {}

    /** Gets a table's configuration. Reply: {@link StreamReply.Table}. */
    record GetTableConfiguration(String scope, String table) implements StreamCommand {}

    /**
     * Gets a table's segments. Reply: {@link StreamReply.Segments}. Fails with NOT_FOUND if the table does not exist.
     */
    record GetTableSegments(String scope, String table) implements StreamCommand {}

    /** Lists the tables in a scope. Reply: {@link StreamReply.NamePage}. See {@link ListScopes} for paging. */
    record ListTables(String scope, String token, int limit) implements StreamCommand {}

    /** Deletes a key-value table. Reply: {@link StreamReply.DeleteTableStatus}. */
    record DeleteTable(String scope, String table) implements StreamCommand {}

    // ------------------------------------------------------------------------------------- internal commands

    /** An internal command, never sent by clients. */
    sealed interface Internal extends StreamCommand permits InternalCommand {}
}
