/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.codec.Since;
import io.headrace.engine.codec.TypeId;
import io.headrace.engine.streams.api.CombinedStream;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.ScalingVerdict;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.Watermark;
import java.util.SortedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A unit of durable state. The log stores the new value of each changed row. Rows are small, so updates stay cheap even
 * for streams with a long history or many transactions.
 */
sealed interface Row {

    /** A row that is stored, loaded and removed together with its stream. */
    interface OfStream {
        StreamName name();
    }

    /** Returns the stream that contains a row, or null if the row is always in memory. */
    static @Nullable StreamName streamOf(Row row) {
        if (row instanceof WorkRow work) {
            return work.subject() instanceof Work.Subject.OfStream subject ? subject.stream() : null;
        }
        return row instanceof OfStream part ? part.name() : null;
    }

    /** A row or subject that belongs to a scope, but to none of its streams. */
    interface InScope {
        String scope();
    }

    /** Returns the scope that is charged for a row, or an empty string if the row belongs to the partition. */
    static String scopeOf(Row row) {
        StreamName stream = row instanceof SubscriberRow subscriber ? subscriber.name() : streamOf(row);
        stream = row instanceof FinalCutRow deleted ? deleted.name() : stream;
        if (stream != null) {
            return stream.scope();
        }
        Object target = row instanceof WorkRow work ? work.subject() : row;
        return target instanceof InScope part ? part.scope() : "";
    }

    /**
     * A scope.
     *
     * @param id distinguishes this scope from earlier scopes with the same name
     * @param removing whether a recursive deletion is in progress
     */
    @TypeId(1)
    record ScopeRow(String scope, UUID id, long createdMillis, boolean removing) implements Row, InScope {}

    /** A stream. Removing it removes all its rows except {@link RetiredRow} and {@link CompletedRow}. */
    @TypeId(2)
    record StreamRow(StreamName name, StreamState state, long createdMillis, int currentEpoch, long nextOrder)
            implements Row, OfStream {
        StreamRow with(StreamState newState) {
            return new StreamRow(name, newState, createdMillis, currentEpoch, nextOrder);
        }

        StreamRow withEpoch(int epoch) {
            return new StreamRow(name, state, createdMillis, epoch, nextOrder);
        }

        StreamRow withNextOrder(long order) {
            return new StreamRow(name, state, createdMillis, currentEpoch, order);
        }
    }

    /** Stream lifecycle states. Persisted by ordinal; do not reorder. */
    enum StreamState {
        CREATING,
        ACTIVE,
        UPDATING,
        SCALING,
        TRUNCATING,
        COMMITTING_TXN,
        /** Waiting for all transactions to commit or abort before the segments are sealed. */
        SEALING,
        SEALED
    }

    @TypeId(3)
    record ConfigurationRow(StreamName name, StreamConfiguration configuration) implements Row, OfStream {}

    /** An epoch, logged before it becomes current. */
    @TypeId(4)
    record EpochRow(StreamName name, Epoch epoch) implements Row, OfStream {}

    /** Removes the epochs before {@code epoch} and the final lengths of their segments; see {@link HistoryExpiry}. */
    @TypeId(25)
    record HistoryStartRow(StreamName name, int epoch) implements Row, OfStream {}

    /** The final lengths of the segments sealed by the transition to an epoch. */
    @TypeId(5)
    record SealedSizesRow(StreamName name, int epoch, SortedMap<Long, Long> sizes) implements Row, OfStream {}

    /**
     * The head of a truncated stream.
     *
     * @param sizeBefore the number of bytes from the start of the stream to the cut
     */
    @TypeId(6)
    record TruncationRow(StreamName name, StreamCut cut, long sizeBefore) implements Row, OfStream {}

    /** Outlives its stream so that segment names are never reused; see {@link RetiredSegmentNumbers}. */
    @TypeId(7)
    record RetiredRow(StreamName name, int nextNumber) implements Row {}

    /** Work in progress on a stream, reader group, table or scope. */
    @TypeId(8)
    record WorkRow(Work.Subject subject, Work work) implements Row {}

