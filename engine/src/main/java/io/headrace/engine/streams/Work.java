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

/** Unfinished work, stored until it is done. The step says what is to be done next. Steps are idempotent. */
sealed interface Work {

    /** Creates the segments of epoch 0 and the mark stream. */
    @TypeId(1)
    record CreateStream() implements Work {}

    /**
     * Puts a configuration in force.
     *
     * @param configuration the new one
     */
    @TypeId(2)
    record UpdateStream(StreamConfiguration configuration) implements Work {}

    /** The part of an update that replaces all segments. */
    @TypeId(3)
    record ResplitStream(Scale.Step step, StreamConfiguration configuration, Transition transition) implements Work {}

    /** Checks that a cut lies within the data. */
    @TypeId(4)
    record VerifyCut(StreamCut cut) implements Work {}

    /** Drops what lies before a cut that has become the head. */
    @TypeId(5)
    record TruncateStream(StreamCut former, StreamCut cut) implements Work {}

    @TypeId(6)
    record SealStream() implements Work {}

    /** Seals the mark stream, then deletes it and the segments. */
    @TypeId(7)
    record DeleteStream(boolean markSealed) implements Work {}

    /** Replaces segments. */
    @TypeId(8)
    record ScaleStream(Scale.Step step, Transition transition) implements Work {}

    /**
     * Makes transactions visible.
     *
     * @param epoch of the transactions
     * @param transactions in the order of their commits
     * @param active number of the epoch that was current at the start
     */
    @TypeId(9)
    record Commit(TransactionCommit.Step step, int epoch, List<UUID> transactions, int active) implements Work {}

    /** Subscribes a reader group and creates its state stream. */
    @TypeId(10)
    record CreateGroup() implements Work {}

    @TypeId(11)
    record UpdateGroup(ReaderGroupConfiguration configuration) implements Work {}

    /** Ends subscriptions and seals the state stream, then deletes it. */
    @TypeId(12)
    record DeleteGroup(boolean sealed) implements Work {}

    /** Removes whatever is left in a scope, then the scope. */
    @TypeId(13)
    record DeleteScope() implements Work {}

    @TypeId(14)
    record CreateTable() implements Work {}

    @TypeId(15)
    record DeleteTable() implements Work {}

    /**
     * Takes a mirrored stream to its next epoch.
     *
     * @param createdMillis when that was created at the source
     */
    @TypeId(16)
    record AdvanceStream(Scale.Step step, Transition transition, long createdMillis) implements Work {}

    /** Drops the data of a segment that the source of a mirror has no more. */
    @TypeId(17)
    record SkipData(long segmentId, long offset) implements Work {}

    /** Lets the segments of a mirrored stream take all writers, and creates its mark stream unless the mirror has. */
    @TypeId(18)
    record ReleaseStream() implements Work {}

    /** What work is done on. There is never more than one work at a time on a subject. */
    sealed interface Subject {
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

        /** A question that is put to segments; see {@link TimeQueries}. Not durable. */
        record OfQuestion(long number) implements Subject {}

        @TypeId(2)
        record OfGroup(String scope, String group) implements Subject {}

        @TypeId(3)
        record OfTable(String scope, String table) implements Subject {}

        @TypeId(4)
        record OfScope(String scope) implements Subject {}
    }
}
