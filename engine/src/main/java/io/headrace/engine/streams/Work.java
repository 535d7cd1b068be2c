/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.codec.TypeId;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.epochs.Transition;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An operation in progress, persisted with its next step until it completes. Steps are idempotent. */
sealed interface Work {

    /** Creates the segments of epoch 0 and, unless it is deferred, the mark stream. */
    @TypeId(1)
    record CreateStream() implements Work {}

    /**
     * Applies a configuration.
     *
     * @param configuration the new configuration
     */
    @TypeId(2)
    record UpdateStream(StreamConfiguration configuration) implements Work {}

    /** The part of an update that replaces all segments. */
    @TypeId(3)
    record ResplitStream(ScaleWorkflow.Step step, StreamConfiguration configuration, Transition transition)
            implements Work {}

    /** Verifies that a cut is within the stream's data. */
    @TypeId(4)
    record VerifyCut(StreamCut cut) implements Work {}

    /** Deletes the data before the new head, and leaves its segments empty. */
    @TypeId(5)
    record TruncateStream(StreamCut previousHead, StreamCut cut) implements Work {}

    @TypeId(6)
    record SealStream() implements Work {}

    /** Seals the mark stream, then deletes it and the segments. */
    @TypeId(7)
    record DeleteStream(boolean markSealed) implements Work {}

    /** Replaces segments. */
    @TypeId(8)
    record ScaleStream(ScaleWorkflow.Step step, Transition transition) implements Work {}

    /**
     * Makes transactions visible.
     *
     * @param epoch the transactions' epoch
     * @param transactions the transaction IDs in commit order
     * @param active the epoch that was current when the commit started
     */
    @TypeId(9)
    record Commit(TransactionCommit.Step step, int epoch, List<UUID> transactions, int active) implements Work {}

    /** Subscribes a reader group and creates its state stream. */
    @TypeId(10)
    record CreateGroup() implements Work {}

    @TypeId(11)
    record UpdateGroup(ReaderGroupConfiguration configuration) implements Work {}

    /** Unsubscribes a reader group, then seals and deletes its state stream. */
    @TypeId(12)
    record DeleteGroup(boolean sealed) implements Work {}

    /** Deletes a scope's remaining contents, then the scope. */
    @TypeId(13)
    record DeleteScope() implements Work {}

    @TypeId(14)
    record CreateTable() implements Work {}

    @TypeId(15)
    record DeleteTable() implements Work {}

    /**
     * Advances a mirrored stream to its next epoch.
     *
     * @param createdMillis the epoch's creation time at the source
     */
    @TypeId(16)
    record AdvanceStream(ScaleWorkflow.Step step, Transition transition, long createdMillis) implements Work {}

    /** Drops segment data that was truncated at the mirror's source. */
    @TypeId(17)
    record SkipData(long segmentId, long offset) implements Work {}

    /** Opens a mirrored stream's segments to all writers and creates the mark stream if it is missing. */
    @TypeId(18)
    record ReleaseStream() implements Work {}

    /** Deletes the empty segments of expired epochs. */
    @TypeId(19)
    record DeleteExpired(List<Long> segmentIds) implements Work {}

    /** Seals a stream's only segment if it has no data, and then deletes the stream. */
    @TypeId(20)
    record DeleteIfEmpty() implements Work {}

    /** The target of a work item. At most one work item runs per subject. */
    sealed interface Subject {

        /** Returns the stream that must stay in memory during the work, or null if there is none. */
        default @Nullable StreamName stream() {
            return null;
        }

        @TypeId(1)
        record OfStream(StreamName stream) implements Subject {}

        /** A transaction that is being created or aborted. Its own row holds the state. */
        record OfTransaction(StreamName stream, UUID transaction) implements Subject {}

        /** A stream whose end is being sampled for retention. Not durable. */
        record OfSample(StreamName stream) implements Subject {}

        /** A stream whose watermark is being emitted. Its {@link Row.MarkRow} holds the state. */
        record OfMark(StreamName stream) implements Subject {}

        /** A reader group whose subscriptions are being renewed. Not durable. */
        record OfSubscriptions(String scope, String group) implements Subject {}

        /** A time query awaiting segment replies; see {@link TimeQueryHandler}. Not durable. */
        record OfTimeQuery(StreamName stream, long number) implements Subject {}

        @TypeId(2)
        record OfGroup(String scope, String group) implements Subject, Row.InScope {}

        @TypeId(3)
        record OfTable(String scope, String table) implements Subject, Row.InScope {}

        @TypeId(4)
        record OfScope(String scope) implements Subject, Row.InScope {}
    }
}