    /**
     * An open, committing or aborting transaction.
     *
     * @param epoch the reference epoch at creation time
     * @param deadlineMillis the time beyond which the lease cannot be extended
     * @param order the position in the stream's commit order, or 0 if not committing
     * @param writer the writer for which the commit records the timestamp, or empty if none
     * @param timestamp the writer's timestamp, or {@link Long#MIN_VALUE} if none
     * @param preparation null unless the transaction is open and prepared
     */
    @TypeId(9)
    record TransactionRow(
            StreamName name,
            UUID id,
            TransactionState state,
            int epoch,
            long createdMillis,
            long deadlineMillis,
            long order,
            String writer,
            long timestamp,
            @Since(2) @Nullable Preparation preparation)
            implements Row, OfStream {

        static TransactionRow open(StreamName name, UUID id, int epoch, long createdMillis, long deadlineMillis) {
            return new TransactionRow(
                    name, id, TransactionState.OPEN, epoch, createdMillis, deadlineMillis, 0, "", Long.MIN_VALUE, null);
        }

        TransactionRow prepared(Preparation newPreparation, String newWriter, long newTimestamp) {
            return new TransactionRow(
                    name,
                    id,
                    state,
                    epoch,
                    createdMillis,
                    deadlineMillis,
                    order,
                    newWriter,
                    newTimestamp,
                    newPreparation);
        }

        TransactionRow committing(long newOrder, String newWriter, long newTimestamp) {
            return new TransactionRow(
                    name,
                    id,
                    TransactionState.COMMITTING,
                    epoch,
                    createdMillis,
                    deadlineMillis,
                    newOrder,
                    newWriter,
                    newTimestamp,
                    null);
        }

        TransactionRow aborting() {
            return new TransactionRow(
                    name,
                    id,
                    TransactionState.ABORTING,
                    epoch,
                    createdMillis,
                    deadlineMillis,
                    0,
                    "",
                    Long.MIN_VALUE,
                    null);
        }
    }

    /**
     * The commit numbers that an owner has used for prepared transactions.
     *
     * @param numbers see {@link CommittedNumbers}
     * @param atMillis the time of the latest commit
     */
    @TypeId(24)
    record CommitNumbersRow(StreamName name, String owner, SortedMap<Long, Long> numbers, long atMillis)
            implements Row, OfStream {}

    @TypeId(10)
    record CompletedRow(StreamName name, UUID id, boolean committed, long atMillis) implements Row {}

    /** The partition's next transaction number. */
    @TypeId(11)
    record CounterRow(long next) implements Row {}

    @TypeId(12)
    record GroupRow(String scope, String group, GroupState state, ReaderGroupConfiguration configuration)
            implements Row, InScope {}

    /** Reader group lifecycle states. Persisted by ordinal; do not reorder. */
    enum GroupState {
        CREATING,
        ACTIVE,
        UPDATING,
        DELETING
    }

    /**
     * A reader group whose position limits truncation by retention.
     *
     * @param subscriber {@code scope/group}
     * @param cut the last reported position, initially the group's start position; unbounded if the subscription
     *     predates the stream
     */
    @TypeId(13)
    record SubscriberRow(StreamName name, String subscriber, UUID groupId, long generation, StreamCut cut)
            implements Row {
        SubscriberRow withCut(StreamCut position) {
            return new SubscriberRow(name, subscriber, groupId, generation, position);
        }
    }

    /**
     * Lets the subscribers of a deleted stream tell whether they have missed events. It is removed with the last of them.
     *
     * @param lengths the final lengths of segments that have only empty successors
     */
    @TypeId(32)
    record FinalCutRow(StreamName name, StreamCut lengths) implements Row {}

    /**
     * A past tail position of a stream, at which retention can truncate later.
     *
     * @param size the number of bytes from the start of the stream to the cut
     */
    @TypeId(14)
    record SampleRow(StreamName name, long atMillis, StreamCut cut, long size) implements Row, OfStream {}

    /**
     * Marks a segment as cold, and thus eligible for merging, until the given time. {@link Long#MAX_VALUE} means no
     * expiry.
     */
    @TypeId(15)
    record ColdRow(StreamName name, long segmentId, long untilMillis) implements Row, OfStream {
        static final long NO_EXPIRY = Long.MAX_VALUE;

        boolean neverExpires() {
            return untilMillis == NO_EXPIRY;
        }
    }

    /**
     * An auto-scaling decision that took effect. A stream retains the latest {@link StreamData#MAX_VERDICTS}.
     *
     * @param number the sequence number within the stream
     */
    @TypeId(20)
    record VerdictRow(StreamName name, long number, ScalingVerdict verdict) implements Row, OfStream {}

    /** The latest timestamp and position reported by a writer. */
    @TypeId(16)
    record WriterRow(StreamName name, String writer, long timestamp, StreamCut position, boolean alive)
            implements Row, OfStream {}

