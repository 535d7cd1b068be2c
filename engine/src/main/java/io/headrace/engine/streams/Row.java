/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.codec.Since;
import io.headrace.engine.codec.TypeId;
import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.engine.streams.api.Verdict;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.Watermark;
import java.util.SortedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A unit of durable state. The log holds the new value of each row that changed; rows are small, so that a change of a
 * stream with a long history or many transactions stays cheap.
 */
sealed interface Row {

    /**
     * A scope.
     *
     * @param id differs from that of a former scope of the same name
     * @param removing it is being removed with all its content
     */
    @TypeId(1)
    record ScopeRow(String scope, UUID id, long createdMillis, boolean removing) implements Row {}

    /** A stream. Removing it removes all its rows except {@link RetiredRow} and {@link CompletedRow}. */
    @TypeId(2)
    record StreamRow(StreamName name, StreamState state, long createdMillis, int currentEpoch, long nextOrder)
            implements Row {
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

    /** The states of a stream's life. Constants are stored by ordinal: never reorder them. */
    enum StreamState {
        CREATING,
        ACTIVE,
        UPDATING,
        SCALING,
        TRUNCATING,
        COMMITTING_TXN,
        /** Waits until all transactions are committed or aborted, then seals its segments. */
        SEALING,
        SEALED
    }

    @TypeId(3)
    record ConfigurationRow(StreamName name, StreamConfiguration configuration) implements Row {}

    /** Logged before the epoch becomes the current one. */
    @TypeId(4)
    record EpochRow(StreamName name, Epoch epoch) implements Row {}

    /** Final lengths of the segments that ended with an epoch. */
    @TypeId(5)
    record SealedSizesRow(StreamName name, int epoch, SortedMap<Long, Long> sizes) implements Row {}

    /**
     * Where a truncated stream begins.
     *
     * @param sizeBefore bytes from the beginning up to the cut
     */
    @TypeId(6)
    record TruncationRow(StreamName name, StreamCut cut, long sizeBefore) implements Row {}

    /** Outlives a stream, so that no segment name is ever used again; see {@link RetiredNumbers}. */
    @TypeId(7)
    record RetiredRow(StreamName name, int nextNumber) implements Row {}

    /** Unfinished work on a stream, reader group, table or scope. */
    @TypeId(8)
    record WorkRow(Work.Subject subject, Work work) implements Row {}

    /**
     * An open transaction, or one that is being committed or aborted.
     *
     * @param epoch reference epoch that was current when it was created
     * @param lastMillis time beyond which its lease cannot be extended
     * @param order place in the order of commits of the stream; 0 if not committing
     * @param writer for whom the commit notes the timestamp; empty if none
     * @param timestamp {@link Long#MIN_VALUE} if none
     * @param preparation null unless it is open and prepared
     */
    @TypeId(9)
    record TransactionRow(
            StreamName name,
            UUID id,
            TransactionState state,
            int epoch,
            long createdMillis,
            long lastMillis,
            long order,
            String writer,
            long timestamp,
            @Since(2) @Nullable Preparation preparation)
            implements Row {

        static TransactionRow open(StreamName name, UUID id, int epoch, long createdMillis, long lastMillis) {
            return new TransactionRow(
                    name, id, TransactionState.OPEN, epoch, createdMillis, lastMillis, 0, "", Long.MIN_VALUE, null);
        }

        TransactionRow prepared(Preparation newPreparation, String newWriter, long newTimestamp) {
            return new TransactionRow(
                    name, id, state, epoch, createdMillis, lastMillis, order, newWriter, newTimestamp, newPreparation);
        }

        TransactionRow committing(long newOrder, String newWriter, long newTimestamp) {
            return new TransactionRow(
                    name,
                    id,
                    TransactionState.COMMITTING,
                    epoch,
                    createdMillis,
                    lastMillis,
                    newOrder,
                    newWriter,
                    newTimestamp,
                    null);
        }

        TransactionRow aborting() {
            return new TransactionRow(
                    name, id, TransactionState.ABORTING, epoch, createdMillis, lastMillis, 0, "", Long.MIN_VALUE, null);
        }
    }

    /**
     * The numbers under which an owner has committed prepared transactions.
     *
     * @param numbers see {@link CommittedNumbers}
     * @param atMillis time of the latest commit
     */
    @TypeId(24)
    record NumbersRow(StreamName name, String owner, SortedMap<Long, Long> numbers, long atMillis) implements Row {}

    @TypeId(10)
    record CompletedRow(StreamName name, UUID id, boolean committed, long atMillis) implements Row {}

    /** Number of the next transaction of this partition. */
    @TypeId(11)
    record CounterRow(long next) implements Row {}

    @TypeId(12)
    record GroupRow(String scope, String group, GroupState state, ReaderGroupConfiguration configuration)
            implements Row {}

    /** Constants are stored by ordinal: never reorder them. */
    enum GroupState {
        CREATING,
        ACTIVE,
        UPDATING,
        DELETING
    }

    /**
     * A reader group whose position retention takes into account when it truncates a stream.
     *
     * @param subscriber {@code scope/group}
     * @param cut where the group begins to read, until it has reported a position; unbounded if the subscription is
     *     older than the stream
     */
    @TypeId(13)
    record SubscriberRow(StreamName name, String subscriber, UUID groupId, long generation, StreamCut cut)
            implements Row {
        SubscriberRow at(StreamCut position) {
            return new SubscriberRow(name, subscriber, groupId, generation, position);
        }
    }

    /**
     * Where a stream ended at some time, so that retention can truncate it there later.
     *
     * @param size bytes from the beginning up to the cut
     */
    @TypeId(14)
    record SampleRow(StreamName name, long atMillis, StreamCut cut, long size) implements Row {}

    /**
     * Marks a segment as cold up to a time: it has so little load that it may be merged. {@link Long#MAX_VALUE} is for
     * ever.
     */
    @TypeId(15)
    record ColdRow(StreamName name, long segmentId, long untilMillis) implements Row {
        static final long FOR_EVER = Long.MAX_VALUE;

        boolean isForEver() {
            return untilMillis == FOR_EVER;
        }
    }

    /**
     * A decision of automatic scaling that had an effect. A stream keeps the newest {@link StreamData#MAX_VERDICTS}.
     *
     * @param number consecutive for the life of the stream
     */
    @TypeId(20)
    record VerdictRow(StreamName name, long number, Verdict verdict) implements Row {}

    /** The latest time and position that a writer has noted. */
    @TypeId(16)
    record WriterRow(StreamName name, String writer, long timestamp, StreamCut position, boolean alive)
            implements Row {}

    /**
     * How far the watermarks of a stream have come. While one is being emitted, {@code next} holds it. It is first
     * appended to the mark stream; then {@code written} is true, and {@code last} becomes that stream's revision mark.
     * Between emissions {@code next} is null.
     *
     * @param segmentId the segment of the mark stream
     * @param last the newest watermark whose emission is complete; null before the first
     * @param attribute the revision mark of the mark stream before this emission
     * @param startOffset where the segment began before this emission
     * @param milestones see {@link Milestones}
     */
    @TypeId(19)
    record MarkRow(
            StreamName name,
            long segmentId,
            @Nullable Emitted last,
            @Nullable Emitted next,
            boolean written,
            long attribute,
            long startOffset,
            SortedMap<Long, Long> milestones)
            implements Row {

        MarkRow asWritten(SortedMap<Long, Long> newMilestones) {
            return new MarkRow(name, segmentId, last, next, true, attribute, startOffset, newMilestones);
        }

        MarkRow endedWith(@Nullable Emitted newest) {
            return new MarkRow(name, segmentId, newest, null, false, attribute, startOffset, milestones);
        }
    }

    /**
     * A watermark and its place in the mark stream.
     *
     * @param offset -1 if it is in a former segment of the mark stream
     */
    record Emitted(Watermark watermark, long offset) {}

    @TypeId(17)
    record TableRow(String scope, String table, TableState state, int firstNumber, TableConfiguration configuration)
            implements Row {}

    /** Constants are stored by ordinal: never reorder them. */
    enum TableState {
        CREATING,
        ACTIVE,
        DELETING
    }

    /** As {@link RetiredRow}, for tables. */
    @TypeId(18)
    record RetiredTableRow(String scope, String table, int nextNumber) implements Row {}

    /** The stream is mirrored. Removed when it is released. */
    @TypeId(23)
    record MirrorRow(StreamName name, UUID mirror) implements Row {}

    /** Number of the newest owner of this partition, from 1. */
    @TypeId(21)
    record OwnerRow(long number) implements Row {}

    /** How far the calls of a {@code streams} partition to a slot have come; see {@link io.headrace.engine.calls.CallOrder}. */
    @TypeId(22)
    record CallerRow(int slot, int caller, long owner, Progress progress) implements Row {}
}