    /**
     * The watermark emission state of a stream. {@code next} holds the watermark being emitted and is null between
     * emissions. Once it is appended to the mark stream, {@code written} is set and {@code last} becomes the revision
     * mark.
     *
     * @param segmentId the mark stream's segment
     * @param last the latest fully emitted watermark, or null if none
     * @param attribute the mark stream's revision mark before this emission
     * @param startOffset the segment's start offset before this emission
     * @param milestones see {@link WatermarkMilestones}
     */
    @TypeId(19)
    record MarkRow(
            StreamName name,
            long segmentId,
            @Nullable EmittedWatermark last,
            @Nullable EmittedWatermark next,
            boolean written,
            long attribute,
            long startOffset,
            SortedMap<Long, Long> milestones)
            implements Row, OfStream {

        MarkRow asWritten(SortedMap<Long, Long> newMilestones) {
            return new MarkRow(name, segmentId, last, next, true, attribute, startOffset, newMilestones);
        }

        MarkRow completedWith(@Nullable EmittedWatermark newest) {
            return new MarkRow(name, segmentId, newest, null, false, attribute, startOffset, milestones);
        }
    }

    /**
     * A watermark and its position in the mark stream.
     *
     * @param offset -1 if the watermark is in a previous segment of the mark stream
     */
    record EmittedWatermark(Watermark watermark, long offset) {}

    @TypeId(17)
    record TableRow(String scope, String table, TableState state, int firstNumber, TableConfiguration configuration)
            implements Row, InScope {}

    /** Table lifecycle states. Persisted by ordinal; do not reorder. */
    enum TableState {
        CREATING,
        ACTIVE,
        DELETING
    }

    /** The equivalent of {@link RetiredRow} for tables. */
    @TypeId(18)
    record RetiredTableRow(String scope, String table, int nextNumber) implements Row {}

    /** Marks a stream as mirrored. Removed when the stream is released. */
    @TypeId(23)
    record MirrorRow(StreamName name, UUID mirror) implements Row, OfStream {}

    /** The partition's latest owner number, starting at 1. */
    @TypeId(21)
    record OwnerRow(long number) implements Row {}

    /**
     * The progress of a {@code streams} partition's calls to one slot; see {@link io.headrace.engine.calls.CallOrder}.
     */
    @TypeId(22)
    record CallerRow(int slot, int caller, long owner, Progress progress) implements Row {}

    /**
     * Moves idle streams from the snapshot to keyed rows. It ends each snapshot, and an owner logs it if recovery did not find
     * it: in a new partition, or one that version 0.3.0 wrote.
     */
    @TypeId(26)
    record PagingRow() implements Row {}

    /**
     * The number of streams in a scope. Appears only in snapshots.
     *
     * @param all includes internal streams
     */
    @TypeId(27)
    record StreamCountRow(String scope, long all, long user) implements Row {}

    /** The time of a stream's next check; see {@link CheckScheduler}. */
    @TypeId(28)
    record DueRow(StreamName name, long atMillis) implements Row, OfStream {}

    /** Stands for a stream's mark stream until that is first used. */
    @TypeId(29)
    record DeferredMarkRow(StreamName name) implements Row, OfStream {}

    @TypeId(30)
    record ScopeConfigurationRow(String scope, ScopeConfiguration configuration) implements Row, InScope {}

    /**
     * A scope's combined stream; see {@link CombinedStreamManager}. It is removed when the stream is sealed.
     *
     * @param firstNumber the number of the stream's first segment
     * @param minSourceNumber the lowest segment number of a new source
     * @param isCreated whether its segments exist, so that other streams may be created
     */
    @TypeId(33)
    record CombinedStreamRow(
            String scope, CombinedStream stream, int firstNumber, int minSourceNumber, boolean isCreated)
            implements Row, InScope {
        StreamName name() {
            return new StreamName(scope, stream.name());
        }
    }

    /** The settings that a mirror has copied from its source. They take effect with its release; see {@link MirroredScopeHandler}. */
    @TypeId(34)
    record MirroredScopeRow(
            String scope,
            UUID mirror,
            ScopeConfiguration configuration,
            @Nullable CombinedStream combined) implements Row, InScope {
        /** A row without settings is stored only to record that a release has discarded them. */
        boolean hasSettings() {
            return combined != null || !configuration.equals(ScopeConfiguration.DEFAULT);
        }
    }

    /**
     * Subjects a stream to {@link EmptyStreamExpiry}.
     *
     * @param sinceMillis the time of its creation or last truncation, or {@link StreamData#NEVER} if it is known to have data
     */
    @TypeId(31)
    record EmptySinceRow(StreamName name, long sinceMillis) implements Row, OfStream {}

    /** The histories of a stream that was recovered, or created after a recovery; see {@link LineageRecorder}. */
    @TypeId(35)
    record LineageRow(StreamName name, Lineage lineage) implements Row, OfStream {}

    /** Marks a scope that may have lost streams in a restore. */
    @TypeId(36)
    record RestoredScopeRow(String scope) implements Row, InScope {}

    /** Marks a partition that may have lost streams and scopes in a rebuild. */
    @TypeId(37)
    record RebuiltRow() implements Row {}
}
